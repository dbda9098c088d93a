# Made from the Helm chart by Packaging/manifests.sh. Documentation/reference/chart.md says what to set.
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: configsync
  namespace: "configsync"
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: configsync, app.kubernetes.io/instance: "configsync", app.kubernetes.io/component: member}
---
apiVersion: v1
kind: ServiceAccount
metadata: {"annotations":{},"name":"configsync-secrets","namespace":"configsync"}
automountServiceAccountToken: false
---
# A chat's URL is a secret.
apiVersion: v1
kind: Secret
metadata:
  name: configsync-run
  namespace: "configsync"
stringData:
  run.yaml: |
    apiVersion: configsync/v1
    sources:
    - name: default
      url: https://git.example.com/acme/config.git
---
# The setting is not in the pods' template, since a change there would restart healthy members while one is missing.
apiVersion: v1
kind: ConfigMap
metadata:
  name: configsync
  namespace: "configsync"
  annotations: {"configsync/token":"configsync"}
data: {CONFIGSYNC_INITIAL_CLUSTER_STATE: new}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: configsync-backup
  namespace: "configsync"
  annotations: {helm.sh/resource-policy: keep, argocd.argoproj.io/sync-options: Prune=false}
spec:
  accessModes: ["ReadWriteOnce"]
  resources: {requests: {storage: 24Gi}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {"annotations":{},"name":"configsync-secrets","namespace":"configsync"}
rules:
  # RBAC can't restrict `create` by name.
  - {apiGroups: [""], resources: [secrets, configmaps], verbs: [create]}
  - {apiGroups: [""], resources: [secrets], verbs: [get, patch], resourceNames: ["configsync-client-ca","configsync-peer-ca","configsync-client","configsync-peer","configsync-reconciler","configsync-root"]}
  - {apiGroups: [""], resources: [configmaps], verbs: [get, patch], resourceNames: [configsync-ca]}
  - {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [get], resourceNames: ["data-configsync-0","data-configsync-1","data-configsync-2","data-configsync-3","data-configsync-4"]}
  - {apiGroups: [apps], resources: [statefulsets], verbs: [get], resourceNames: ["configsync"]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {"annotations":{},"name":"configsync-secrets","namespace":"configsync"}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: configsync-secrets}
subjects:
  - {kind: ServiceAccount, name: configsync-secrets, namespace: "configsync"}
---
apiVersion: v1
kind: Service
metadata:
  name: configsync
  namespace: "configsync"
  annotations: {}
spec:
  type: ClusterIP
  selector: {app.kubernetes.io/name: configsync, app.kubernetes.io/instance: "configsync", app.kubernetes.io/component: member}
  ports:
    - {name: client, port: 2379}
---
apiVersion: v1
kind: Service
metadata:
  name: configsync-headless
  namespace: "configsync"
  labels: {app.kubernetes.io/name: configsync, app.kubernetes.io/instance: "configsync", app.kubernetes.io/component: member}
spec:
  clusterIP: None
  # Members must find each other before any of them is ready.
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: configsync, app.kubernetes.io/instance: "configsync", app.kubernetes.io/component: member}
  ports:
    - {name: client, port: 2379}
    - {name: peer, port: 2380}
    - {name: metrics, port: 2381}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: configsync-run
  namespace: "configsync"
spec:
  replicas: 2
  selector:
    matchLabels: {app.kubernetes.io/name: configsync, app.kubernetes.io/instance: "configsync", app.kubernetes.io/component: run}
  template:
    metadata:
      labels: {app.kubernetes.io/name: configsync, app.kubernetes.io/instance: "configsync", app.kubernetes.io/component: run}
      annotations: {"checksum/config":"646d48452ad0472ce5dcc85bd29b7fe7c2f0b7cf37b126eca7325767e2b3b38e"}
    spec:
      automountServiceAccountToken: false
      serviceAccountName: "default"
      enableServiceLinks: false
      securityContext:
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 10001
        runAsNonRoot: true
        runAsUser: 10001
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: run
          image: "localhost/configsync:0.16.0"
          imagePullPolicy: IfNotPresent
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          args:
            - run
            - --config=/etc/configsync/file/run.yaml
            - --mirror-dir=/var/lib/configsync/mirrors
            - --listen-metrics=0.0.0.0:2381
            - --log-format=json
          env:
            - {name: CONFIGSYNC_ENDPOINTS, value: "https://configsync-0.configsync-headless.configsync.svc.cluster.local:2379,https://configsync-1.configsync-headless.configsync.svc.cluster.local:2379,https://configsync-2.configsync-headless.configsync.svc.cluster.local:2379"}
            - {name: CONFIGSYNC_CACERT, value: /etc/configsync/user/ca.crt}
            - {name: CONFIGSYNC_CERT, value: /etc/configsync/user/tls.crt}
            - {name: CONFIGSYNC_KEY, value: /etc/configsync/user/tls.key}
          ports:
            - {name: metrics, containerPort: 2381}
          livenessProbe: {httpGet: {path: /livez, port: metrics, scheme: HTTP}, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 12}
          readinessProbe: {httpGet: {path: /readyz, port: metrics, scheme: HTTP}, periodSeconds: 5, timeoutSeconds: 3}
          resources:
            requests:
              cpu: 100m
              memory: 256Mi
          volumeMounts:
            - {name: mirrors, mountPath: /var/lib/configsync}
            - {name: tmp, mountPath: /tmp}
            - {name: file, mountPath: /etc/configsync/file}
            - {name: reconciler, mountPath: /etc/configsync/user}
      volumes:
        - {name: tmp, emptyDir: {}}
        - {name: mirrors, emptyDir: {}}
        - {name: file, secret: {secretName: configsync-run, defaultMode: 0440}}
        - {name: reconciler, secret: {secretName: "configsync-reconciler", defaultMode: 0440}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: configsync
  namespace: "configsync"
  annotations: {configsync/members: "3"}
spec:
  serviceName: configsync-headless
  replicas: 3
  # No member is ready without a quorum. Updates still restart one pod at a time.
  podManagementPolicy: Parallel
  minReadySeconds: 5
  selector:
    matchLabels: {app.kubernetes.io/name: configsync, app.kubernetes.io/instance: "configsync", app.kubernetes.io/component: member}
  template:
    metadata:
      labels: {app.kubernetes.io/name: configsync, app.kubernetes.io/instance: "configsync", app.kubernetes.io/component: member}
      annotations: {}
    spec:
      automountServiceAccountToken: false
      serviceAccountName: "default"
      enableServiceLinks: false
      securityContext:
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 10001
        runAsNonRoot: true
        runAsUser: 10001
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        - {"labelSelector":{"matchLabels":{"app.kubernetes.io/component":"member","app.kubernetes.io/instance":"configsync","app.kubernetes.io/name":"configsync"}},"maxSkew":1,"topologyKey":"topology.kubernetes.io/zone","whenUnsatisfiable":"ScheduleAnyway"}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app.kubernetes.io/name: configsync, app.kubernetes.io/instance: "configsync", app.kubernetes.io/component: member}}}
      containers:
        - name: member
          image: "localhost/configsync:0.16.0"
          imagePullPolicy: IfNotPresent
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          args:
            - server
            - --name=$(POD)
            - --data-dir=/var/lib/configsync/member
            - --initial-advertise-peer-urls=https://$(POD).configsync-headless.configsync.svc.cluster.local:2380
            - --initial-cluster=configsync-0=https://configsync-0.configsync-headless.configsync.svc.cluster.local:2380,configsync-1=https://configsync-1.configsync-headless.configsync.svc.cluster.local:2380,configsync-2=https://configsync-2.configsync-headless.configsync.svc.cluster.local:2380
            - "--initial-cluster-token=configsync"
            - --auto-join
            - --listen-client-urls=https://0.0.0.0:2379
            - --listen-peer-urls=https://0.0.0.0:2380
            - --listen-metrics-urls=http://0.0.0.0:2381
            - --advertise-client-urls=https://$(POD).configsync-headless.configsync.svc.cluster.local:2379
            - --cert-file=/etc/configsync/client/tls.crt
            - --key-file=/etc/configsync/client/tls.key
            - --trusted-ca-file=/etc/configsync/client/ca.crt
            - --client-cert-user=cn
            - --initial-admin=root
            - --peer-cert-file=/etc/configsync/peer/tls.crt
            - --peer-key-file=/etc/configsync/peer/tls.key
            - --peer-trusted-ca-file=/etc/configsync/peer/ca.crt
            - --auto-compaction-mode=periodic
            - --auto-compaction-retention=720h
            - --log-level=info
            - --log-format=json
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            # --auto-join and commands of `kubectl exec` run as the user root.
            - {name: CONFIGSYNC_ENDPOINTS, value: "https://configsync-0.configsync-headless.configsync.svc.cluster.local:2379,https://configsync-1.configsync-headless.configsync.svc.cluster.local:2379,https://configsync-2.configsync-headless.configsync.svc.cluster.local:2379"}
            - {name: CONFIGSYNC_CACERT, value: /etc/configsync/user/ca.crt}
            - {name: CONFIGSYNC_CERT, value: /etc/configsync/user/tls.crt}
            - {name: CONFIGSYNC_KEY, value: /etc/configsync/user/tls.key}
          envFrom:
            - configMapRef: {name: configsync}
          ports:
            - {name: client, containerPort: 2379}
            - {name: peer, containerPort: 2380}
            - {name: metrics, containerPort: 2381}
          startupProbe: {httpGet: {path: /livez, port: metrics}, periodSeconds: 2, timeoutSeconds: 2, failureThreshold: 300}
          livenessProbe: {httpGet: {path: /livez, port: metrics}, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 12}
          readinessProbe: {httpGet: {path: /readyz, port: metrics}, periodSeconds: 5, timeoutSeconds: 3}
          resources:
            requests:
              cpu: 250m
              memory: 512Mi
          volumeMounts:
            - {name: data, mountPath: /var/lib/configsync}
            - {name: tmp, mountPath: /tmp}
            - {name: peer, mountPath: /etc/configsync/peer}
            - {name: client, mountPath: /etc/configsync/client}
            - {name: root, mountPath: /etc/configsync/user}
      volumes:
        - {name: tmp, emptyDir: {}}
        - {name: peer, secret: {secretName: "configsync-peer", defaultMode: 0440}}
        - {name: client, secret: {secretName: "configsync-client", defaultMode: 0440}}
        - {name: root, secret: {secretName: "configsync-root", defaultMode: 0440}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: ["ReadWriteOnce"]
        resources: {requests: {storage: 8Gi}}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: configsync-roles-82e943b5
  namespace: "configsync"
  labels: {app.kubernetes.io/name: configsync, app.kubernetes.io/instance: "configsync", app.kubernetes.io/component: roles}
  annotations: {"argocd.argoproj.io/sync-options":"Force=true,Replace=true"}
spec:
  backoffLimit: 6
  template:
    metadata:
      labels: {app.kubernetes.io/name: configsync, app.kubernetes.io/instance: "configsync", app.kubernetes.io/component: hook}
      annotations: {}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 10001
        runAsNonRoot: true
        runAsUser: 10001
        seccompProfile:
          type: RuntimeDefault
      restartPolicy: Never
      containers:
        - name: roles
          image: "localhost/configsync:0.16.0"
          imagePullPolicy: IfNotPresent
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          args: ["chart-job","permissions","--source=default"]
          env:
            - {name: CONFIGSYNC_ENDPOINTS, value: "https://configsync-0.configsync-headless.configsync.svc.cluster.local:2379,https://configsync-1.configsync-headless.configsync.svc.cluster.local:2379,https://configsync-2.configsync-headless.configsync.svc.cluster.local:2379"}
            - {name: CONFIGSYNC_CACERT, value: /etc/configsync/user/ca.crt}
            - {name: CONFIGSYNC_CERT, value: /etc/configsync/user/tls.crt}
            - {name: CONFIGSYNC_KEY, value: /etc/configsync/user/tls.key}
          resources:
            requests:
              cpu: 100m
              memory: 256Mi
          volumeMounts: [{"mountPath":"/etc/configsync/user","name":"root"}]
      volumes:
        - {name: root, secret: {secretName: "configsync-root", defaultMode: 0440}}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: configsync-secrets-fe039fc5
  namespace: "configsync"
  labels: {app.kubernetes.io/name: configsync, app.kubernetes.io/instance: "configsync", app.kubernetes.io/component: secrets}
spec:
  backoffLimit: 1
  template:
    metadata:
      labels: {app.kubernetes.io/name: configsync, app.kubernetes.io/instance: "configsync", app.kubernetes.io/component: hook}
      annotations: {}
    spec:
      automountServiceAccountToken: false
      serviceAccountName: configsync-secrets
      enableServiceLinks: false
      securityContext:
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 10001
        runAsNonRoot: true
        runAsUser: 10001
        seccompProfile:
          type: RuntimeDefault
      restartPolicy: Never
      containers:
        - name: secrets
          image: "localhost/configsync:0.16.0"
          imagePullPolicy: IfNotPresent
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          args: ["chart-job","secrets","--stateful-set=configsync","--namespace=configsync","--cluster-domain=cluster.local","--part=certificates","--order=with-members"]
          resources:
            requests:
              cpu: 100m
              memory: 256Mi
          volumeMounts: [{"mountPath":"/var/run/secrets/kubernetes.io/serviceaccount","name":"token","readOnly":true}]
      volumes:
        - name: token
          projected:
            sources:
              - serviceAccountToken: {path: token}
              - configMap: {name: kube-root-ca.crt}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: configsync-backup
  namespace: "configsync"
spec:
  schedule: "17 */6 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 3
      activeDeadlineSeconds: 3600
      template:
        metadata:
          labels: {app.kubernetes.io/name: configsync, app.kubernetes.io/instance: "configsync", app.kubernetes.io/component: backup}
        spec:
          automountServiceAccountToken: false
          serviceAccountName: "default"
          enableServiceLinks: false
          securityContext:
            fsGroup: 10001
            fsGroupChangePolicy: OnRootMismatch
            runAsGroup: 10001
            runAsNonRoot: true
            runAsUser: 10001
            seccompProfile:
              type: RuntimeDefault
          # A successful backup clears the failure of the same host.
          hostname: backup
          restartPolicy: Never
          containers:
            - name: backup
              image: "localhost/configsync:0.16.0"
              imagePullPolicy: IfNotPresent
              securityContext:
                allowPrivilegeEscalation: false
                capabilities:
                  drop:
                  - ALL
                readOnlyRootFilesystem: true
              command: [bash, -euc]
              # Old backups go only after a new one is whole and checked.
              args:
                - |
                  cd /snapshots
                  find . -maxdepth 1 -mmin +60 \( -name 'configsync-backup-*.part' -o -name '.configsync-*' \) -exec rm -r {} +
                  configsync snapshot save "configsync-backup-$(date -u +%Y%m%dT%H%M%S.%3NZ).configsync.snapshot"
                  printf '%s\n' configsync-backup-[0-9]*Z.*snapshot | head -n -8 | xargs -r rm
              env:
                - {name: CONFIGSYNC_ENDPOINTS, value: "https://configsync-0.configsync-headless.configsync.svc.cluster.local:2379,https://configsync-1.configsync-headless.configsync.svc.cluster.local:2379,https://configsync-2.configsync-headless.configsync.svc.cluster.local:2379"}
                - {name: CONFIGSYNC_CACERT, value: /etc/configsync/user/ca.crt}
                - {name: CONFIGSYNC_CERT, value: /etc/configsync/user/tls.crt}
                - {name: CONFIGSYNC_KEY, value: /etc/configsync/user/tls.key}
                - {name: CONFIGSYNC_BACKUP_MAX_AGE, value: "26h"}
              resources:
                requests:
                  cpu: 100m
                  memory: 256Mi
              volumeMounts:
                - {name: snapshots, mountPath: /snapshots}
                - {name: tmp, mountPath: /tmp}
                - {name: root, mountPath: /etc/configsync/user}
          volumes:
            - {name: snapshots, persistentVolumeClaim: {claimName: "configsync-backup"}}
            - {name: tmp, emptyDir: {}}
            - {name: root, secret: {secretName: "configsync-root", defaultMode: 0440}}

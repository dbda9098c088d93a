#!/usr/bin/env bash
# tier: integration
# needs: helm python:kubernetes
# The chart and the plain manifests are valid and agree, and wrong values are refused.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
chart=$project/Packaging/helm/configsync
python=$(python_of kubernetes)
choice=auth.insecure=true
render() { helm template store "$chart" -n acme --set "$choice" "$@" >all.yaml && "${python%/*}/kubernetes-validate" --strict all.yaml; }

helm lint --strict "$chart" --set auth.permissions.enabled=true
"$project/Packaging/manifests.sh" | diff - "$project/Packaging/kubernetes.yaml"
"${python%/*}/kubernetes-validate" --strict "$project/Packaging/kubernetes.yaml"
"${python%/*}/kubernetes-validate" --strict "$project/Packaging/relay-sidecar.yaml"
says 0 "configsync $(sed -n 's/^appVersion: //p' "$chart/Chart.yaml")," configsync --version
says 1 rbac render --set auth.rbac.create=true
says 1 replicaCount render --set replicaCount=2
says 1 'none of them' render --set auth.peer.existingSecret=mine
render --set 'replicaCount=5,podAntiAffinityPreset=hard,encryption.existingSecret=a,image.pullSecrets={a},nodeSelector.a=b'

# The chart renders only with permissions or auth.insecure, and only the latter lifts the servers' own check.
servers() { helm template store "$chart" --set 'relay.enabled=true,relay.prefixes={/},run.config.sources[0].url=/repo,run.config.sources[0].name=a' "$@"; }
security() { servers "$@" | grep -oE 'initial-admin=root|CONFIGSYNC_INSECURE, value: "true"' | cut -d , -f 1 | xargs; }
for undecided in --set=auth.{insecure=false,required=true} "-f=$chart/presets/one-pod.yaml"; do
  for hint in auth.{permissions.enabled,insecure}=true; do says 1 "$hint" servers "$undecided"; done
done
prints_exactly initial-admin=root security --set auth.permissions.enabled=true,auth.required=false
prints_exactly initial-admin=root security -f "$chart/presets/production.yaml"
prints_exactly 'CONFIGSYNC_INSECURE CONFIGSYNC_INSECURE' security --set auth.insecure=true
says 0 initial-admin=root security --set auth.insecure=true,auth.required=true
says 1 insecure servers --set-string auth.insecure=false
for plaintext in 'extraArgs={--listen-peer-urls,http://0.0.0.0:2380}' 'relay.extraArgs={--listen-http=http://0.0.0.0:2391}'; do
  says 1 'a listener without TLS' servers --set auth.permissions.enabled=true --set "$plaintext"
  says 0 '' servers --set auth.permissions.enabled=true,auth.insecure=true --set "$plaintext"
  says 0 '' servers --set auth.permissions.enabled=true --set "${plaintext/0.0.0.0/127.0.0.1}"
done

# Every render is the same, and has no key. A chat's URL is only in a Secret.
for preset in /dev/null "$chart"/presets/*.yaml; do
  settings=(-f "$preset" --set 'run.config.sources[0].url=/repo,run.config.statuses[0].url=https://chat.example.com/hook')
  render "${settings[@]}"
  helm template store "$chart" -n acme --set "$choice" "${settings[@]}" | cmp - all.yaml
  says 1 '' grep -E '^ *(tls|master)\.key:|argocd.argoproj.io/hook' all.yaml
  # shellcheck disable=SC2016 # awk expands it.
  prints_exactly Secret awk '/^kind:/ { kind = $2 } /chat.example.com/ { print kind }' all.yaml
done

# Flux passes objects and hooks through Kustomize, which refuses a repeated name. The copy acts as if Helm had found a larger cluster.
cp -r "$chart" connected
sed -i -E '/^\{\{ if .*lookup "v1" "ConfigMap"/s/.*/true/; /^\{\{ dig .*configsync\/members/s/.*/5/' connected/templates/_lifecycle.tpl
for state in new existing; do
  chart=connected render -f connected/presets/production.yaml --set "run.config.sources[0].url=/repo,initialClusterState=$state"
  "$python" - <<'END'
import yaml
names = [(item["kind"], item["metadata"]["name"]) for item in yaml.safe_load_all(open("all.yaml")) if item]
assert len(names) == len(set(names)), names
assert {("Job", "store-configsync-prune"), ("Job", "store-configsync-end-bootstrap")} <= set(names), names
END
done

production() { helm template store "$chart" -f "$chart/presets/production.yaml" --set 'run.config.sources[0].url=/repo' "$@"; }
roles_job() { production -s templates/permissions-job.yaml "$@" | grep -o 'store-configsync-roles-.*'; }
same "$(roles_job --set logLevel=debug)" "$(roles_job)"
for change in initialClusterToken=restored startFromSnapshot.enabled=true 'auth.permissions.onCall={ada}' image.tag=next; do
  [ "$(roles_job --set "$change")" != "$(roles_job)" ]
done
says 1 '' grep helm.sh/hook <(production -s templates/permissions-job.yaml)
says 0 'argocd.argoproj.io/sync-options: Prune=false' grep -A 5 '^kind: PersistentVolumeClaim' <(production -s templates/backups.yaml)
# A restore replaces neither the reconcilers' pods nor the relays'.
others=(-s templates/run.yaml -s templates/relay.yaml)
production "${others[@]}" --set initialClusterToken=restored,startFromSnapshot.enabled=true | cmp - <(production "${others[@]}")
says 1 '' grep -E 'sealing.key|secretName.{0,4}git' <(production -s templates/members.yaml -s templates/console.yaml --set console.existingSecret=console)
says 1 'never get the sealing key' production --set console.existingSecret=git
says 0 $'- /etc/configsync/secrets/sealing.key\n        repository: acme' production --set 'run.config.sources[0].secrets.repository=acme'
says 1 '' grep passwordFile <(production --set 'run.config.sources[0].credentials.sshKeyFile=/key')
says 1 'requires run.config.sources[0].name' production --set 'run.config.sources[0].only={/staging/}'
says 1 'require auth.permissions.enabled' render --set 'auth.permissions.onCall={ada}'
says 1 externalHosts render --set 'externalHosts={https://config.example.com}'

# The chart ships the alerts and the dashboard unchanged.
helm template store "$chart" --set "$choice" -s templates/monitoring.yaml \
  --set 'metrics.podMonitor.enabled=true,metrics.prometheusRule.enabled=true,metrics.dashboard.enabled=true' >monitoring.yaml
"$python" - "$chart/monitoring" <<'END'
import json, sys, yaml
made = {item["kind"]: item for item in yaml.safe_load_all(open("monitoring.yaml"))}
assert made["PrometheusRule"]["spec"] == yaml.safe_load(open(sys.argv[1] + "/alerts.yaml"))
assert json.loads(made["ConfigMap"]["data"]["configsync.json"]) == json.load(open(sys.argv[1] + "/dashboard.json"))
assert "configsync" in made["PodMonitor"]["spec"]["podMetricsEndpoints"][0]["relabelings"][0]["replacement"]
END

# Each workload gets its own extras, unchanged, and the Services and Ingresses lead to its ports.
values=$project/Tests/CLITests/Install/chart-values.yaml
certificates=(--set=auth.{peer,client,root,reconciler}.existingSecret=mine)
template() { helm template store "$chart" -n acme --set "$choice" "${certificates[@]}" "$@"; }
source=(--set 'run.config.sources[0].name=default,run.config.sources[0].url=/repo')
relay=(--set 'relay.enabled=true,relay.prefixes={/a/},auth.relay.existingSecret=relays')
render "${certificates[@]}" -f "$values" --set relay.enabled=true,auth.relay.existingSecret=relays
mv all.yaml relay-full.yaml
render "${certificates[@]}" -f "$values"
template "${relay[@]}" --set relay.pdb.create=false,metrics.podMonitor.enabled=true >relay-plain.yaml
template "${source[@]}" --set run.config.webhooks.listen=127.0.0.1:9000 >plain.yaml
template -f "$values" --set console.insecure=true,console.ingress.tls=false,run.config.tls.certFile=/tls.crt >schemes.yaml
"$python" - "$values" <<'END'
import sys, yaml
def load(file):
    items = filter(None, yaml.safe_load_all(open(file)))
    return {(item["kind"], item["metadata"]["name"].removeprefix("store-configsync")): item for item in items}
def pods(made):
    job = made["CronJob", "-backup"]["spec"]["jobTemplate"]
    return [item["spec"]["template"] for item in (made["StatefulSet", ""], made["Deployment", "-run"], job)]
values, full, plain, schemes = yaml.safe_load(open(sys.argv[1])), load("all.yaml"), load("plain.yaml"), load("schemes.yaml")
relay, relay_plain = load("relay-full.yaml"), load("relay-plain.yaml")
relay_pod, relay_base = (made["Deployment", "-relay"]["spec"]["template"] for made in (relay, relay_plain))

sections = values, values["run"], values["disasterRecovery"]["cronjob"], values["relay"]
for own, pod, base in zip(sections, [*pods(full), relay_pod], [*pods(plain), relay_base], strict=True):
    spec, (main, *sidecars), (base_main,) = pod["spec"], pod["spec"]["containers"], base["spec"]["containers"]
    assert pod["metadata"]["labels"] == base["metadata"]["labels"] | own["podLabels"]
    assert own["podAnnotations"].items() <= pod["metadata"]["annotations"].items()
    assert sidecars == own.get("sidecars", []) and spec["initContainers"][:1] == own["initContainers"]
    assert spec["volumes"][-1:] == own["extraVolumes"]
    assert main["volumeMounts"] == base_main["volumeMounts"] + own["extraVolumeMounts"]
    assert main["env"] == base_main["env"] + own["extraEnvVars"]
    named = [{"configMapRef": {"name": own["extraEnvVarsCM"]}}, {"secretRef": {"name": own["extraEnvVarsSecret"]}}]
    assert main["envFrom"] == base_main.get("envFrom", []) + named + own["envFrom"]
    assert main["args"][-1:] == own.get("extraArgs", base_main["args"])
    assert base["spec"]["automountServiceAccountToken"] is False and base["spec"]["serviceAccountName"] == "default"
member, run, _ = pods(full)
assert member["spec"]["initContainers"][1]["name"] == "restore" and "checksum/config" in run["metadata"]["annotations"]
accounts = [(pod["spec"]["serviceAccountName"], pod["spec"]["automountServiceAccountToken"]) for pod in pods(full)]
assert accounts == [("store-configsync", True), ("existing", True), ("store-configsync-backup", False)]
assert full["ServiceAccount", ""]["metadata"]["annotations"] == values["serviceAccount"]["annotations"]
added = {("ServiceAccount", ""), ("ServiceAccount", "-backup")}
assert full.keys() - plain.keys() == added | {(kind, name) for kind in ("Service", "Ingress") for name in ("-console", "-webhooks")}
for key in ("StatefulSet", ""), ("Deployment", "-run"):
    assert full[key]["spec"] | {"template": None} == plain[key]["spec"] | {"template": None}

# Enabling relays changes no other object, and their Service and budget select only them.
assert {key: relay[key] for key in full} == full
assert relay.keys() - full.keys() == {(kind, "-relay") for kind in ("Deployment", "Service", "PodDisruptionBudget", "ServiceAccount")}
service, budget = (relay[kind, "-relay"]["spec"] for kind in ("Service", "PodDisruptionBudget"))
for selector in service["selector"], budget["selector"]["matchLabels"]:
    assert [pod for pod in [*pods(full), relay_pod] if selector.items() <= pod["metadata"]["labels"].items()] == [relay_pod]
assert (service["type"], service["sessionAffinity"], budget["maxUnavailable"]) == ("LoadBalancer", "ClientIP", 2)
main = relay_pod["spec"]["containers"][0]
assert {port["port"] for port in service["ports"]} < {port["containerPort"] for port in main["ports"]}
assert {"--prefix=/production/", "--prefix=/a: #b/"} < set(main["args"])
assert relay_pod["spec"]["volumes"][1]["secret"]["secretName"] == "relays"
assert ("PodDisruptionBudget", "-relay") not in relay_plain
relabelings = relay_plain["PodMonitor", ""]["spec"]["podMetricsEndpoints"][-1]["relabelings"]
assert (relabelings[0]["replacement"], relabelings[-1]["regex"]) == ("configsync-relay", "relay")

def route(made, name):
    """Follows an Ingress to its container port."""
    ingress = made["Ingress", name]
    (rule,), secrets = ingress["spec"]["rules"], [tls["secretName"] for tls in ingress["spec"].get("tls", [])]
    (path,) = rule["http"]["paths"]
    backend = path["backend"]["service"]
    service = made["Service", backend["name"].removeprefix("store-configsync")]["spec"]
    (port,) = (port for port in service["ports"] if port["name"] == backend["port"]["name"])
    (pod,) = (pod for pod in pods(made) if service["selector"].items() <= pod["metadata"]["labels"].items())
    targets = {target["name"]: target["containerPort"] for target in pod["spec"]["containers"][0]["ports"]}
    protocol = ingress["metadata"]["annotations"].get("nginx.ingress.kubernetes.io/backend-protocol", "HTTP")
    assert protocol.lower() == port["appProtocol"]
    return rule["host"] + path["path"], secrets, protocol, port["port"], targets[port["targetPort"]]
assert route(full, "-console") == ("config.example.com/", ["config.example.com-tls"], "HTTPS", 443, 2385)
assert route(schemes, "-console") == ("config.example.com/", [], "HTTP", 443, 2385)
assert route(full, "-webhooks") == ("hooks.example.com/hooks", ["wildcard"], "HTTP", 80, 9000)
assert route(schemes, "-webhooks")[2] == pods(schemes)[1]["spec"]["containers"][0]["livenessProbe"]["httpGet"]["scheme"] == "HTTPS"
for made, scheme in (full, "https"), (schemes, "http"):
    flags = {f"--listen-console={scheme}://0.0.0.0:2385", f"--console-url={scheme}://config.example.com"}
    assert flags <= set(pods(made)[0]["spec"]["containers"][0]["args"])
console, nginx = full["Service", "-console"], full["Ingress", "-console"]["metadata"]["annotations"]
assert console["spec"]["sessionAffinity"] == "ClientIP"
assert console["metadata"]["annotations"] == {"owner": "console", "traefik.ingress.kubernetes.io/service.sticky.cookie": "true"}
assert [nginx[f"nginx.ingress.kubernetes.io/{key}"] for key in ("affinity", "affinity-mode")] == ["cookie", "balanced"]
END
template -f "$values" -s templates/monitoring.yaml --set metrics.podMonitor.enabled=true,run.config.tls.certFile=/tls.crt \
  --set metrics.podMonitor.tlsConfig.serverName=run | "$python" -c '
import sys, yaml
found = {end["relabelings"][-1]["regex"]: (end.get("scheme"), end.get("tlsConfig")) for end in yaml.safe_load(sys.stdin)["spec"]["podMetricsEndpoints"]}
assert found == {"member": (None, None), "run": ("https", {"serverName": "run"})}, found'
# Applied with kubectl, the hook that ends the bootstrap would take effect before the first start.
says 1 '' grep helm.sh/hook all.yaml
says 0 '"--console-url=https://sso.example.com"' template -f "$values" --set console.url=https://sso.example.com
says 1 'selectors use it' template --set 'podLabels.app\.kubernetes\.io/component=run'
says 1 'requires serviceAccount.create' template --set serviceAccount.annotations.a=b
says 1 'requires console.enabled' template -f "$values" --set console.enabled=false
says 1 'requires ingress.hostname' template -f "$values" --set console.ingress.hostname=
says 1 'not loopback' template -f "$values" --set run.config.webhooks.listen=localhost:9000
says 1 'requires relay.prefixes' template --set relay.enabled=true,auth.relay.existingSecret=relays
says 1 'requires auth.relay.existingSecret' template -f "$values" --set relay.enabled=true

# A source with `only` needs its own name, and the name to which the repository's secrets are bound.
staging() { template -s templates/run.yaml "${@/#/--set=run.config.sources[0].}"; }
filtered=(url=/repo 'only={/staging/}' access=ignore)
says 1 'requires run.config.sources[0].name' staging "${filtered[@]}" secrets.repository=acme
says 1 'requires run.config.sources[0].secrets.repository' staging "${filtered[@]}" name=staging
for line in '- /staging/' 'access: ignore' 'repository: acme'; do
  says 0 "$line" staging "${filtered[@]}" name=staging secrets.repository=acme
done

# Every container has requests, members spread across zones, and only the sink gets an API token.
sinks=(--set-json 'sinks=[{"name": "a", "namespace": "shop", "objects": [{"secret": "a", "env": {"prefix": "/a/"}}]}]')
cp all.yaml kept.yaml
for preset in /dev/null "$chart/presets/one-pod.yaml"; do
  render -f "$preset" "${source[@]}" "${sinks[@]}" --set=startFromSnapshot.{enabled=true,existingClaim=a,snapshotFilename=a}
  "$python" - <<'END'
import yaml
made = list(filter(None, yaml.safe_load_all(open("all.yaml"))))
specs = [item["spec"].get("jobTemplate", item)["spec"] for item in made if item["kind"] in ("StatefulSet", "Deployment", "CronJob")]
pods = [spec["template"]["spec"] for spec in specs]
containers = [each for pod in pods for each in pod["containers"] + pod.get("initContainers", [])]
assert all(each["resources"]["requests"].keys() == {"cpu", "memory"} for each in containers)
assert [each["name"] for each in containers if "serviceaccount" in str(each["volumeMounts"])] == ["sink"]
assert not any(pod["automountServiceAccountToken"] for pod in pods)
(member,) = (pod for pod in pods if pod["containers"][0]["name"] == "member")
assert member["topologySpreadConstraints"][0]["topologyKey"] == "topology.kubernetes.io/zone"
(role,) = (item for item in made if item["kind"] == "Role" and item["metadata"]["namespace"] == "shop")
assert role["rules"] == [{"apiGroups": [""], "resources": ["secrets"], "resourceNames": ["a"], "verbs": ["get", "watch", "create", "patch"]}]
END
done
mv kept.yaml all.yaml
says 1 "repository's URL" template -f "$chart/presets/one-pod.yaml"
says 1 'requires auth.sink.existingSecret' template "${sinks[@]}"
with_sink() { template "${sinks[@]}" --set auth.sink.existingSecret=sink "${@/#/--set=sinks[0].}"; }
says 0 'resources: [pods]' with_sink readyTimeout=1h30m 'restart[0]=deployment/a'
says 0 'readyTimeout: 90' with_sink readyTimeout=90
for timeout in 15min 2s 25h; do says 1 readyTimeout with_sink readyTimeout=$timeout; done
says 1 "needs 'restart'" with_sink canary=true
says 1 variableCase with_sink 'objects[0].env.variableCase=lower'
says 1 'needs a format' with_sink 'objects[1].'{secret=b,files.settings.prefix=/a/}
says 0 settings with_sink 'objects[1].'{secret=b,files.settings.prefix=/a}

# `helm upgrade --reuse-values` omits the defaults of values that the previous chart lacked.
cp -r "$chart" reused
"$python" - reused/values.yaml <<'END'
import sys, yaml
values = yaml.safe_load(open(sys.argv[1]))
added = ("serviceAccount", "automount", "podLabels", "extra", "envFrom", "initContainers", "sidecars", "console", "webhooks")
added += ("sink", "onePod", "affinity", "topology", "maxAge", "secretsJob", "externalHosts", "sourceDefaults")
for section in values, values["run"], values["disasterRecovery"]["cronjob"]:
    for key in [key for key in section if key.startswith(added)]:
        del section[key]
del values["relay"], values["auth"]["relay"], values["auth"]["oidc"], values["auth"]["permissions"], values["auth"]["insecure"]
del values["run"]["podAnnotations"], values["disasterRecovery"]["cronjob"]["podAnnotations"]
with open(sys.argv[1], "w") as file:
    yaml.safe_dump(values, file)
END
chart=reused template "${source[@]}" --set run.config.webhooks.listen=127.0.0.1:9000 | diff - plain.yaml
chart=reused template -f "$values" | diff - all.yaml
chart=reused render --set 'relay.enabled=true,relay.prefixes={/a/}'
says 1 auth.insecure=true helm template store reused
says 0 initial-admin=root helm template store reused --set auth.permissions.enabled=true

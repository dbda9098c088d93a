"""Classifies every flag and setting that names a file, for file_flags.py.

In a command line or config file, `@` is the place of the secret, and `$NAME` is a value from the
scenario's environment.
"""

CLIENT = "--endpoints $CLOSED"
PAIR = "--cert $CERT --key $KEY"
REMOTE = "--repo $CLOSED/r.git"
SSH_REMOTE = "--repo ssh://git@$CLOSED_ADDRESS/r.git"
VAULT = "--repo $VAULT_REPO --vault-address $CLOSED"
SIGNED = "--require-signatures --repo"
SERVER_TLS = "--listen-client-urls https://127.0.0.1:0 --cert-file $CERT --key-file $KEY"
PEER_TLS = (
    "--listen-peer-urls https://$PEER_ADDRESS --peer-cert-file $CERT --peer-key-file $KEY"
    " --peer-trusted-ca-file $CA"
)
CONSOLE = "--listen-console https://127.0.0.1:0 --console-cert-file $CERT --console-key-file $KEY"
LISTEN = "--listen-cert-file $CERT --listen-key-file $KEY"
ISSUER = "--oidc-issuer-url $CLOSED --oidc-client-id c"
FORGE = "--status-forge gitea --status-api $CLOSED --status-repository a/b"

# The flags that name a file with keys, tokens or certificates, or a config file that may be
# mistaken for one. Each has the flags with which a command gets as far as reading it.
# `COMMAND FLAG` is an entry for one command.
READ: dict[str, str] = {
    "cacert": CLIENT,
    "cert": f"{CLIENT} {PAIR}",
    "key": f"{CLIENT} {PAIR}",
    "token-file": "",
    "password-file": "--user u",
    "ca-cert": "--dir $CERTS",
    "ca-key": "--dir $CERTS",
    "cache-key-file": "--cache-file cache",
    "relay cache-key-file": "--data-dir data",
    "config": "",
    "console-cert-file": CONSOLE,
    "console-key-file": CONSOLE,
    "console-sources": "--listen-console http://127.0.0.1:0",
    "git-cacert": REMOTE,
    "git-cert": f"{REMOTE} --git-key $KEY",
    "git-key": f"{REMOTE} --git-cert $CERT",
    "git-password-file": REMOTE,
    "github-app-key-file": f"{REMOTE} --github-app-id 1",
    "rollout-config": "",
    "ssh-key": SSH_REMOTE,
    "ssh-known-hosts": SSH_REMOTE,
    "ssh-signers": f"{SIGNED} $SSH_SIGNED_REPO --source ssh",
    "openpgp-signers": f"{SIGNED} $PGP_SIGNED_REPO --source pgp",
    "validate ssh-signers": "--rev HEAD --base HEAD~ --repo $SSH_SIGNED_REPO",
    "validate openpgp-signers": "--rev HEAD --base HEAD~ --repo $PGP_SIGNED_REPO",
    "run listen-cert-file": f"{LISTEN} --listen-metrics 127.0.0.1:0",
    "run listen-key-file": f"{LISTEN} --listen-metrics 127.0.0.1:0",
    "listen-cert-file": LISTEN,
    "listen-key-file": LISTEN,
    "notify-secret-file": "--notify-url $CLOSED",
    "status-cacert": f"{FORGE} --status-token-file $TOKEN",
    "status-token-file": FORGE,
    "webhook-secret-file": "--listen-webhooks 127.0.0.1:0 --source acme",
    "secret-key": "",
    "secret-folder": "--repo $FILE_REPO",
    "secret hold <files>": "",
    "cert revoke <certificates>": "--dir $CERTS",
    "settings": "",
    "vault-ca-file": f"{VAULT} --vault-token-file $TOKEN",
    "vault-token-file": VAULT,
    "vault-kubernetes-token-file": f"{VAULT} --vault-kubernetes-role r",
    "vault-role-id-file": VAULT,
    "vault-secret-id-file": f"{VAULT} --vault-role-id r",
    "auth-token": "",
    "encryption-config": "",
    "cert-file": SERVER_TLS,
    "key-file": SERVER_TLS,
    "trusted-ca-file": SERVER_TLS,
    "client-crl-file": f"{SERVER_TLS} --trusted-ca-file $CA",
    "peer-cert-file": PEER_TLS,
    "peer-key-file": PEER_TLS,
    "peer-trusted-ca-file": PEER_TLS,
    "peer-crl-file": PEER_TLS,
    "oidc-ca-file": ISSUER,
    "oidc-jwks-file": f"{ISSUER} --oidc-jwks-refresh 0",
    "oidc-client-secret-file": ISSUER,
    "oidc-config": "",
    "source-config": "",
    "source-password-file": "--repo $PLAIN_REPO --source-user u",
}

# The forms of a value that has the path inside.
COMPOUND: dict[str, list[str]] = {
    "auth-token": ["jwt,sign-method=HS256,priv-key=@", "jwt,sign-method=ES256,pub-key=@"],
}

# The flags that name a new file for a private key.
WRITTEN_KEYS: dict[str, str] = {
    "secret keygen out": "--replace --no-recovery",
    "secret keygen recovery-out": "--replace",
    "secret master keygen out": "",
}

# The flags that name another file or directory to write.
WRITTEN: dict[str, str] = {
    "audit-log": "",
    "cache-dir": "",
    "cache-file": "",
    "crl": "",
    "data-dir": "",
    "dir": "",
    "env-file": "",
    "mirror-dir": "",
    "out": "",
    "out-dir": "",
    "snapshot save <file>": "",
    "cert ca <name>": "",
    "bootstrap service <name>": "",
    "bootstrap user add <name>": "--role r",
    "cert issue <name>": "--dir $CERTS",
}

# The flags, arguments and fields that suggest a file, but not one with keys or tokens.
OTHER: frozenset[str] = frozenset(
    """
    <directory> <file> <files> <folder> <key> <names> <path> <pattern> <plan> <prefix>
    <key|file> <value-path> layout
    check clone explain format from include log mode owner path prefix repo secret syntax template
    auth-token-ttl client-cert-allowed-hostname client-cert-user git-user initial-cluster-token
    new-password password peer-cert-allowed-cn peer-cert-allowed-hostname secret-refresh
    secret-repository listen-client-urls signal operator-without-secrets
    oidc-jwks-refresh vault-auth-mount max-client-connections valueFiles seal-to github-app-id
    sinks
    """.split()  # noqa: SIM905 (a list would take a line for each name)
) | {"<key value>"}

# The arguments without which a command doesn't start its work.
BASE: dict[str, str] = {
    "server": "--data-dir data --listen-client-urls http://127.0.0.1:0"
    " --listen-peer-urls http://$PEER_ADDRESS",
    "dev": "--repo $PLAIN_REPO --members 1 --port $DEV_PORT --listen-console none",
    "run": "--repo $PLAIN_REPO",
    "plan": "--repo $PLAIN_REPO",
    "apply": "--repo $PLAIN_REPO",
    "rollback": "--repo $PLAIN_REPO HEAD",
    "rollout abort": "--reason r",
    "rollout retry": "--reason r",
    "import": "--from $CLOSED --prefix /a/",
    "exec": "--prefix /app/ --once -- true",
    "render": "--prefix /app/",
    "flags": "--prefix /flags/ --allow-empty --listen 127.0.0.1:0",
    "relay": "--prefix /app/ --listen-client-urls http://127.0.0.1:0",
    "txn": "/dev/null",
    "secret keygen": "--repo $PLAIN_REPO --out new.key",
    "secret open": "--repo $SEALED_REPO $SEALED_REPO/db.yaml",
    "secret edit": "--repo $SEALED_REPO $SEALED_REPO/db.yaml",
    "secret rebind": "--repo $SEALED_REPO $SEALED_REPO/db.yaml",
    "secret import": "--repo $SEALED_REPO $SEALED_REPO/db.yaml",
    "secret status": "--repo $SEALED_REPO",
    "secret rotate": "--repo $SEALED_REPO",
    "secret hold": "--replace",
    "auth user add": "--no-password",
    "auth user password": "--new-password p",
    "auth role grant": "r read /k",
    "cert revoke": "--serial 01",
    "login": "--oidc-issuer-url $CLOSED --oidc-client-id c",
}

# The cases that CI runs: one for each of the main functions that read or write such a file.
SAMPLE: str = "|".join(
    [
        r"^get (CONFIGSYNC_KEY|token-file) ",
        r"^apply (vault-token-file|git-password-file|ssh-key|secret-key) ",
        r"^(exec cache-key-file|secret master keygen out|render config|server auth-token .*priv)",
        r"^server (ETCD_KEY_FILE|encryption-config file|oidc-jwks-file|data-dir)",
        r"^(unquoted|YAML a,)",
        r"headerFiles|urlFile",
    ]
)

# The commands whose entry in BASE has their positional arguments.
WITH_POSITIONALS: frozenset[str] = frozenset(
    ["secret open", "secret edit", "secret rebind", "secret import", "auth role grant"]
)

# The flags and environment variables whose file a command never reads.
UNUSED: frozenset[tuple[str, str]] = frozenset(
    [("flags", "CONFIGSYNC_LISTEN_CERT_FILE"), ("flags", "CONFIGSYNC_LISTEN_KEY_FILE")]
)

# The values of required arguments, by their name in the help.
REQUIRED: dict[str, str] = {
    "commit": "0123456789abcdef0123456789abcdef01234567",
    "peer-urls": "http://$CLOSED_ADDRESS",
    "program": "true",
    "time": "60",
}

SOURCE = "sources: [{name: acme, url: $PLAIN_REPO}]"
STATUS = f"{SOURCE}\nstatuses: [{{source: acme, forge: gitea, api: '$CLOSED', repository: a/b, "
FETCHED = "sources: [{name: acme, url: '$CLOSED/r.git', credentials: "
SSH_FETCHED = "sources: [{name: acme, url: 'ssh://git@$CLOSED_ADDRESS/r.git', credentials: "
FROM_VAULT = "sources: [{name: acme, url: $VAULT_REPO, secrets: {vault: {address: '$CLOSED', "
CHECKED = (
    "sources: [{name: acme, url: $PLAIN_REPO, "
    "checks: {a: {query: up, max: 1, prometheus: {url: '$CLOSED', "
)
TRANSIT = "masterKeys: [{vault: {address: '$CLOSED', key: k, "
OIDC = "issuers: [{name: a, url: '$CLOSED', clientId: c, "
VAULT_FIELDS = [
    "tokenFile: @",
    "tokenFile: $TOKEN, caFile: @",
    "kubernetesRole: r, kubernetesTokenFile: @",
    "roleIdFile: @",
    "roleId: r, secretIdFile: @",
]

# The content of config files, by the command and the flag that read them.
SETTINGS: dict[tuple[str, str], list[str]] = {
    ("run --listen-metrics 127.0.0.1:0", "config"): [
        f"{SOURCE}\ntls: {{certFile: @, keyFile: $KEY}}",
        f"{SOURCE}\ntls: {{certFile: $CERT, keyFile: @}}",
        f"{SOURCE}\nwebhooks: {{listen: '127.0.0.1:0', hooks: "
        "[{source: acme, forge: gitea, secretFile: @}]}",
        f"{SOURCE}\nstatuses: [{{forge: generic, url: '$CLOSED', secretFile: @}}]",
        f"{SOURCE}\nstatuses: [{{forge: generic, urlFile: @}}]",
        f"{SOURCE}\nstatuses: [{{forge: grafana, url: '$CLOSED', tokenFile: @}}]",
        STATUS + "tokenFile: @}]",
        STATUS + "tokenFile: $TOKEN, caFile: @}]",
        FETCHED + "{passwordFile: @}}]",
        FETCHED + "{githubAppId: 1, githubAppKeyFile: @}}]",
        FETCHED + "{caFile: @}}]",
        FETCHED + "{certFile: @}}]",
        FETCHED + "{keyFile: @}}]",
        SSH_FETCHED + "{sshKeyFile: @}}]",
        SSH_FETCHED + "{knownHostsFile: @}}]",
        "signers: {ssh: @}\nsources: [{name: ssh, url: $SSH_SIGNED_REPO, signatures: required}]",
        "signers: {openpgp: @}\n"
        "sources: [{name: pgp, url: $PGP_SIGNED_REPO, signatures: required}]",
        "sources: [{name: acme, url: $SEALED_REPO, secrets: {keyFiles: [@]}}]",
        "sources: [{name: acme, url: $FILE_REPO, secrets: {folder: @}}]",
        CHECKED + "tokenFile: @}}}}]",
        CHECKED + "user: u, passwordFile: @}}}}]",
        CHECKED + "caFile: @}}}}]",
        CHECKED + "headerFiles: {X-Key: @}}}}}]",
        *(FROM_VAULT + field + "}}}]" for field in VAULT_FIELDS),
    ],
    ("server", "encryption-config"): [
        "masterKeys: [{local: {file: @}}]",
        "masterKeys: [{local: {credential: @}}]",
        *(TRANSIT + field + "}}]" for field in VAULT_FIELDS),
    ],
    ("server", "oidc-config"): [
        OIDC + "caFile: @}]",
        OIDC + "jwksRefresh: 0, jwksFile: @}]",
        OIDC + "clientSecretFile: @}]",
    ],
    ("render", "config"): ["outputs: [{prefix: /app/, format: json, file: @}]"],
}

AWS_KEY = "--encryption-config $AWS_CONFIG"

# The environment variables of other tools that name a file: a command that reads each, and the
# other variables that it needs.
VARIABLES: dict[str, tuple[str, str]] = {
    "SOPS_AGE_KEY_FILE": ("apply --repo $SEALED_REPO", ""),
    "VAULT_CACERT": (f"apply {VAULT} --vault-token-file $TOKEN", ""),
    "VAULT_CLIENT_CERT": (f"apply {VAULT} --vault-token-file $TOKEN", "VAULT_CLIENT_KEY=$KEY"),
    "VAULT_CLIENT_KEY": (f"apply {VAULT} --vault-token-file $TOKEN", "VAULT_CLIENT_CERT=$CERT"),
    "AWS_WEB_IDENTITY_TOKEN_FILE": (f"server {AWS_KEY}", "AWS_ROLE_ARN=arn:aws:iam::1:role/r"),
    "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": (
        f"server {AWS_KEY}",
        "AWS_CONTAINER_CREDENTIALS_FULL_URI=http://$CLOSED_ADDRESS/",
    ),
    "AWS_CA_BUNDLE": (f"server {AWS_KEY}", "AWS_ACCESS_KEY_ID=a AWS_SECRET_ACCESS_KEY=b"),
    "ETCD_CONFIG_FILE": ("server", ""),
}

# The names in the sources that look like settings for files, but whose missing file is no error, or
# that are no settings of configsync.
NOT_REPORTED: frozenset[str] = frozenset(
    ["AWS_CONFIG_FILE", "AWS_SHARED_CREDENTIALS_FILE", "SSL_CERT_FILE", "cookieFile"]
)

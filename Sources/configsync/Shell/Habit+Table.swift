extension Habit {
  /// All habits. A test checks that each equivalent exists, and that no habit does.
  static let all: [Habit] = [etcdctl, kubectl, terraform].joined().flatMap { $0 }

  private static let etcdctl: [[Habit]] = [
    commands("auth user grant-role", use: "auth user give-role USER ROLE"),
    commands("auth user revoke-role", use: "auth user take-role USER ROLE"),
    commands("auth user passwd", use: "auth user password USER"),
    commands("auth user get", use: "auth user show USER"),
    commands("auth role get", use: "auth role show ROLE"),
    commands("auth role grant-permission", use: "auth role grant ROLE read KEY"),
    commands("auth role revoke-permission", use: "auth role revoke ROLE KEY"),
    commands("alarm list", use: "endpoint status", "to see each member's alarms"),
    commands("compaction", use: "compact REVISION"),
    commands("lease timetolive", use: "lease show ID"),
    commands("elect", use: "lock NAME -- PROGRAM", "to run one instance at a time"),
    commands("make-mirror", use: "import --from URL --prefix PREFIX", "to copy keys to Git"),
    commands("backup", use: "snapshot save FILE"),
    commands("restore", use: "snapshot restore FILE"),
    commands("health", "cluster-health", use: "endpoint health"),
    commands("ls", "list", use: "get --prefix --keys-only PREFIX"),
    commands(
      "rm", use: "unset KEY",
      "to edit its file, or 'configsync del KEY' for a key that is not in Git"),
    flags("-w", "--write-out", use: "--output FORMAT"),
    flags("--rev", of: "watch", use: "--from-revision REVISION"),
    flags("--rev", of: "endpoint hashkv", use: "--revision REVISION"),
    flags("--consistency", of: "get", use: "--serializable"),
    flags("--print-value-only", of: "get", use: "get KEY", "to print only the value"),
    flags("--count-only", of: "get", use: "--keys-only", "and count the lines"),
    flags("--from-key", use: "--prefix", "to select several keys"),
    flags("--prev-kv", of: "put", use: "history KEY", "to see previous values"),
    flags("--prev-kv", of: "del", use: "history KEY", "to see previous values"),
    flags("--prev-kv", of: "watch", use: "history KEY", "to see previous values"),
    flags("--cluster", of: "endpoint health", use: "endpoint health", "to query all members"),
    flags("--cluster", of: "endpoint status", use: "endpoint status", "to query all members"),
    flags("--cluster", of: "endpoint hashkv", use: "endpoint hashkv", "to query all members"),
    flags("--new-user-password", use: "--new-password PASSWORD"),
    flags("--interactive", "-i", of: "txn", use: "txn FILE"),
    flags("--endpoint", use: "--endpoints URL"),
    flags("--ca-file", "--ca-cert", "--trusted-ca-file", use: "--cacert FILE"),
    flags("--cert-file", use: "--cert FILE"),
    flags("--key-file", use: "--key FILE"),
    flags("--cacert", of: "server", use: "--trusted-ca-file FILE"),
    flags("--cert", of: "server", use: "--cert-file FILE"),
    flags("--key", of: "server", use: "--key-file FILE"),
    flags("--password", of: "context add", use: "--password-file FILE"),
  ]

  private static let kubectl: [[Habit]] = [
    commands("config", use: "context"),
    commands("config use-context", "config use", "use-context", use: "context use NAME"),
    commands("config get-contexts", "config view", "contexts", use: "context list"),
    commands("config current-context", "context show", use: "context current"),
    commands("config delete-context", "context delete", use: "context remove NAME"),
    commands("config unset", use: "context unset"),
    commands(
      "config set-context", "config set-cluster", "config set-credentials", "context create",
      "context set", use: "context add NAME --endpoints URL"),
    commands("cluster-info", use: "endpoint status"),
    commands("describe", use: "history KEY"),
    commands("explain", use: "build --explain KEY"),
    commands("logs", "events", "rollout history", use: "log"),
    commands(
      "create", "edit", "patch", use: "set KEY VALUE", "to edit the file, and then commit it"),
    commands("search", "grep", use: "build", "and pipe its keys and values to grep"),
    commands("rollouts", "rollout get", "rollout list", use: "rollout status"),
    commands("approve", use: "rollout approve COMMIT"),
    commands("abort", "rollout cancel", use: "rollout abort COMMIT --reason TEXT"),
    commands("retry", "rollout restart", use: "rollout retry --reason TEXT"),
    flags("--full", of: "rollout approve", use: "--skip", "with a --reason"),
    flags(
      "--watch", "-w", "--timeout", "--revision", of: "rollout status",
      use: "wait COMMIT",
      "to follow a rollout"),
    commands("rollout undo", "undo", "revert", use: "rollback COMMIT"),
    commands("rollout pause", "pause", use: "suspend --reason TEXT"),
    commands("rollout resume", use: "resume"),
    commands("reconcile", use: "sync"),
    commands(
      "secret encrypt", "secret set", "secret add", "secret create", use: "secret seal KEY"),
    commands("secret decrypt", "secret get", use: "secret open FILE"),
    flags("-o", "--output", of: "render", use: "--out FILE", "and --format"),
    flags("--dry-run", of: "apply", use: "plan", "to preview the changes"),
    flags("--dry-run", of: "sync", use: "plan", "to preview the changes"),
    flags("--dry-run", of: "run", use: "plan", "to preview the changes"),
    flags("--dry-run", of: "del", use: "get --keys-only --prefix PREFIX", "to preview the keys"),
    flags("-f", "--filename", "-k", "--chdir", use: "--repo DIRECTORY"),
    flags("-n", "--namespace", of: "get", use: "get --prefix PREFIX"),
    flags("-A", "--all-namespaces", of: "get", use: "get --prefix /"),
    flags("--watch", of: "get", use: "watch KEY"),
    flags("--watch", "-w", of: "status", use: "wait COMMIT", "to wait for a commit"),
    flags("--tail", of: "log", use: "--limit COUNT"),
    flags("--server", "-s", use: "--endpoints URL"),
    flags("--kubeconfig", use: "--context NAME", "or set CONFIGSYNC_CONTEXTS_FILE"),
    flags("--certificate-authority", use: "--cacert FILE"),
    flags("--client-certificate", use: "--cert FILE"),
    flags("--client-key", use: "--key FILE"),
    flags("--username", "-u", use: "--user NAME"),
    flags("--token", use: "--token-file FILE"),
  ]

  private static let terraform: [[Habit]] = [
    commands("destroy", use: "source remove NAME", "to delete a source and its keys"),
    commands("fmt", "lint", use: "validate", "to check the files"),
    commands("refresh", use: "sync"),
    commands("output", "state", use: "get --prefix PREFIX"),
    commands("workspace", "workspace list", use: "context list"),
    commands("workspace select", use: "context use NAME"),
    commands("workspace new", use: "context add NAME --endpoints URL"),
    flags(
      "--auto-approve", "-y", "--input", of: "apply", use: "apply",
      "without it: it never prompts in a script"),
    flags("--input", of: "plan", use: "plan", "without it: it never prompts"),
    flags("--destroy", of: "plan", use: "source remove NAME", "to delete a source and its keys"),
    flags("--destroy", of: "apply", use: "source remove NAME", "to delete a source and its keys"),
    flags("--no-color", use: "--color never"),
    flags("--json", use: "--output json"),
  ]

  private static func commands(_ typed: String..., use equivalent: String, _ note: String = "")
    -> [Habit]
  {
    typed.map { Habit(command: $0, equivalent: equivalent, note: note) }
  }

  private static func flags(
    _ typed: String..., of command: String = "", use equivalent: String, _ note: String = ""
  ) -> [Habit] {
    typed.map { Habit(command: command, flag: $0, equivalent: equivalent, note: note) }
  }
}

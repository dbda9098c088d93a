import ConfigModel

/// The advice at the end of a run.
extension BootstrapState {
  /// Returns what the operator must know about the changes since the previous run.
  func notes(after previous: BootstrapState, root: String) -> [String] {
    var notes: [String] = []
    if let path {
      notes.append("the source '\(source)' is the directory \(path) of the repository")
    }
    if let only {
      notes.append("the source '\(source)' publishes only \(only.joined(separator: ", "))")
    }
    if reconcilerIsRoot {
      notes.append(
        "the reconciler gets the role root, which access.yaml and an empty prefix require")
    }
    if webhook != nil, webhook != previous.webhook {
      notes.append(
        "add a push webhook for http://\(hosts[0].authority(port: Port.webhook))/hooks/\(source), "
          + "with the secret in \(root)/\(BootstrapDirectory.webhookSecretName)")
    }
    guard previous.phase != .generating else { return notes }
    if hosts != previous.hosts {
      notes.append(
        sharedName.map {
          "afterwards, point \($0.address) at \(hosts.map(\.address).joined(separator: ", "))"
        }
          ?? "afterwards, give your services and users the endpoints \(endpoints.joined(separator: ","))"
      )
    }
    for (directory, before, now) in [
      ("hosts", previous.hosts, hosts), ("relays", previous.relays ?? [], relays ?? []),
    ] {
      notes += before.map(\.address).filter { !now.map(\.address).contains($0) }.map {
        "the certificates in \(root)/\(directory)/\($0) stay valid until you run 'configsync cert revoke' on them"
      }
    }
    return notes
  }

  /// Returns the commands that bring the hosts and the cluster to this state.
  func nextSteps(after previous: BootstrapState, root: String) -> [String] {
    var steps: [String] = membershipSteps(after: formerHosts ?? hosts, root: root)
    if !departingHosts.isEmpty { steps.append(retirement(of: departingHosts)) }
    if previous.phase == .running, only != previous.only {
      let flags: String = (only ?? ["/"]).map { "--only " + $0.shellWord }.joined(separator: " ")
      steps.append("configsync source set \(source) --context \(name) \(flags) --reason TEXT")
    }
    steps += relayRetirement(after: previous)
    steps.append(running("install", in: root))
    let hasOtherHosts: Bool = formerHosts != nil
    if phase == .running, reconcilerFile != previous.reconcilerFile || hasOtherHosts {
      steps.append(loop(hosts, "systemctl restart configsync-run"))
    }
    let relayRestart: [String] =
      relays.map { [loop($0, "systemctl restart configsync-relay")] } ?? []
    let restartsEarly: Bool = phase == .running && (hasOtherHosts || prefix != previous.prefix)
    if restartsEarly { steps += relayRestart }
    // A relay that lacks the permission for one of its prefixes serves none, so `finish` comes first.
    let hasOtherPrefixes: Bool =
      previous.relays != nil && relayPrefixes != previous.relayPrefixes ?? [previous.prefix]
    if phase != .running || restartsEarly || relays != previous.relays || hasOtherPrefixes
      || reconcilerIsRoot != previous.reconcilerIsRoot
    {
      steps.append("configsync bootstrap finish --dir \(root.shellWord)")
    }
    return steps + (phase == .running && hasOtherPrefixes && !restartsEarly ? relayRestart : [])
  }

  /// Returns the restarts after which a running cluster has this state's issuers.
  func issuerSteps(after previous: BootstrapState) -> [String] {
    let isSwitched: Bool = hasIssuers != previous.hasIssuers
    guard phase == .running, issuerFiles != previous.issuerFiles else { return [] }
    // The next member restarts only once the last one is back.
    let restart: String =
      "systemctl restart configsync && configsync check --members-only --context \(name) || break"
    return [loop(hosts, restart)]
      + (isSwitched ? relays.map { [loop($0, "systemctl restart configsync-relay")] } ?? [] : [])
  }

  /// Returns the commands with which a person gets access.
  func signInAdvice(root: String) -> String {
    """
    people need only a copy of \(root)/ca.pem, and a role in access.yaml. They run:
      configsync context add \(name) --endpoints \(serviceEndpoints.joined(separator: ",")) --cacert ca.pem\(contextGroup.map { " --group " + $0.shellWord } ?? "") --use
      configsync login
    """
  }

  /// Returns the commands of a restore.
  func restoreSteps(after previous: BootstrapState, root: String) -> [String] {
    let replaced: [BootstrapHost] = (previous.departingHosts + previous.hosts).filter {
      !hosts.map(\.address).contains($0.address)
    }
    let retirements: [String] =
      (replaced.isEmpty ? [] : [retirement(of: replaced)]) + relayRetirement(after: previous)
    return retirements.map { $0 + "  # unless they are gone" } + [
      running("restore", in: root), "configsync bootstrap finish --dir \(root.shellWord)",
    ]
  }

  /// Returns the command that runs each machine's script from a subdirectory.
  func running(_ scripts: String, in root: String) -> String {
    loop(machines, "sh < \(root.shellWord)/\(scripts)/$h.sh")
  }

  private func retirement(of hosts: [BootstrapHost]) -> String {
    loop(hosts, "systemctl disable --now configsync configsync-run configsync-backup.timer")
  }

  /// Returns the command that stops the relays which this state no longer has, if there are any.
  private func relayRetirement(after previous: BootstrapState) -> [String] {
    let retired: [BootstrapHost] = (previous.relays ?? []).filter {
      relays?.map(\.address).contains($0.address) != true
    }
    return retired.isEmpty ? [] : [loop(retired, "systemctl disable --now configsync-relay")]
  }

  private func loop(_ hosts: [BootstrapHost], _ command: String) -> String {
    "for h in \(hosts.map(\.address).joined(separator: " ")); do ssh root@$h \(command); done"
  }

  /// Returns the commands that take a running cluster from the previous hosts to the present ones. A new member
  /// votes only once it has caught up, and the old ones leave last.
  func membershipSteps(after previous: [BootstrapHost], root: String) -> [String] {
    hosts.filter { !previous.contains($0) }.flatMap { host -> [String] in
      let rest: String = "\(host.name) --peer-urls 'https://\(host.authority(port: Port.peer))'"
      guard !previous.map(\.name).contains(host.name) else {
        return ["configsync member update \(rest)  # on a new disk, also run 'member recover'"]
      }
      return [
        "configsync member add \(rest) --learner",
        "ssh root@\(host.address) sh < \(root.shellWord)/install/\(host.address).sh",
        "until configsync member promote \(host.name); do sleep 2; done",
      ]
    }
      + previous.map(\.name).filter { !hosts.map(\.name).contains($0) }.map {
        "configsync member remove \($0)"
      }
  }
}

extension String {
  /// The string as one word of a shell command, quoted only if it needs to be.
  var shellWord: String {
    wholeMatch(of: /[A-Za-z0-9._\/:,-]+/) == nil ? Quoting.shell(self) : self
  }
}

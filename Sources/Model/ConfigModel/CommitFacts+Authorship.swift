/// The people and the title behind a commit, which a provider's merge button obscures.
extension CommitFacts {
  /// The person to name for this commit, in any output.
  package var changeAuthor: Person { mergedAuthor ?? writer }

  /// The author of the commit's own edits. A squash by Git, or in a provider's own name, names that person in its message.
  package var writer: Person {
    let isGitSquash: Bool = subject == "Squashed commit of the following:"
    guard isGitSquash || author.isProvider && parents.count == 1 else { return author }
    let named: [Person] = people(after: isGitSquash ? "author:" : "co-authored-by:").filter {
      !$0.isAutomated
    }
    return (isGitSquash ? named.last : named.first) ?? author
  }

  /// The title of the pull request if the commit has a provider's default merge message; otherwise the subject.
  package var title: String {
    guard subject.hasPrefix("Merge") else { return subject }
    if subject.hasPrefix("Merge pull request '"), let end = subject.ranges(of: "' (#").last {
      return String(subject[..<end.lowerBound].drop { $0 != "'" }.dropFirst())
    }
    if subject.hasPrefix("Merged PR "), let colon = subject.firstRange(of: ": ") {
      return String(subject[colon.upperBound...])
    }
    let footer: String = "See merge request "
    guard subject.contains("pull request #") || body?.contains(footer) == true,
      let line: Substring = bodyLines.first, !line.hasPrefix(footer)
    else { return subject }
    return String(line)
  }

  /// The commit and its author, for messages.
  package var shortDescription: String {
    "\(commit.short) by \(oneLine(changeAuthor.name, bytes: 50))"
  }

  /// The consents that the title gives, such as `[allow-prune]`. Unlike trailers, it survives every squash.
  package var consentsInTitle: [Trailer] {
    // Every commit is asked, and a regular expression is compiled anew for each use.
    guard title.utf8.contains(UInt8(ascii: "[")) else { return [] }
    // A revert quotes another commit's title.
    let own: String = title.replacing(/(?:Revert|Roll back to) "(?:.*"|.*)/, with: "")
    return Waiver.allCases.filter { own.lowercased().contains($0.tag) }
      .map { Trailer(key: $0.trailer, value: "true") }
  }

  private var bodyLines: [Substring] { (body ?? "").split(whereSeparator: \.isNewline) }

  /// Reads lines such as `Author: Name <address>`.
  private func people(after label: String) -> [Person] {
    bodyLines.filter { $0.lowercased().hasPrefix(label) }.compactMap { line in
      let parts: [Substring] = line.dropFirst(label.count).split { "<>".contains($0) }
      guard parts.count > 1 else { return nil }
      var person: Person = author
      person.name = parts[0].split(separator: " ").joined(separator: " ")
      person.email = String(parts[1])
      return person
    }
  }
}

extension CommitFacts.Person {
  /// True for a Git provider, which commits under its own address instead of that of the person who merges.
  package var isProvider: Bool {
    ["noreply@", "no-reply@"].contains(where: email.lowercased().hasPrefix)
  }

  var isAutomated: Bool {
    isProvider
      || name.lowercased().split { !$0.isLetter }.last.map { $0 == "bot" || $0 == "robot" } == true
  }
}

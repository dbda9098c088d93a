import ConfigModel

/// Warnings about files and directories whose names keep them from being the layers that they were meant to be.
struct PathSlips {
  /// The most pairs of file names that are compared in one layer. Beyond that, its names are data.
  private static let comparisons: Int = 100_000

  private(set) var warnings: [Diagnostic] = []
  /// The files that look like layers, but aren't used as such, relative to `root`.
  private(set) var unmapped: Set<String> = []
  private let settings: Settings
  /// The paths of the files under `root` that no document of `compose` uses, relative to it.
  private let names: [String]

  init(in tree: SourceTree, _ settings: Settings, _ plan: CompositionPlan) {
    let rules = PublishingRules(settings: settings)
    self.settings = settings
    names =
      settings.layers.isEmpty && settings.compositions.isEmpty
      ? [] : tree.files.compactMap(rules.name).filter { plan.users[ExactText($0)] == nil }
    let published: [String] = names.filter { rules.encoding(of: $0) != nil }
    if !settings.layers.isEmpty {
      checkDirectories(of: published.filter { settings.composition(of: $0) == nil })
    }
    for (entry, documents) in Dictionary(grouping: plan.documents, by: \.entry).sorted(by: {
      $0.key < $1.key
    }) {
      checkValues(of: documents, in: settings.compositions[entry])
    }
    let assigned = Set(plan.documents.flatMap(\.row.values.keys))
    for name in published { checkUnused(name, assigned: assigned) }
    if !settings.compositions.isEmpty { checkNearMisses() }
    for name in UnmappedLayers.names(in: tree, settings: settings, plan: plan)
    where unmapped.insert(name).inserted {
      warnings.append(
        Diagnostic(
          .composeUnmapped, .warning, at: place(of: name),
          "the file looks like a layer, but is not published",
          hint: settings.composition(of: name) == nil
            ? "add it under 'compose', or ignore it by name under 'files'"
            : "set its 'syntax' under 'files'"))
    }
  }

  private func place(of name: String) -> SourceSpan {
    SourceSpan(file: settings.path(ofName: name))
  }

  private mutating func warn(
    of name: String, _ message: String, meaning meant: String, at other: SourceSpan
  ) {
    warnings.append(
      Diagnostic(
        .pathMisspelled, .warning, at: place(of: name), message, hint: "did you mean '\(meant)'?",
        related: [.init(other, "compare with this")]))
  }

  // MARK: - Directory layers

  private mutating func checkDirectories(of published: [String]) {
    let directories = LayerDirectories(settings.layers)
    let files: [String?: [String]] = Dictionary(grouping: published, by: directories.directory)
    var seen: Set<String> = []
    for name in files[nil] ?? [] {
      guard let top: String = ConfigPath.segments(of: name).dropLast().first,
        seen.insert(top).inserted,
        let meant = settings.layers.first(where: {
          Spelling.isSlip(top, for: $0.namespace)
            || files[$0.namespace] == nil && Spelling.isNear($0.namespace, top)
        })
      else { continue }
      warn(
        of: name, "the directory '\(top)' has no layers, and overrides nothing",
        meaning: meant.namespace,
        at: meant.layers.first?.span ?? SourceSpan(file: Settings.fileName))
    }
    for namespace in settings.layers {
      var below: [String: String] = [:]
      for directory in namespace.directories {
        let own: [String: String] = Dictionary(
          (files[directory] ?? []).map {
            (ConfigPath.stem(of: String($0.dropFirst(directory.count + 1))), $0)
          }
        ) { $1 }
        let added: [String: String] = own.filter { below[$0.key] == nil }
        for (stem, name) in added where added.count * below.count <= Self.comparisons {
          guard
            let meant: String = below.keys.filter({
              own[$0] == nil && Spelling.isSlip(stem, for: $0)
            }).min()
          else { continue }
          warn(
            of: name, "the file '\(stem)' overrides nothing", meaning: meant,
            at: place(of: below[meant] ?? name))
        }
        below.merge(own) { $1 }
      }
    }
    warnings = warnings.uniqueByPlace().sortedByPlace()
  }

  // MARK: - File layers

  private mutating func checkValues(of documents: [ComposedDocument], in composition: Composition) {
    let placeholders: [String] = Set(composition.layers.flatMap(\.template.placeholders)).sorted()
    let listed = Set(composition.rows.flatMap(\.values.keys))
    for placeholder in placeholders where composition.convention != .hiera {
      let uses: [String: [ComposedDocument]] = Dictionary(
        grouping: documents.filter { $0.row.values[placeholder] != nil }
      ) { $0.row.values[placeholder] ?? "" }
      let templates: [PathTemplate] = composition.layers.map(\.template).filter {
        $0.placeholders.contains(placeholder)
      }
      let files: [String: [String]] = uses.mapValues { users in
        Set(
          users.flatMap { user in
            templates.compactMap { $0.path(with: user.row.values) }.filter(user.files.contains)
          }
        ).sorted()
      }
      for (value, own) in files.sorted(by: { $0.key < $1.key }) {
        // A listed environment outlives its overrides.
        let mayInherit: Bool =
          composition.convention == .spring
          || composition.convention == .helm && composition.key.placeholders.contains(placeholder)
        if own.isEmpty, !mayInherit, let row = uses[value]?.first?.row {
          warnings.append(
            Diagnostic(
              .configUnused, .warning, at: row.span,
              "no file has '\(value)' as its {\(placeholder)}",
              hint: "correct the name, or add an empty file"))
        }
        if !listed.contains(placeholder) {
          checkDiscovered(value, of: placeholder, in: composition, files: files)
        }
      }
    }
    let unset: [String] = placeholders.filter { name in
      documents.allSatisfy { $0.row.values[name] == nil }
    }
    guard !unset.isEmpty else { return }
    warnings.append(
      Diagnostic(
        .configUnused, .warning, at: composition.span,
        "layers are skipped, since no document has a value for \(unset.joined(separator: ", "))",
        hint: "set the values under 'for', or remove those layers"))
  }

  /// - Parameter files: the files that have each value of the placeholder.
  private mutating func checkDiscovered(
    _ value: String, of placeholder: String, in composition: Composition, files: [String: [String]]
  ) {
    let own: [String] = files[value] ?? []
    let isSpring: Bool = composition.convention == .spring
    if isSpring
      ? value == "application" && files.count > 1
      : placeholder == "env" && LayerNames.shared.contains(value)
    {
      for name in own where unmapped.insert(name).inserted {
        warnings.append(
          Diagnostic(
            .composeUnmapped, .warning, at: place(of: name),
            "'\(value)' is taken for a value of {\(placeholder)}, so no other document inherits this file",
            hint: "add it to the layers under 'compose', or list '\(value)' under 'for'"))
      }
      return
    }
    guard own.count == 1, files.count * files.count <= 10 * Self.comparisons else {
      return
    }
    if isSpring, ConfigPath.stem(of: own[0]).hasSuffix(value),
      (["application"] + files.keys).contains(where: { value.hasPrefix($0 + "-") })
    {
      warnings.append(
        Diagnostic(
          .pathMisspelled, .warning, at: place(of: own[0]),
          "'\(value)' is taken for a service, since it ends in no known profile",
          hint: "correct the name, or list the profile or the service under 'for'",
          related: [.init(composition.rows[0].span, "the profiles are listed here")]))
    } else if let meant = files.filter({ Spelling.isSlip(value, for: $0.key) }).min(by: {
      $0.key < $1.key
    }), let other: String = meant.value.first {
      warn(
        of: own[0], "no other file has '\(value)' as its {\(placeholder)}", meaning: meant.key,
        at: place(of: other))
    }
  }

  /// A hierarchy has data for nodes that are not published, and a chart may be deployed nowhere.
  ///
  /// - Parameter assigned: the placeholders that have a value in some document.
  private mutating func checkUnused(_ name: String, assigned: Set<String>) {
    guard let composition: Composition = settings.composition(of: name) else {
      return checkDepth(of: name)
    }
    let open = Set(
      composition.layers.compactMap { $0.template.values(matching: PathTemplate.split(name)) }
        .flatMap(\.keys))
    switch composition.convention {
    case .hiera where open.isSubset(of: assigned): return
    case .helm
    where name.hasSuffix("/values.yaml") && !open.isSuperset(of: composition.key.placeholders):
      return
    default: unmapped.insert(name)
    }
    warnings.append(
      Diagnostic(
        .configUnused, .warning, at: place(of: name),
        "no document has this file as a layer, so it is not published",
        hint: "correct its name, or add a row under 'for'",
        related: [.init(composition.span, "it matches this entry")]))
  }

  /// An entry with one layer only renames files, and can't reach those in deeper directories.
  private mutating func checkDepth(of name: String) {
    guard
      let renaming: Composition = settings.composition(of: ConfigPath(escaped: name).lastSegment),
      renaming.layers.count == 1, renaming.key.placeholders == ["name"]
    else { return }
    unmapped.insert(name)
    warnings.append(
      Diagnostic(
        .composeUnmapped, .warning, at: place(of: name),
        "the file's key is not named like those of the files above it",
        hint: "add an entry for its depth under 'compose'",
        related: [.init(renaming.span, "like this one")]))
  }

  /// Finds files that would be layers with another extension, or with one word corrected.
  private mutating func checkNearMisses() {
    let words: [String] = Set(
      settings.compositions.flatMap(\.layers).flatMap {
        $0.text.split { !$0.isLetter }.map(String.init)
      }
    ).sorted()
    var corrections: [Substring: [String]] = [:]
    for name in names where FileParser.format(of: name) == .yaml || name.hasSuffix(".properties") {
      guard settings.composition(of: name) == nil else { continue }
      var variants: [String] = [".yaml", ".yml", ".properties"].map {
        ConfigPath.stem(of: name) + $0
      }
      for word in name.split(whereSeparator: { !$0.isLetter }) {
        corrections[word] =
          corrections[word] ?? words.filter { Spelling.isSlip(String(word), for: $0) }
        variants += (corrections[word] ?? []).map {
          name[..<word.startIndex] + $0 + name[word.endIndex...]
        }
      }
      let rule: Settings.FileRule? = PublishingRules(settings: settings).rule(for: name)
      guard rule?.ignoresTheRest != false,
        let meant: String = variants.first(where: { settings.composition(of: $0) != nil }),
        let composition = settings.composition(of: meant)
      else { continue }
      unmapped.insert(name)
      warn(
        of: name, "the file is no layer, but nearly matches one", meaning: meant,
        at: composition.span)
    }
  }
}

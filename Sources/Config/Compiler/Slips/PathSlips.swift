import ConfigModel

/// Warnings about files and directories whose names keep them from being the layers that they were meant to be.
struct PathSlips {
  private(set) var warnings: [Diagnostic] = []
  private let settings: Settings
  /// The paths of all files under `root`, relative to it.
  private let names: [String]

  init(in tree: SourceTree, _ settings: Settings, _ plan: CompositionPlan) {
    let rules = PublishingRules(settings: settings)
    self.settings = settings
    names =
      settings.layers.isEmpty && settings.compositions.isEmpty
      ? [] : tree.files.compactMap(rules.name)
    let published: [String] = names.filter { rules.encoding(of: $0) != nil }
    if !settings.layers.isEmpty {
      checkDirectories(of: published.filter { settings.composition(of: $0) == nil })
    }
    for (entry, documents) in Dictionary(grouping: plan.documents, by: \.entry).sorted(by: {
      $0.key < $1.key
    }) {
      checkValues(of: documents, in: settings.compositions[entry])
    }
    for name in published where plan.users[ExactText(name)] == nil { checkUnused(name) }
    if !settings.compositions.isEmpty { checkNearMisses() }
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
        for (stem, name) in added where added.count * below.count <= OverrideSlips.comparisons {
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
        if own.isEmpty, composition.convention != .spring, let row = uses[value]?.first?.row {
          warnings.append(
            Diagnostic(
              .configUnused, .warning, at: row.span,
              "no file has '\(value)' as its {\(placeholder)}",
              hint: "correct the name, or add an empty file"))
        }
        guard own.count == 1, !listed.contains(placeholder),
          files.count * files.count <= 10 * OverrideSlips.comparisons
        else { continue }
        let isProfile: (String) -> Bool = {
          composition.convention == .spring && value.hasPrefix($0 + "-")
        }
        if (["application"] + files.keys).contains(where: isProfile) {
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

  /// A hierarchy has data for nodes that are not published, and a chart may be deployed nowhere.
  private mutating func checkUnused(_ name: String) {
    guard let composition: Composition = settings.composition(of: name),
      composition.convention != .hiera,
      composition.convention != .helm || !name.hasSuffix("/values.yaml")
    else { return }
    warnings.append(
      Diagnostic(
        .configUnused, .warning, at: place(of: name),
        "no document has this file as a layer, so it is not published",
        hint: "correct its name, or add a row under 'for'",
        related: [.init(composition.span, "it matches this entry")]))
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
      warn(
        of: name, "the file is no layer, but nearly matches one", meaning: meant,
        at: composition.span)
    }
  }
}

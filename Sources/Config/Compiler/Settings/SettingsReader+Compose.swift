import ConfigModel

extension SettingsReader {
  mutating func readCompositions(_ value: ConfigValue) {
    guard case .sequence(let entries) = value.content, entries.count <= CompilerLimits.patterns
    else {
      return invalid(
        value.span, "compose must be a list of at most \(CompilerLimits.patterns) entries")
    }
    for entry in entries { readComposition(entry) }
  }

  private mutating func readComposition(_ entry: ConfigValue) {
    let known: Set<String> = ["key", "files", "for", "merge", "secrets", "interpolation"]
    for member in entry.members where !known.contains(member.key) { unknown(member, among: known) }
    guard let key: ConfigValue = entry["key"], case .sequence(let files)? = entry["files"]?.content,
      (1...CompilerLimits.patterns).contains(files.count)
    else {
      return invalid(
        entry.span,
        "an entry of compose needs 'key' and a list of 1 to \(CompilerLimits.patterns) 'files'",
        hint: #"for example: {key: "{env}/api", files: [values.yaml, "values-{env}.yaml"]}"#)
    }
    let layers: [Composition.Layer] = files.compactMap { layer($0) }
    guard let template: PathTemplate = layer(key)?.template, layers.count == files.count else {
      return
    }
    var composition = Composition(
      key: template, layers: layers, rows: [.init(span: key.span)], span: key.span)
    if let merge: ConfigValue = entry["merge"] {
      composition.convention = merge.scalarText.flatMap(Composition.Convention.init)
      if composition.convention == nil {
        invalid(merge.span, "merge must be helm, spring or hiera")
      }
    }
    if let interpolation = entry["interpolation"] {
      composition.keepsInterpolation = true
      if interpolation.content != .string("literal") || composition.convention != .hiera {
        invalid(interpolation.span, "interpolation must be 'literal', and needs 'merge: hiera'")
      }
    }
    if let secrets: ConfigValue = entry["secrets"] {
      composition.secrets = layers.first { $0.text == secrets.scalarText }?.template
      if composition.secrets == nil {
        invalid(
          secrets.span, "secrets must be one of this entry's files",
          hint: "write the path in quotes, exactly as it is under 'files'")
      }
    }
    if let rows: ConfigValue = entry["for"] {
      composition.rows = self.rows(
        rows, for: template.placeholders.union(layers.flatMap(\.template.placeholders)))
    }
    for row in composition.rows {
      let open: Set<String> = template.placeholders.subtracting(row.values.keys)
      guard !layers.contains(where: { open.isSubset(of: $0.template.placeholders) }) else {
        continue
      }
      return invalid(
        row.span,
        "no file's path has all open placeholders of the key: \(open.sorted().joined(separator: ", "))",
        hint: "list their values under 'for'")
    }
    settings.compositions.append(composition)
  }

  private mutating func layer(_ value: ConfigValue) -> Composition.Layer? {
    if case .string(let text) = value.content,
      ConfigPath.segments(of: text).contains(where: {
        $0.count { $0 == "{" } > PathTemplate.segmentPlaceholders
      })
    {
      invalid(
        value.span, "a name can have at most \(PathTemplate.segmentPlaceholders) placeholders",
        hint: "use a directory for one of them, or an entry for each of its values")
      return nil
    }
    guard case .string(let text) = value.content, let template = PathTemplate(text) else {
      invalid(
        value.span,
        "expected a relative path in quotes, with placeholders such as {env} instead of wildcards",
        hint: "a name can't be empty or '..'")
      return nil
    }
    return Composition.Layer(template: template, text: text, span: value.span)
  }

  private mutating func rows(_ list: ConfigValue, for placeholders: Set<String>) -> [Composition
    .Row]
  {
    guard case .sequence(let items) = list.content, !items.isEmpty, items.allSatisfy(\.isMap) else {
      invalid(
        list.span, "for must be a list of maps",
        hint: "for example: [{env: [staging, production], region: eu}]")
      return []
    }
    let room: Int = settings.compositions.reduce(CompilerLimits.composedDocuments) {
      $0 - $1.rows.count
    }
    var all: [Composition.Row] = []
    for item in items {
      var rows: [Composition.Row] = [Composition.Row(span: item.span)]
      for member in item.members {
        if !placeholders.contains(member.key) { unknown(member, among: placeholders) }
        let choices: [String] = member.value.asList.compactMap(\.scalarText).filter {
          SettingsReader.isName($0[...])
        }
        if choices.count < max(1, member.value.asList.count) {
          invalid(
            member.value.span,
            "expected a name or a list of names, without a slash or a leading dot")
        }
        guard all.count + rows.count * choices.count <= room else {
          invalid(
            item.span, "compose lists more than \(CompilerLimits.composedDocuments) combinations")
          return []
        }
        rows = rows.flatMap { row in
          choices.map {
            Composition.Row(values: row.values.merging([member.key: $0]) { $1 }, span: row.span)
          }
        }
      }
      all += rows
    }
    return all
  }
}

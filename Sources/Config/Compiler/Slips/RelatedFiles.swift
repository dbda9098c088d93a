import ConfigModel

/// Finds the files whose settings should be spelled alike. Unrelated services, such as two charts, choose their
/// own names, and are never compared.
enum RelatedFiles {
  private enum Group: Hashable {
    /// The files with one path, below a layer's directory or else below the top one.
    case path(ConfigPath)
    /// The layers of the documents of `compose` that differ only in their environment.
    case service(entry: Int, PathTemplate.Values)
    /// Spring and Hiera look up the names of all services in one namespace.
    case convention(Composition.Convention)
  }

  /// Returns the indices of the files in each group that has several, ascending. A shared layer is in many groups.
  static func groups(of files: [PublishedFile], settings: Settings, plan: CompositionPlan)
    -> [[Int]]
  {
    let directories = LayerDirectories(settings.layers)
    var positions: [Group: Int] = [:]
    var members: [[Int]] = []
    for (index, file) in files.enumerated() {
      let groups: [Group] =
        plan.users[ExactText(file.name)]?.map { group(of: plan.documents[$0], settings: settings) }
        ?? [group(of: file, in: directories)]
      for group in groups {
        let position: Int = positions[group] ?? members.count
        if position == members.count {
          positions[group] = position
          members.append([])
        }
        if members[position].last != index { members[position].append(index) }
      }
    }
    return members.filter { $0.count > 1 }
  }

  private static func group(of document: ComposedDocument, settings: Settings) -> Group {
    if let convention = settings.compositions[document.entry].convention, convention != .helm {
      return .convention(convention)
    }
    return .service(
      entry: document.entry,
      document.row.values.filter { !ComposedDocument.environmentPlaceholders.contains($0.key) })
  }

  private static func group(of file: PublishedFile, in directories: LayerDirectories) -> Group {
    let directory: String? =
      directories.directory(of: file.name) ?? ConfigPath.segments(of: file.name).dropLast().first
    let path: String = directory.map(file.path(in:)) ?? "/" + file.name
    return .path(ConfigPath(escaped: ConfigPath.stem(of: path)))
  }
}

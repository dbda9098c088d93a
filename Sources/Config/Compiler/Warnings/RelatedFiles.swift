import ConfigModel

/// Finds the files whose settings should be spelled alike. Unrelated services, such as two charts, choose their
/// own names, and are never compared.
enum RelatedFiles {
  private enum Group: Hashable {
    /// The files with one path in the directories of `layers`.
    case layered(ConfigPath)
    /// The files beside one `Chart.yaml`, which no setting merges.
    case chart(ConfigPath)
    /// The remaining files with one name, as environments usually have them.
    case name(ConfigPath)
    /// The layers of the documents of `compose` that differ only in their environment.
    case service(entry: Int, PathTemplate.Values)
    /// Spring and Hiera look up the names of all services in one namespace.
    case convention(Composition.Convention)
  }

  /// Returns the indices of the files in each group that has several, ascending. A shared layer is in many groups.
  static func groups(
    of files: [PublishedFile], in tree: SourceTree, settings: Settings, plan: CompositionPlan
  )
    -> [[Int]]
  {
    let directories = LayerDirectories(settings.layers)
    var positions: [Group: Int] = [:]
    var members: [[Int]] = []
    for (index, file) in files.enumerated() {
      let groups: [Group] =
        plan.users[ExactText(file.name)]?.map { group(of: plan.documents[$0], settings: settings) }
        ?? [group(of: file, in: tree, directories: directories)]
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

  private static func group(
    of file: PublishedFile, in tree: SourceTree, directories: LayerDirectories
  ) -> Group {
    if let layer: String = directories.directory(of: file.name) {
      return .layered(ConfigPath(escaped: file.place(in: layer).path))
    }
    let path = ConfigPath(escaped: file.file.path)
    let chart: ConfigPath =
      path.parent?.appending("Chart.yaml") ?? ConfigPath(escaped: "Chart.yaml")
    return tree.file(at: chart.text) == nil
      ? .name(ConfigPath(escaped: ConfigPath.stem(of: path.lastSegment))) : .chart(chart)
  }
}

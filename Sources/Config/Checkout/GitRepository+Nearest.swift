package import GitSource

extension GitRepository {
  /// Opens the source at `path`, or else the one nearest to a location.
  package static func nearest(to location: String, path: SourceDirectory?) throws(OperationError)
    -> GitRepository
  {
    do {
      let opened = try GitRepository(location, directory: path ?? .root)
      let directory: SourceDirectory = path ?? opened.nearestSource(to: location)
      return directory == opened.directory
        ? opened : try GitRepository(location, directory: directory)
    } catch {
      throw OperationError(.unknown, "\(error)")
    }
  }
}

import Foundation

/// Returns the absolute form of a path, without symbolic links; nil if it can't be resolved.
package func realPath(of path: String) -> String? {
  guard let resolved: UnsafeMutablePointer<CChar> = realpath(path, nil) else { return nil }
  defer { free(resolved) }
  return String(cString: resolved)
}

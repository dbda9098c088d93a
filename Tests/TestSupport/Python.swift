public import Foundation

/// Root folder of the package.
public let repository = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
  .deletingLastPathComponent().deletingLastPathComponent()

/// Returns the Python of the environment in which `make setup` has installed a client from PyPI;
/// nil if the installation failed.
public func pythonOfClient(_ client: String) -> String? {
  let home = repository.appendingPathComponent(".build-etcd/clients/\(client)")
  let isReady = FileManager.default.fileExists(atPath: home.appendingPathComponent("ready").path)
  return isReady ? home.appendingPathComponent("bin/python").path : nil
}

import Foundation

/// A stand-in for the pull requests of GitHub or GitLab, which merges in a local repository. See reviews.py.
public final class ReviewStandIn: Sendable {
  public let url: String
  private let server: ServerProcess

  public init(of provider: String, repository: String, scratch: String) throws {
    let port: Int = try freePorts(1)[0]
    let program: String = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
      .appendingPathComponent("reviews.py").path
    url = "http://127.0.0.1:\(port)"
    server = try ServerProcess(
      "python3", ["-B", program, "\(port)", provider, repository], port: port,
      log: scratch + "/reviews.log")
  }

  /// Carries out a person's action, and returns the answer.
  @discardableResult
  public func act(_ words: String...) throws -> String {
    let arguments: [String] = ["-fsS", "-X", "POST", "\(url)/act/" + words.joined(separator: "/")]
    let (status, output) = try execute("curl", ["--noproxy", "*"] + arguments)
    guard status == 0 else { throw CommandError(arguments: words, output: output + server.output) }
    return output
  }
}

import Glibc
import NIOCore

/// The reason why a server can't listen on an address, for people.
public enum ListenProblem {
  /// Returns the operating system's text for its errors, and the error's own text otherwise.
  public static func text(of error: any Error) -> String {
    guard let error = error as? IOError else { return "\(error)" }
    return String(cString: strerror(error.errnoCode))
  }
}

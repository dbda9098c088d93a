public import ConfigModel

/// A report in the format of JUnit, which CI servers show as tests. Each error is a failed test.
public enum JUnitReport {
  /// Returns the report for tests of policies.
  public static func render(_ results: [PolicyTestResult]) -> String {
    let failures = results.count { $0.failure != nil }
    var text = head("test", tests: results.count, failures: failures)
    for result in results {
      let name = escaped(result.name.isEmpty ? result.file : result.name)
      text += "    <testcase classname=\"\(escaped(result.file))\" name=\"\(name)\""
      if let failure = result.failure {
        let start = failure.span.start
        let details = "\(failure.span.file):\(start.line):\(start.column): \(failure.message)"
        text +=
          ">\n      <failure message=\"\(escaped(failure.message))\">\(escaped(details))</failure>\n"
        text += "    </testcase>\n"
      } else {
        text += "/>\n"
      }
    }
    return text + "  </testsuite>\n</testsuites>\n"
  }

  private static func head(_ suite: String, tests: Int, failures: Int) -> String {
    """
    <?xml version="1.0" encoding="UTF-8"?>
    <testsuites name="configsync" tests="\(tests)" failures="\(failures)">
      <testsuite name="\(suite)" tests="\(tests)" failures="\(failures)" errors="0">

    """
  }

  public static func render(_ diagnostics: [Diagnostic]) -> String {
    let failures = diagnostics.count { $0.severity == .error }
    let tests = max(diagnostics.count, 1)
    var text = head("validate", tests: tests, failures: failures)
    if diagnostics.isEmpty {
      text += "    <testcase classname=\"configsync\" name=\"the configuration is valid\"/>\n"
    }
    // CI servers keep only one test of each name.
    var names: [String: Int] = [:]
    for diagnostic in diagnostics {
      let span = diagnostic.span
      var name = "\(span.file):\(span.start.line):\(span.start.column) \(diagnostic.code.rawValue)"
      let count = names[name, default: 0] + 1
      names[name] = count
      if count > 1 { name += " (\(count))" }
      text += testcase(diagnostic, named: name)
    }
    return text + "  </testsuite>\n</testsuites>\n"
  }

  private static func testcase(_ diagnostic: Diagnostic, named name: String) -> String {
    let span = diagnostic.span
    let place = "\(span.file):\(span.start.line):\(span.start.column)"
    let open =
      "    <testcase classname=\"\(escaped(span.file))\" name=\"\(escaped(name))\" "
      + "file=\"\(escaped(span.file))\" line=\"\(span.start.line)\">\n"
    var details = "\(place): \(diagnostic.message)"
    if let hint = diagnostic.hint { details += "\n\(hint)" }
    for related in diagnostic.related {
      let start = related.span.start
      details += "\n\(related.span.file):\(start.line):\(start.column): \(related.message)"
    }
    let inner =
      diagnostic.severity == .error
      ? "      <failure type=\"\(diagnostic.code.rawValue)\" message=\"\(escaped(diagnostic.message))\">"
        + "\(escaped(details))</failure>\n"
      : "      <system-out>\(escaped("\(diagnostic.severity.rawValue): \(details)"))</system-out>\n"
    return open + inner + "    </testcase>\n"
  }

  /// Escapes a text for XML. Most control characters are forbidden, even as references (XML 1.0
  /// §2.2); they become U+FFFD.
  private static func escaped(_ text: String) -> String {
    text.unicodeScalars.map { scalar in
      switch scalar {
      case "&": "&amp;"
      case "<": "&lt;"
      case ">": "&gt;"
      case "\"": "&quot;"
      case "\n": "&#10;"
      case "\t": "&#9;"
      case _ where scalar.value < 0x20 || scalar.value & 0xfffe == 0xfffe: "\u{fffd}"
      default: String(scalar)
      }
    }.joined()
  }
}

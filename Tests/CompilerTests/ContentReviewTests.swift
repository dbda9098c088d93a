import ConfigModel
import Testing

@testable import Compiler

struct ContentReviewTests {
  private static let helm: String =
    "compose: [{key: '{env}/{app}', merge: helm, files: ['{app}/values.yaml', '{app}/values-{env}.yaml']}]"

  @Test(arguments: [
    ("tag: b", "image.tag"), ("image: {replicas: 2}", "replicas"),
    ("limits: {cpu: 2}", "resources.limits"),
    ("api: {replicas: 2}", "replicas"), ("hosts: [{name: b, weigth: 2}]", "hosts[].weight"),
    ("hosts: [{name: b, weight: 1}, {name: c, weigth: 2}]", "hosts[].weight"),
    ("weight: 2", "hosts[].weight"),
    ("{tag: b, image: {tag: b}}", nil), ("enabled: true", nil),
    ("hosts: [{weight: 1, weights: 2}]", nil),
    ("limits: {requestsPerSecond: 2}", nil), ("cache: {tag: b}", nil),
  ])
  func anOverrideNamesTheLikelyPath(override: String, meant: String?) {
    let defaults: String = """
      replicas: 1
      image: {tag: a, enabled: true}
      resources: {limits: {cpu: 1}, enabled: true}
      hosts: [{name: a, weight: 1, enabled: true}]
      """
    let found: [Diagnostic] = reviewedDiagnostics(
      of: configuredTree(
        settings: Self.helm, files: ["api/values.yaml": defaults, "api/values-qa.yaml": override]))
    #expect(found.map(\.hint) == (meant.map { ["did you mean '\($0)'?"] } ?? []))
    #expect(found.allSatisfy { $0.span.file == "api/values-qa.yaml" })
  }

  @Test(arguments: [
    ("db.timeuot=1", "warning key.misspelled"), ("db.pool.max-size=1", ""),
    ("db.max-size=1", "warning key.misplaced"),
    ("db.pool.MAX_SIZE=1", ""), ("db.user=a", ""),
  ])
  func otherServicesAreCompared(line: String, expected: String) {
    let settings: String =
      "compose: [{key: '{service}', merge: spring, files: ['{service}.yml', '{service}.properties']}]"
    let other: String = "db: {timeout: 1, pool.maxSize: 2}"
    let tree: SourceTree = configuredTree(
      settings: settings, files: ["a.yml": other, "b.yml": other, "c.properties": line])
    #expect(reviewedDiagnostics(of: tree).summary == expected)
  }

  @Test(arguments: [("timout", 1), ("timeouts", 0), ("Timeout", 0)])
  func twoEnvironmentsGetAtMostOneWarning(name: String, count: Int) {
    let tree: SourceTree = configuredTree(
      settings: "", files: ["a/api.yaml": "timeout: 1", "b/api.yaml": name + ": 1"])
    #expect(
      reviewedDiagnostics(of: tree).map(\.span.file) == Array(repeating: "b/api.yaml", count: count)
    )
  }

  @Test(arguments: [
    "https://a..example.com", "https://.example.com", "https://api-.example.com/x",
    "https://https://example.com",
    "https:/example.com", "https//example.com", "http://10.0.0.256", "http://a:80a/",
    "https:///path", "https:// example.com",
  ])
  func aMalformedURL(url: String) {
    let found: [Diagnostic] = reviewedDiagnostics(
      of: configuredTree(settings: "", files: ["a.yaml": "urls: ['\(url)']"]))
    #expect(found.summary == "warning url.malformed")
    #expect(found.allSatisfy { !$0.message.contains("example") })
  }

  @Test(arguments: [
    "http://my_host:8080/a..b", "https://${HOST}:${PORT}", "https://*.example.com",
    "http://[::1]:80", "http://:8080",
    "http://a,http://b", "https://user:p/w@example.com", "https://example.com.", "https://",
    "httpd", "https://bücher.example?q",
  ])
  func anOrdinaryURL(url: String) {
    #expect(
      reviewedDiagnostics(of: configuredTree(settings: "", files: ["a.yaml": "url: '\(url)'"]))
        == [])
  }

  @Test(arguments: [
    ("a.conf", "a\n<<<<<<< HEAD\nb\n=======\nc\n>>>>>>> x\n", "warning text.conflict"),
    ("a.conf", "Title\n=======\n", ""),
    ("a.json", " \n", "warning file.empty"), ("a.yaml", "a: 1\n---\n# end\n", ""),
    ("a.yaml", "a: 1\n---\n---\nb: 1", "error yaml.documents"),
  ])
  func aFileAsItWasLeft(path: String, text: String, expected: String) {
    let tree: SourceTree = configuredTree(
      settings: "files: [{match: '**/*', encode: \(path == "a.conf" ? "raw" : "leaf")}]",
      files: [path: text])
    #expect(reviewedDiagnostics(of: tree).summary == expected)
  }

  @Test func onlyTheWarningsThatAChangeAddsAreNew() {
    let cache = CompileCache()
    let standing = StandingWarnings(
      in: [configuredTree(settings: "", files: ["a.yaml": "x: null", "old.yaml": "mode: 0644"])],
      cache: cache)
    let new: SourceTree = configuredTree(
      settings: "", files: ["a.yaml": "w: null\nx: null", "moved.yaml": "\nmode: 0644"])
    let added: [Diagnostic] = standing.added(among: reviewedDiagnostics(of: new), in: new)
    #expect(added.map { "\($0.span.file):\($0.span.start.line)" } == ["a.yaml:1"])
  }
}

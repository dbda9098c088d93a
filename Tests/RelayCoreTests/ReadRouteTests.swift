import RelayCore
import Testing

struct ReadRouteTests {
  /// A row has the request, the coverage, the secrets, the canary, the credential, the contact and the
  /// route. `*` is any value. Exactly one row must match each combination.
  private static let table: String = """
    *            covered     held    *             *           online  answer
    acceptsStale covered     held    *             *           offline answer
    needsCurrent covered     *       *             *           offline unreachable
    acceptsStale covered     lacking *             *           offline secretWithheld
    *            covered     lacking candidate     *           online  bypassesCandidate
    *            covered     lacking disabled,live token       online  forward
    *            covered     lacking disabled,live certificate online  needsToken
    *            unsupported *       candidate     *           *       bypassesCandidate
    *            unsupported *       disabled,live token       *       forward
    *            unsupported *       disabled,live certificate *       needsToken
    *            expired     *       candidate     *           *       compacted
    *            expired     *       disabled,live token       *       forward
    *            expired     *       disabled,live certificate *       compacted
    *            partial     *       live,candidate *          *       bypassesCandidate
    *            partial     *       disabled      token       *       forward
    *            partial     *       disabled      certificate *       needsToken
    *            denied      *       *             *           offline deniedToRelay
    *            denied      *       *             token       online  forward
    *            denied      *       *             certificate online  needsToken
    *            outside     *       *             token       *       forward
    *            outside     *       *             certificate *       needsToken
    """

  @Test(arguments: ReadRoute.Request.allCases, ReadRoute.Coverage.allCases)
  func everyCombinationHasItsRoute(request: ReadRoute.Request, coverage: ReadRoute.Coverage) {
    for canary in ReadRoute.Canary.allCases {
      for secrets in ["held", "lacking"] {
        for credential in ["token", "certificate"] {
          for contact in ["online", "offline"] {
            let route = ReadRoute(
              for: request, coverage: coverage, lacksSecret: secrets == "lacking", canary: canary,
              isForwardable: credential == "token", isOnline: contact == "online")
            let name: String =
              if case .refuse(let refusal) = route { "\(refusal)" } else { "\(route)" }
            let facts: [String] = [
              "\(request)", "\(coverage)", secrets, "\(canary)", credential, contact,
            ]
            #expect(routes(matching: facts) == [name], "\(facts)")
          }
        }
      }
    }
  }

  private func routes(matching facts: [String]) -> [String] {
    Self.table.split(whereSeparator: \.isNewline).compactMap { (line: Substring) -> String? in
      let cells: [String] = line.split(whereSeparator: \.isWhitespace).map(String.init)
      for (cell, fact) in zip(cells, facts) where cell != "*" {
        guard ",\(cell),".contains(",\(fact),") else { return nil }
      }
      return cells.last
    }
  }
}

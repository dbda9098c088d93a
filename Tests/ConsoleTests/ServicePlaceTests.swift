import Testing

@testable import Console

struct ServicePlaceTests {
  @Test(arguments: [
    ("/production/api/log/level", "/", "api in production at /production/api/"),
    ("/acme/prod-eu/api/port", "/acme/", "acme/api in prod-eu at /acme/prod-eu/api/"),
    ("/billing/staging/db/host", "/", "billing in staging at /billing/staging/"),
    ("/acme/billing/qa/port", "/acme/", "acme/billing in qa at /acme/billing/qa/"),
    ("/billing/staging/port", "/billing/", "billing in staging at /billing/staging/"),
    ("/production/proxy.conf", "/", "proxy.conf in production at /production/proxy.conf"),
    ("/blue/api/test", "/", "api in blue at /blue/api/"),
    ("prod/api/port", "", "api in prod at prod/api/"),
    ("/port", "/", nil),
  ])
  func aKeyBelongsToAServiceAndAnEnvironment(key: String, prefix: String, expected: String?) {
    let place: ServicePlace? = ServicePlace(of: key, sourcePrefix: prefix, isDocument: false)
    #expect(place.map { "\($0.service) in \($0.environment) at \($0.path)" } == expected)
  }

  @Test func aDocumentIsAService() {
    let place: ServicePlace? = ServicePlace(
      of: "/acme/prod/api", sourcePrefix: "/acme/", isDocument: true)
    #expect(place?.service == "acme/api" && place?.path == "/acme/prod/api")
  }
}

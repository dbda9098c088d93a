import Foundation

/// The objects of a list or a watch.
struct ObjectSelection: Hashable, Sendable {
  let collection: String
  private let selector: URLQueryItem

  init(_ resource: Resource, in namespace: String) {
    collection = resource.collection(in: namespace)
    selector = URLQueryItem(name: "fieldSelector", value: "metadata.name=" + resource.name)
  }

  init(podsMatching labels: String, in namespace: String) {
    collection = "api/v1/namespaces/\(namespace)/pods"
    selector = URLQueryItem(name: "labelSelector", value: labels)
  }

  func url(at server: URL, with parameters: KeyValuePairs<String, String>) -> URL {
    server.appending(path: collection).appending(
      queryItems: [selector] + parameters.map { URLQueryItem(name: $0, value: $1) })
  }
}

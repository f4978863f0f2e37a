import PulsarWire

/// The client library of a connection that uses a namespace.
package struct ConnectedLibrary: Codable, Hashable, Sendable {
  private struct Kind: Hashable {
    let library: ClientLibrary
    let isProxied: Bool
  }

  private static let examplesOfEachKind: Int = 20

  /// The `client_version` of CONNECT.
  package let version: String
  package let role: String?
  /// One of its topics.
  package let topic: String
  package let isProxied: Bool

  package init(version: String, role: String?, topic: String, isProxied: Bool) {
    (self.version, self.role, self.topic, self.isProxied) = (version, role, topic, isProxied)
  }

  /// A bounded list, in which a common library cannot hide a rare one. Nil if there are none.
  package static func examples(of all: [ConnectedLibrary]) -> [ConnectedLibrary]? {
    var counts: [Kind: Int] = [:]
    let kept: [ConnectedLibrary] = Set(all).sorted { $0.order < $1.order }.filter { one in
      let kind = Kind(library: ClientLibrary(version: one.version), isProxied: one.isProxied)
      counts[kind, default: 0] += 1
      return counts[kind, default: 0] <= examplesOfEachKind
    }
    return kept.isEmpty ? nil : kept
  }

  private var order: (String, String, String, Int) { (topic, version, role ?? "", isProxied ? 1 : 0) }
}

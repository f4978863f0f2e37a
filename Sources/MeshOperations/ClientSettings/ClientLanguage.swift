import PulsarWire

/// A client library, framework or load balancer, with the settings that let it follow a failover.
package enum ClientLanguage: String, CaseIterable, Sendable {
  case java, python, go, node, rust, spring, flink, spark, haproxy

  package var title: String {
    switch self {
    case .java: "Java"
    case .python: "Python"
    case .go: "Go"
    case .node: "Node.js"
    case .rust: "Rust"
    case .spring: "Spring Boot"
    case .flink: "Flink"
    case .spark: "Spark"
    case .haproxy: "HAProxy"
    }
  }

  /// Whether it has no settings without a load balancer.
  package var needsOneAddress: Bool { family.map { ClientLibrary(latest: $0).recovery == .oneAddress } ?? true }

  /// Nil if a URL is all that can be configured.
  private var family: ClientFamily? {
    switch self {
    case .java, .spring: .java
    case .python, .node: .cPlusPlus
    case .go: .go
    case .rust: .rust
    case .flink, .spark, .haproxy: nil
    }
  }

  /// Nil if it needs one address, and `settings` has none.
  func source(_ settings: ClientSettings) -> String? {
    let own: String? = needsOneAddress ? settings.balancer?.service.url : settings.urlOfAllRegions
    guard let url = settings.sharedURL ?? own else { return nil }
    let lines: [String?]? =
      switch self {
      case .java: settings.java
      case .python: settings.python(at: url)
      case .go: settings.go(at: url)
      case .node: settings.node(at: url)
      case .rust: settings.rust(at: url)
      case .spring: settings.spring
      case .flink: settings.flink(at: url)
      case .spark: settings.spark(at: url)
      case .haproxy: settings.haproxy
      }
    return lines?.compactMap { $0 }.joined(separator: "\n")
  }
}

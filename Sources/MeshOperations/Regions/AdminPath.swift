import AdminClient
import Catalog

/// Paths of the admin API. Each component is percent-encoded.
enum AdminPath {
  static func pulsar(_ components: [String]) -> String { components.reduce("/admin/v2") { AdminClient.path($0, $1) } }

  static func meridian(_ components: [String]) -> String {
    components.reduce("/meridian/v1") { AdminClient.path($0, $1) }
  }

  static func namespace(_ name: NamespaceName, _ rest: String...) -> String {
    pulsar(["namespaces", name.tenant, name.localName] + rest)
  }

  static func topicPolicies(_ name: NamespaceName) -> String {
    meridian(["topic-policies", name.tenant, name.localName])
  }

  static func failover(_ name: NamespaceName, _ rest: String...) -> String {
    meridian(["namespaces", name.tenant, name.localName, "failover"] + rest)
  }

  static func sync(_ name: NamespaceName) -> String { meridian(["namespaces", name.tenant, name.localName, "sync"]) }
}

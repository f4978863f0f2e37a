import Catalog

/// A value for each topic, grouped so that work on one namespace does not grow with the topics of the others.
struct TopicTable<Value: Sendable>: Sendable {
  private var parts: [NamespaceName: [TopicName: Value]] = [:]
  private(set) var count: Int = 0

  var keys: some Sequence<TopicName> { parts.values.lazy.flatMap(\.keys) }
  var values: some Sequence<Value> { parts.values.lazy.flatMap(\.values) }

  subscript(name: TopicName) -> Value? {
    get { parts[name.namespace]?[name] }
    set {
      let old: Value? = exchange(&parts[name.namespace, default: [:]][name], with: newValue)
      count += (newValue == nil ? 0 : 1) - (old == nil ? 0 : 1)
      if newValue == nil, parts[name.namespace]?.isEmpty == true { parts[name.namespace] = nil }
    }
  }

  func part(of namespace: NamespaceName) -> [TopicName: Value] { parts[namespace] ?? [:] }
}

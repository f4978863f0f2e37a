/// How a namespace's record holds a policy.
public struct PolicyForm<Value: PolicyValue, Stored: PolicyValue>: Sendable {
  /// What it holds while nothing is set.
  let empty: Stored
  /// Whether JSON shows `empty`, as Pulsar's does.
  let showsEmpty: Bool
  package let read: @Sendable (Stored, _ cluster: String) -> Value?
  package let write: @Sendable (inout Stored, Value?, _ cluster: String) -> Void
  /// The values of all clusters.
  package let values: @Sendable (Stored) -> [Value]

  static func optional() -> Self where Stored == Value? {
    Self(
      empty: nil, showsEmpty: false, read: { stored, _ in stored }, write: { stored, value, _ in stored = value },
      values: { $0.map { [$0] } ?? [] })
  }

  static func startingAs(_ empty: Value) -> Self where Stored == Value {
    Self(
      empty: empty, showsEmpty: true, read: { stored, _ in stored },
      write: { stored, value, _ in stored = value ?? empty },
      values: { [$0] })
  }

  static func byCluster() -> Self where Stored == [String: Value] {
    Self(empty: [:], showsEmpty: true, read: { $0[$1] }, write: { $0[$2] = $1 }, values: { Array($0.values) })
  }
}

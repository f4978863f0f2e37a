/// The failover epoch of a log's namespace, as far as this region knows it.
package struct FailoverEpoch: Equatable, Sendable {
  let number: Int64
  /// Whether all other regions of the namespace have recently been asked for a later one.
  let isCurrent: Bool

  package init(number: Int64, isCurrent: Bool) { (self.number, self.isCurrent) = (number, isCurrent) }
}

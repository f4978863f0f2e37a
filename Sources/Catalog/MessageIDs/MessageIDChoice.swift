/// Whether an operator wants the messages of a namespace to keep their IDs through a failover.
package enum MessageIDChoice: String, Codable, CaseIterable, Sendable {
  /// Failovers keep the IDs while a ``MessageIDSeries`` lasts.
  case shared
  /// Every failover renumbers.
  case local
}

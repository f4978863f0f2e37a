import Catalog

/// A broker for the time of one lease. A session that has ended never comes back: its broker begins another one.
package struct BrokerSession: Codable, Equatable, Sendable {
  package typealias ID = String

  package var id: ID
  /// The broker's name: host and port of its admin API.
  package var broker: String
  /// Tells two processes of one name apart.
  var process: String
  package var listeners: BrokerListeners
  /// Whether it is shutting down, and takes no more bundles.
  package var isLeaving = false
  /// Absent if it runs a release without transactions.
  package var hasTransactions: Bool?
}

import Catalog
import FoundationEssentials

/// Encoded subscription reports, or the replies to them, that travel through relays.
package struct RelayedReports: Sendable {
  package var items: [Data]
  /// Changes whenever the sending region loads the topic, because it may then have lost acknowledgements that it had confirmed.
  /// On a direct link, the reopening of the stream shows that.
  package var loadID: Int64

  package init(items: [Data], loadID: Int64) { (self.items, self.loadID) = (items, loadID) }
}

/// Between brokers the items are in Base64, because a JSON array of numbers would be three times as large.
extension RelayedReports: Codable {
  private struct Coded: Codable {
    var items: [String]
    var loadID: Int64
  }

  package init(from decoder: any Decoder) throws {
    let coded: Coded = try Coded(from: decoder)
    self.init(items: coded.items.compactMap { Data(base64Encoded: $0) }, loadID: coded.loadID)
    guard items.count == coded.items.count else {
      throw BrokerError.badRequest("Invalid subscription report: expected Base64")
    }
  }

  package func encode(to encoder: any Encoder) throws {
    try Coded(items: items.map { $0.base64EncodedString() }, loadID: loadID).encode(to: encoder)
  }
}

/// Reaches regions through relays. Thread-safe.
package protocol RelayedTransport: Sendable {
  /// Whether the namespace's relay topology includes the region, and the direct link to it is missing or down.
  func needsRelays(to region: String, in namespace: NamespaceName) -> Bool
  /// Returns the replies.
  func send(_ reports: RelayedReports, of topic: TopicName, to region: String) async throws -> RelayedReports
}

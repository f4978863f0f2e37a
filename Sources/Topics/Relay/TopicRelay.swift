import Access
import Catalog
import EventLoops
import Statistics

/// A ``TopicReplicatorFactory`` that also makes relays.
package protocol TopicRelayFactory {
  func makeRelay(topic: Topic) -> any TopicRelay
}

/// Forwards the entries of other origins, and chooses which relays deliver to the topic. A topic has one while its namespace
/// has relays or a refill. Every call is made on the topic's loop.
package protocol TopicRelay: AnyObject {
  /// Also starts a new relay.
  func policyChanged()
  func entriesAppended()
  /// Closes the streams that have nothing to send.
  func rest()
  func stop()
  /// Whether no other region waits for anything from this topic.
  var isQuiet: Bool { get }
  var stats: [RelayStats] { get }

  /// Whether the policies allow `carrier` to deliver the origin's entries.
  func accepts(_ origin: OriginKey, from carrier: String) -> Bool
  /// Throws unless the carrier was asked to open a stream. Returns the gap before its first entry, if there is one.
  func relayOpened(_ carrier: String, of origin: OriginKey) throws(BrokerError) -> ReplicationGap?
  /// The origin delivers its entries itself again.
  func originReturned(_ origin: OriginKey)
  /// Answers the body of a `Relay` link message; nil if `region` is not a neighbor.
  func receive(_ body: [UInt8], from region: String) throws -> EventLoopFuture<[UInt8]>?
}

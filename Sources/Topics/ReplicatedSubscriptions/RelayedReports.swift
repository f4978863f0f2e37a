import Catalog
import EventLoops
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

/// Chooses between a region's stream and the relays. Either way the destination itself confirms each report.
extension Topic {
  private static let relayedReportBytes: Int = 256 << 10

  func reportRoute(to region: String) -> ReportRoute? {
    guard relays(to: region) != nil else { return subscriptionTransport(to: region)?.reportRoute }
    if awaitsDeletion(in: region) { return .closed(reason: "waiting for \(region) to delete its copy of the topic") }
    return .open(maxBytes: min(Self.relayedReportBytes, sharedPolicies.value.maxMessageSize))
  }

  func send(reports: [[UInt8]], to region: String) -> EventLoopFuture<[[UInt8]]> {
    guard let relays = relays(to: region) else {
      replicatedSubscriptions?.sendsDirectly(to: region)
      return subscriptionTransport(to: region)?.send(reports: reports)
        ?? eventLoop.makeFailedFuture(BrokerError.notReady("Topic \(name) is not replicated to \(region)"))
    }
    let host: ReplicatedSubscriptions = requireReplicatedSubscriptions()
    let promise: EventLoopPromise<[[UInt8]]> = eventLoop.makePromise()
    Task(on: eventLoop) { [name] in
      do {
        let replies: RelayedReports = try await relays.send(
          RelayedReports(items: reports.map { Data($0) }, loadID: host.loadID), of: name, to: region)
        host.heard(loadID: replies.loadID, from: region)
        promise.succeed(replies.items.map { Array($0) })
      } catch {
        promise.fail(error)
      }
    }
    return promise.futureResult
  }

  /// Takes the load ID of a region's relayed reports, and returns this topic's. On the loop.
  package func exchange(loadID: Int64, with region: String) -> Int64 {
    let host: ReplicatedSubscriptions = requireReplicatedSubscriptions()
    host.heard(loadID: loadID, from: region)
    return host.loadID
  }

  private func relays(to region: String) -> (any RelayedTransport)? {
    guard sharedPolicies.value.plan.relay != nil, sharedPolicies.value.plan.remoteClusters.contains(region),
      let relays = replicators.factory as? any RelayedTransport, relays.needsRelays(to: region, in: name.namespace)
    else { return nil }
    return relays
  }
}

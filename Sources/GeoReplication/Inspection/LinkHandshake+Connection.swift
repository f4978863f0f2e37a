import EventLoops
import LinkWire
import PulsarClient
import PulsarWire
import Statistics
import Transport

extension LinkHandshake {
  /// Call it on the connection's loop.
  init(of connection: PulsarConnection) {
    self.init(
      atMs: WallClock.nowMs(), address: "\(connection.address)",
      serverVersion: String(decoding: connection.server.serverVersion.utf8.prefix(100), as: UTF8.self),
      extensions: Self.names(of: connection.linkCapabilities), isVerified: connection.tlsPeer?.isVerified ?? false)
    tls = connection.tlsPeer.map { "\($0.protocolVersion) \($0.cipherSuite)" }
    remoteCertificate = connection.peerCertificate
  }

  static func names(of capabilities: LinkCapabilities) -> [String] {
    let streams: [(LinkCapabilities, String)] = [
      (.runs, "runs"), (.compression, "compression"), (.canary, "canary"), (.compactedViews, "compactedViews"),
      (.transactions, "transactions"), (.finalWatermarks, "finalWatermarks"), (.routedLookups, "routedLookups"),
      (.epochStarts, "epochStarts"),
      (.resumedTransactions, "resumedTransactions"),
      (.sharedMessageIDs, "sharedMessageIds"),
    ]
    return streams.filter { capabilities.contains($0.0) }.map(\.1)
      + LinkMessageKind.allCases.filter(capabilities.supports).map { "\($0)" }
  }
}

import Bookie
import Catalog
import EventLoops
import Ledgers
import MetadataStore
import Ownership
import Telemetry
import TestSupport
import Testing
import Topics

@testable import Broker

/// Two brokers of one region in this process. Their requests to each other are encoded, but pass no socket.
final class TwoBrokers: BrokerPeers {
  private let brokers = NIOLockedValueBox<[Broker]>([])

  func send(_ request: BrokerRequest, to session: BrokerSession) async throws -> [UInt8] {
    guard let broker = brokers.withLockedValue({ $0 }).first(where: { $0.ownership?.name == session.broker }) else {
      throw BrokerError.notReady("\(session.broker) does not answer")
    }
    return try await broker.responder.answer(
      PolicyJSON.decode(BrokerRequest.self, from: PolicyJSON.encode(request), what: "request"))
  }

  static func with(_ body: ([Broker]) async throws -> Void) async throws {
    try await TemporaryDirectory.with { directory in
      let logger = Logger(label: "region", factory: { _ in SwiftLogNoOpLogHandler() })
      let group = MultiThreadedEventLoopGroup(numberOfThreads: 2)
      let store = try await RocksDBStore.open(path: directory.file("metadata"), logger: logger)
      var bookies: [Bookie] = []
      for index in 1...3 {
        bookies.append(
          try await Bookie.startInTest(
            configuration: BookieConfiguration(bookieID: "b\(index)", directory: directory.file("b\(index)")),
            metadata: store, group: group, logger: logger))
      }
      let (ledgers, peers) = (LedgerClient(metadata: store, group: group, logger: logger), TwoBrokers())
      var failure: (any Error)?
      do {
        for name in ["one:80", "two:80"] {
          let policies = try await PolicyStore.open(metadata: store, localCluster: "eu", logger: logger)
          try await policies.bootstrap(cluster: ClusterData())
          var (configuration, balance) = (BrokerConfiguration(clusterName: "eu"), BalanceConfiguration())
          (configuration.brokerServicePort, configuration.transactionCoordinatorEnabled) = (0, true)
          balance.isEnabled = false
          let ownership = BundleOwnership(
            name: name, sessionTimeout: .seconds(120), settings: balance, policies: policies, on: group.next(),
            logger: logger)
          let broker = Broker(
            configuration: configuration, metadata: store, ledgers: ledgers, policies: policies, group: group,
            ownership: ownership, peers: peers, logger: logger)
          peers.brokers.withLockedValue { $0.append(broker) }
          try await broker.start()
          try await ownership.join(broker.handover, at: broker.ports.listeners) { LoadReport() }
        }
        let brokers = peers.brokers.withLockedValue { $0 }
        await eventually { brokers.allSatisfy { $0.ownership?.others.count == 1 } }
        try await body(brokers)
      } catch {
        failure = error
      }
      for broker in peers.brokers.withLockedValue({ exchange(&$0, with: []) }) {
        try await broker.shutdown()
        await broker.ownership?.leave()
        broker.policies.close()
      }
      try await ledgers.shutdown()
      for bookie in bookies { try await bookie.shutdown() }
      try await store.close()
      try await group.shutdownGracefully()
      if let failure { throw failure }
    }
  }
}

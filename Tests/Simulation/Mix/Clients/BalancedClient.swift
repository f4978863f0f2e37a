import Catalog
import EventLoops
import PulsarClient
import PulsarWire
import Transport

/// A producer behind a load balancer, which is often wrong and never closes a connection. A region that has stored the
/// shared address must not send it elsewhere. It publishes nothing. Confined to its client's loop.
final class BalancedClient: ConnectionProducer, MigrationFollower, @unchecked Sendable {
  private static let topic: String = "\(Witness.topic)-balanced"

  private let sites: Deployment
  private let judge: Judge
  private let client: LibraryClient
  private var isRunning: Bool = true
  private var isAttached: Bool = false
  private var host: BrokerHost?
  /// Whether that broker has had the address during the whole connection.
  private var isRecognized: Bool = false

  init(_ sites: Deployment, _ judge: Judge, _ client: LibraryClient) {
    (self.sites, self.judge, self.client) = (sites, judge, client)
  }

  func start() {
    watch()
    client.machine.run { [self] in
      while isRunning {
        do { try await visit() } catch { sites.stage.note("the client of the shared address tries again: \(error)") }
        await pauseUnlessCancelled(for: .milliseconds(500))
      }
    }
  }

  func stop() { isRunning = false }

  func migrated(to region: ServiceAddress) { report("TOPIC_MIGRATED to \(region)") }
  func closedByBroker(_ command: ProtoCommandCloseProducer) { isAttached = false }
  func connectionClosed(_ error: PulsarClientError) { isAttached = false }
  func received(receipt: SendReceiptCommand) {}
  func received(error: ProtoCommandSendError) {}

  private var hasAddress: Bool {
    host?.core?.broker.policies.cachedPolicies(for: Mix.namespace)?.sharedAddress == Mix.sharedAddress
  }

  private func watch() {
    guard isRunning else { return }
    isRecognized = isRecognized && hasAddress
    client.execute(after: .milliseconds(20), watch)
  }

  private func report(_ what: String) {
    guard isRunning, isRecognized, hasAddress else { return }
    judge.report(.invariant, "\(host?.name ?? "") has sent a client of the shared address \(what)")
  }

  private func visit() async throws {
    let region: RegionLife = sites.stage.network.percent(70) ? sites.active : sites.standbys[0]
    host = region.brokers[0]
    isRecognized = hasAddress
    guard isRecognized, let machine = host?.machine else { return }
    let connection: PulsarConnection = try await connect(to: machine)
    defer { connection.close() }
    var lookup = ProtoCommandLookupTopic()
    (lookup.topic, lookup.requestID) = (Self.topic, connection.makeID())
    let answer: ProtoCommandLookupTopicResponse = try await connection.ask(.init(lookup), lookup.requestID)
      .lookupTopicResponse
    guard answer.response != .failed else { return }
    guard answer.response == .connect, answer.proxyThroughServiceURL else {
      return report("a lookup response with \(answer.brokerServiceURLTls)")
    }
    var request = ProtoCommandProducer()
    let id: UInt64 = connection.makeID()
    (request.topic, request.producerID, request.requestID) = (Self.topic, id, id)
    connection.register(self as any ConnectionProducer, id: id)
    isAttached = true
    _ = try await connection.ask(.init(request), id)
    sites.stage.tally.note("producers at the shared address")
    try await sites.wait(.seconds(10)) { !isAttached || !isRunning }
  }

  /// The load balancer passes TLS through, so its name simply leads to the broker.
  private func connect(to machine: Machine) async throws -> PulsarConnection {
    machine.internet.hosts[Mix.sharedAddress.host] = machine
    var options = ConnectionOptions()
    (options.clientVersion, options.connectionTimeout) = (LibraryClient.Library.cPlusPlus.rawValue, .seconds(1))
    options.keepAliveInterval = .seconds(2)
    options.authentication = client.token.map { ("token", Array($0.utf8)) }
    // The brokers' TLS port requires a certificate, and this one is no region's.
    options.tls = try TLSContext(Certificates.of(Intruder.name), role: .client)
    return try await PulsarConnection.connect(
      to: ServiceAddress(host: Mix.sharedAddress.host, port: Mix.sharedAddress.port, isTLS: true), options: options,
      on: client.machine.process.next(), logger: sites.stage.logger(client.machine.name)
    ).get()
  }
}

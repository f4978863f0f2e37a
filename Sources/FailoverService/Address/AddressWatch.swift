import Broker
import Catalog
import Election
import EventLoops
import Failover
import MeshHealth
import Telemetry

/// Probes the region's public address, and moves its namespaces away if clients cannot reach it. Every broker probes, so the
/// next elector knows that the address has worked.
struct AddressWatch {
  /// As long as an outage, so damping does not delay the move.
  private static let deadMs: Int64 = 30_000
  private static let retryInterval: TimeAmount = .seconds(30)

  private let broker: Broker
  private let departure: Departure
  private let loop: any EventLoop
  private var probes: (all: [AddressProbe], until: NIODeadline) = ([], .distantPast)
  private var history: AddressHistory = AddressHistory()
  private var nextMove: NIODeadline = .distantPast

  init(_ broker: Broker, _ reports: (any MeshReporting)?, on loop: any EventLoop) {
    (self.broker, self.loop) = (broker, loop)
    departure = Departure(reason: .deadAddress, broker: broker, reports: reports)
  }

  mutating func tick() async {
    guard let address = broker.configuration.publicAddress, !broker.clientGate.isClosed else { return }
    // Certificates are renewed.
    if probes.until < .now(), let all = try? AddressProbe.all(of: address, server: broker.configuration.tls) {
      probes = (all, .now() + .seconds(600))
    }
    let begun: NIODeadline = .now()
    let problems: [String?] = await probes.all.concurrentMap { [loop] in await $0.problem(on: loop) }
    for (probe, problem) in zip(probes.all, problems) { history.note(probe.name, problem: problem, at: begun) }
    let status: AddressStatus = history.status(at: .now())
    broker.elector.note { $0.publicAddress = status }
    guard status.deadForMs ?? 0 >= Self.deadMs, nextMove <= .now(), broker.elector.view != nil else { return }
    await leave()
  }

  private mutating func leave() async {
    let namespaces: [NamespaceName] = departure.namespaces
    // A flood can keep the probe out while clients are served.
    guard !namespaces.isEmpty,
      (try? await BrokerPresence.all(around: broker).contains(where: \.hasPublicClients)) == false
    else { return }
    _ = await namespaces.concurrentMap(atOnce: 64) { [departure] in await departure.move($0) }
    nextMove = .now() + Self.retryInterval
  }
}

import Broker
import Catalog
import EventLoops
import Inputs
import Ownership

/// Probes the hosts that lookups choose from. Go and Rust fail a subscription if its lookup names a proxy that is down.
struct HostWatch: Sendable {
  private static let interval: Duration = .seconds(1)
  /// Certificates are renewed.
  private static let probeLifetime: TimeAmount = .seconds(600)

  private let broker: Broker
  private let loop: any EventLoop

  init(_ broker: Broker, on loop: any EventLoop) { (self.broker, self.loop) = (broker, loop) }

  /// Until the task is cancelled.
  func run() async {
    var (probes, seen, until): ([AddressProbe], Int?, NIODeadline) = ([], nil, .distantPast)
    while !Task.isCancelled {
      let count: Int = broker.namespaceChanges.count
      if count != seen || until < .now() {
        (probes, seen, until) = (currentProbes(), count, .now() + Self.probeLifetime)
        broker.liveHosts.forgetAll(but: Set(probes.map(\.endpoint)))
      }
      _ = await probes.concurrentMap(atOnce: 64) { [broker, loop] probe -> Bool in
        let answers: Bool = await probe.problem(on: loop) == nil
        broker.liveHosts.note(probe.endpoint, answers: answers)
        return answers
      }
      await pauseUnlessCancelled(for: Self.interval)
      if probes.isEmpty { await broker.namespaceChanges.wait(since: count, until: until) }
    }
  }

  private func currentProbes() -> [AddressProbe] {
    var known: Set<HostPort> = []
    return broker.lookupAddresses.flatMap { (try? AddressProbe.all(of: $0, server: broker.configuration.tls)) ?? [] }
      .filter { known.insert($0.endpoint).inserted }.sorted { $0.name < $1.name }
  }
}

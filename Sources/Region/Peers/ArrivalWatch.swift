import Admin
import Broker
import Catalog
import EventLoops

/// Follows the arrival of clients after a failover, by the counts in each status of the region. Thread-safe.
final class ArrivalWatch: Sendable {
  private let arrivals: ClientArrivals
  /// The last count in each namespace that awaits clients.
  private let counts: NIOLockedValueBox<[(namespace: NamespaceName, connected: ClientCount)]> = NIOLockedValueBox([])

  init(of broker: Broker) { arrivals = ClientArrivals(of: broker) }

  var isWaiting: Bool { !arrivals.awaited.isEmpty }

  var samples: [MetricSample] {
    missing.flatMap { arrival in
      [("producer", arrival.missing.producers), ("consumer", arrival.missing.consumers)].map { kind, count in
        MetricSample(
          "meridian_failover_missing_clients", Double(count),
          labels: [.init("cluster", arrival.region), .init("namespace", "\(arrival.namespace)"), .init("kind", kind)])
      }
    }
  }

  /// Returns the arrivals that are not complete; nil if there are none.
  func observe(_ surveys: [TopicSurvey.Result]) -> [ClientArrival]? {
    let awaited: [NamespaceName] = arrivals.awaited
    counts.withLockedValue { $0 = awaited.map { ($0, surveys.clients(of: "\($0)")) } }
    let missing: [ClientArrival] = missing
    return missing.isEmpty ? nil : missing
  }

  /// Separate from ``observe(_:)``, so that no status waits for the metadata store.
  func save() async {
    for (namespace, connected) in counts.withLockedValue({ $0 }) { await arrivals.confirm(connected, in: namespace) }
  }

  private var missing: [ClientArrival] {
    counts.withLockedValue { $0 }.compactMap { arrivals.arrival(in: $0.namespace, connected: $0.connected) }
      .filter { $0.missing != .zero }
  }
}

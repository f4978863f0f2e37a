import Admin
import GeoReplication
import Statistics

/// One broker's part of each link. A lag that is not known is NaN, so that a sum over brokers is not known either.
enum LinkMetrics {
  static func samples(canaries: [String: CanaryStatus], cluster: String) -> [MetricSample] {
    canaries.sorted { $0.key < $1.key }.flatMap { remote, canary -> [MetricSample] in
      let figures: KeyValuePairs<String, Double?> = [
        "failing": canary.isFailing ? 1 : 0, "latency_seconds": canary.latencyMs.map { $0 / 1000 },
        "age_seconds": canary.ageSeconds,
      ]
      return figures.compactMap { name, value in
        guard let value else { return nil }
        return MetricSample(
          "meridian_link_canary_\(name)", value, labels: [.init("cluster", cluster), .init("remote_cluster", remote)])
      }
    }
  }

  static func samples(_ links: [LinkLag], cluster: String) -> [MetricSample] {
    links.flatMap { link in
      let lastGapMs: Int64 = link.gapRecords?.first?.gap.recordedAtMs ?? 0
      let figures: KeyValuePairs<String, Double?> = [
        "up": link.connected ? 1 : 0, "behind_seconds": link.behindSeconds,
        "behind_messages": link.behindMessages.map { Double($0) },
        "behind_bytes": link.behindBytes.map { Double($0) }, "in_bytes_per_second": link.inBytesPerSecond,
        "out_bytes_per_second": link.outBytesPerSecond, "round_trip_seconds": link.rttMs.map { $0 / 1000 },
        "clock_skew_seconds": link.clockSkewMs.map { $0 / 1000 }, "in_flight_bytes": Double(link.inFlightBytes),
        "topics": Double(link.topics), "blocked_topics": Double(link.blockedTopics), "gaps": Double(link.gaps),
        "relays": Double(link.via?.count ?? 0), "last_gap_timestamp_seconds": Double(lastGapMs / 1000),
        "pauses": Double(link.pauses?.count ?? 0), "paused_topics": Double(link.pausedTopics ?? 0),
        "canary_skipped": link.canary?.isSkipped == true ? 1 : 0,
      ]
      // A link that is absent by design is neither up nor down.
      let isAbsent: [String: Bool] = ["up": link.isIndirect == true, "canary_skipped": link.canary == nil]
      return figures.filter { isAbsent[$0.key] != true }.map {
        MetricSample(
          "meridian_link_\($0)", $1 ?? .nan, labels: [.init("cluster", cluster), .init("remote_cluster", link.to)])
      }
    }
  }
}

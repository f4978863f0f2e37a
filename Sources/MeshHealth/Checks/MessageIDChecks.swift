import Catalog
import Statistics

/// A namespace that has few failover epochs left.
package struct EpochShortage: Encodable, Sendable, Equatable {
  /// The alert `FailoverEpochsLow` has the same threshold.
  private static let threshold: Int = 200

  let namespace: String
  let epochsLeft: Int

  /// Nil if enough are left.
  package init?(namespace: String, epochsLeft: Int) {
    guard epochsLeft <= Self.threshold else { return nil }
    (self.namespace, self.epochsLeft) = (namespace, max(0, epochsLeft))
  }

  /// One for each namespace, the most urgent first.
  static func all(in statuses: [RegionStatus]) -> [EpochShortage] {
    var seen: Set<String> = []
    return statuses.flatMap(\.namespaces)
      .compactMap { EpochShortage(namespace: $0.namespace, epochsLeft: $0.epochsLeft ?? .max) }
      .sorted { ($0.epochsLeft, $0.namespace) < ($1.epochsLeft, $1.namespace) }
      .filter { seen.insert($0.namespace).inserted }
  }

  package var text: String {
    epochsLeft == 0
      ? "\(namespace) has no failover epochs left, and cannot fail over"
      : "\(namespace) has \(Humanize.counted(epochsLeft, "failover epoch")) left"
  }

  package var remedy: String {
    "Stop its consumers, run `meridian failover reset-epochs \(namespace)`, and start them again."
  }
}

/// Checks that the message IDs which clients see can keep rising, and that shared ones survive a failover.
struct MessageIDChecks {
  /// Until then, the consumer may just be slow.
  private static let stalledSeconds: Int64 = 30

  let lag: MeshLag
  let statuses: [RegionStatus]

  var findings: [Finding] {
    let epochs: [Finding] = lag.epochShortages.map {
      Finding(
        .epochs, $0.epochsLeft == 0 ? .critical : .warning, of: .init(namespace: $0.namespace), $0.text,
        remedy: $0.remedy, headline: $0.text)
    }
    return epochs + lag.renumberings.map(\.finding)
      + statuses.flatMap { status in (status.stalledConsumers ?? []).map { finding($0, in: status.region) } }
  }

  private func finding(_ stalled: StalledConsumer, in region: String) -> Finding {
    if let atMs: Int64 = stalled.droppedChunksAtMs {
      // A minute earlier, because the time is by the producer's clock.
      let time: String = ISO8601.string(ms: max(60_000, atMs) - 60_000) ?? "TIME"
      return Finding(
        .stalledConsumer, .warning,
        of: .init(region: region, namespace: (try? TopicName(stalled.topic))?.namespace.description),
        "subscription \(stalled.subscription) on \(stalled.topic) may have dropped a chunked message: "
          + "it acknowledged the first chunk before it received the last one",
        remedy:
          "Run `meridian topics reset-cursor \(ShellWord.quoted(stalled.topic)) "
          + "-s \(ShellWord.quoted(stalled.subscription)) --time \(time) --context \(region)`, which also repeats later "
          + "messages. If the message is no longer retained, send it again. A reset to any position ends this warning.")
    }
    if let reason: String = stalled.readFailure {
      return Finding(
        .stalledConsumer, .warning,
        of: .init(region: region, namespace: (try? TopicName(stalled.topic))?.namespace.description),
        "subscription \(stalled.subscription) has been unable to read \(stalled.topic) for "
          + "\(Humanize.seconds(Double(stalled.seconds))): \(reason)",
        remedy:
          "Start any bookie or object store that is down. After a metadata restore, or if the ledger is lost, run "
          + "`meridian ledgers adopt \(ShellWord.quoted(stalled.topic)) --context \(region)`.")
    }
    return Finding(
      .stalledConsumer, stalled.seconds < Self.stalledSeconds ? .notice : .warning,
      of: .init(region: region, namespace: (try? TopicName(stalled.topic))?.namespace.description),
      "consumer \(stalled.consumer) at \(stalled.address), of subscription \(stalled.subscription) on \(stalled.topic), "
        + "has acknowledged nothing since its first message \(Humanize.seconds(Double(stalled.seconds))) ago",
      remedy:
        "If it acknowledges cumulatively and has changed regions, it is discarding messages with lower ids: restart it. "
        + "To prevent this, replicate the subscription or give the namespace an active region.")
  }
}

import Catalog
import EventLoops
import PulsarClient

/// Stores a partition's last ID, as Spark does, and later reads until it sees exactly that ID. Confined to its client's loop.
final class StoredEnd: @unchecked Sendable {
  private let topic: TopicName
  private let judge: Judge
  private let sites: Deployment
  private var stored: (id: MessageID, series: Int64, epoch: Int)?

  init(of topic: TopicName, _ judge: Judge, _ sites: Deployment) {
    (self.topic, self.judge, self.sites) = (topic, judge, sites)
  }

  /// Asks for the last ID. Returns the one that was stored before, if it is still promised.
  func renew(on link: Attachment) async throws -> MessageID? {
    guard let series = promisedSeries(in: link.region) else { return nil }
    // A takeover in between may have lost messages.
    let isKept: Bool = stored.map { $0.series == series && sites.lossyEpoch <= $0.epoch } ?? false
    let (before, epoch): (MessageID?, Int) = (isKept ? stored?.id : nil, sites.home.epoch)
    let last: MessageID = MessageID(try await link.lastMessageID()).entry
    // Everything may have been trimmed.
    guard last.data.entryID >= 0, promisedSeries(in: link.region) == series, epoch == sites.home.epoch else {
      return nil
    }
    if let before, last < before {
      judge.report(.storedID, "the last ID of \(topic.localName) has fallen from \(before) to \(last)")
    }
    stored = (last, series, epoch)
    sites.stage.tally.note("last IDs stored")
    return before
  }

  /// - Parameter ids: what a reader has got from the start of the log.
  func check(_ end: MessageID, among ids: [MessageID]) {
    guard judge.damage.isEmpty, let first = ids.first, let last = ids.last, first <= end, !ids.contains(end),
      last > end || sites.isCalm(for: .seconds(10))
    else { return }
    judge.report(.storedID, "a reader of \(topic.localName) never sees the stored last ID \(end)")
  }

  private func promisedSeries(in region: RegionLife) -> Int64? {
    guard sites.mix.has(.quorum), topic.namespace == Mix.namespace, judge.damage.isEmpty, region === sites.active,
      let series = sites.home.series, !series.hasLocalHistory
    else { return nil }
    return series.id
  }
}

import TopicLog

extension SubscriptionReplica {
  /// A claim by origin positions, as other regions apply it at the commit.
  package func progress(for claim: AcknowledgementClaim) async throws -> SubscriptionReport.Progress {
    let revision: UInt64 = revision
    try await prepare()
    var named: MessageSet = MessageSet()
    for span in claim.entries.spans {
      for run in try await runs(in: span) {
        named.insert(run.origin, after: run.originFirst.preceding, through: run.originLast)
      }
    }
    for (position, part) in claim.batches.sorted(by: { $0.key < $1.key }) {
      for run in try await runs(in: PositionSpan(after: position.preceding, last: position)) {
        named.insert(run.origin, batch: run.originFirst, remaining: part.complement.words)
      }
    }
    let subscription: Subscription = try require(revision)
    return SubscriptionReport.Progress(
      generation: generation, start: record.start ?? [:], acknowledged: named,
      isFlagged: subscription.isFlaggedReplicated,
      properties: subscription.properties.isEmpty ? [] : SubscriptionProperties.encode(subscription.properties))
  }

  private func runs(in span: PositionSpan) async throws -> [OriginRun] {
    var (runs, done): ([OriginRun], Position) = ([], span.after)
    while done < span.last, let block: OriginBlock = try await index.block(after: done) {
      runs += block.runs.compactMap { $0.clipped(after: done, through: span.last) }
      done = block.last
    }
    return runs
  }
}

import Access
import Bytes
import PulsarWire

extension Topic {
  /// Takes the entries of another Meridian region's stream. Only the first new entry of a frame is judged against the
  /// watermark: by the frame's format, each later one continues the chain of the entry before it.
  func publish(_ run: PublishRun, of origin: OriginKey, from producer: TopicProducer, nowMs: Int64) {
    if !inbound.turns.isEmpty { takeTurn(producer, of: origin) }
    var entries: EntryRun = EntryRun(bodies: run.bytes, entries: run.count, headBytes: run.count * 96)
    var accepted: [PendingPublish] = []
    accepted.reserveCapacity(run.count)
    let deduplicates: Bool = policies.isDeduplicationEnabled
    var mark: PublishJudge.Mark = PublishJudge.Mark()
    var header: BrokerEntryMetadataView = BrokerEntryMetadataView(brokerTimestampMs: nowMs)
    var index: Int = 0
    while index < run.count {
      let send: PublishRun.Send = run.sends[index]
      var pending: PendingPublish = PendingPublish(send)
      pending.indexInRun = Int32(truncatingIfNeeded: index)
      index += 1
      guard !producer.isClosed else {
        producer.answer(.silent, bytes: pending.bytes)
        continue
      }
      if let refusal = refusal(of: send, in: run, isOfClient: false) {
        refuse(producer, send, of: run, refusal)
        continue
      }
      switch progress.judge.decide(
        send, of: run, from: producer.kind, named: producer.name, deduplicates: deduplicates, &pending, &mark)
      {
      case .store:
        header.origin = mark.origin
        stamp(&pending, &header, isLocal: false)
        entries.append(body: send.body, checksum: send.checksum) { header.encode(into: &$0) }
        accepted.append(pending)
        let followers: Range<Int> = run.followers(from: index, EntryRules(sharedPolicies))
        if !followers.isEmpty, let stamp = mark.origin {
          progress.judge.push(followers: followers, of: run, from: origin, deduplicates: deduplicates)
          add(followers, of: run, RunHeaderTemplate(after: header, origin: stamp), to: &entries, &accepted)
          index = followers.upperBound
        }
        producer.appendStarted(count: 1 + followers.count)
        lifecycle.appendStarted(count: 1 + followers.count)
      case .refuse(let error): refuse(producer, send, of: run, error)
      case .answer(let outcome): producer.answer(outcome, bytes: pending.bytes)
      case .repeated: preconditionFailure("only entries of Pulsar clusters get this verdict")
      }
    }
    if !accepted.isEmpty { append(entries, accepted, [mark], of: producer, in: run, nowMs: nowMs) }
  }

  private func add(
    _ followers: Range<Int>, of run: PublishRun, _ template: RunHeaderTemplate, to entries: inout EntryRun,
    _ accepted: inout [PendingPublish]
  ) {
    for index in followers {
      let step: OriginStep = run.step(at: index)
      var pending: PendingPublish = PendingPublish(run.sends[index])
      pending.indexInRun = Int32(truncatingIfNeeded: index)
      pending.counters = progress.push(messages: pending.messages, bytes: pending.bytes, isLocal: false)
      entries.append(body: run.sends[index].body, checksum: run.sends[index].checksum) {
        template.encode(
          index: Int64(bitPattern: pending.counters.nextIndex) - 1, entryID: step.position.entryID,
          previousEntryID: step.previous.entryID, storedAtMs: step.storedAtMs, into: &$0)
      }
      accepted.append(pending)
    }
  }
}

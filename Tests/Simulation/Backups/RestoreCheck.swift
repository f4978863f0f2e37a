import Catalog

/// Compares each restored topic with what the backing region showed at that time (R22).
struct RestoreCheck {
  /// How much older than the messages a restore's subscriptions are at least.
  static let subscriptionLeadMs: Int64 = 5000

  let restored: Restored
  let watch: BackupWatch
  let witness: Witness?
  /// By the brokers' clocks.
  let atMs: Int64

  /// The true times that `atMs` can mean.
  var times: ClosedRange<Int64> { atMs - watch.chronicle.skewMs - 1...atMs + watch.chronicle.skewMs + 1 }
  private var tally: Tally { watch.region.stage.tally }

  /// The first thing that is wrong.
  var fault: String? {
    for copy in restored.logs {
      if let text = surplus(in: copy) ?? wrongSchema(in: copy) { return "\(text) on \(copy.name.localName)" }
    }
    for log in watch.chronicle.logs where spans(log.seenMs) {
      guard let copy = restored.log(of: log.name) else { return "lacks \(log.name)" }
      if let text = difference(of: copy, from: log) ?? wrongValue(in: copy, of: log) {
        return "\(text) on \(log.name.localName)"
      }
    }
    return nil
  }

  private func spans(_ seen: ClosedRange<Int64>) -> Bool {
    seen.contains(times.lowerBound) && seen.contains(times.upperBound)
  }

  /// A message that was saved well before the time is restored, even if a fast clock has stamped it.
  private func isLater(_ message: SeenMessage) -> Bool {
    message.content.stampMs > atMs + max(0, 2 * watch.chronicle.skewMs - Self.subscriptionLeadMs)
  }

  private func surplus(in copy: Chronicle.Log) -> String? {
    for message in copy.messages {
      if !message.content.regions.isEmpty { return "has \(message), which is for \(message.content.regions)" }
      // Transactions reach beyond the cut.
      if isLater(message), message.number ?? 0 < History.firstPosting {
        return "has the later \(message)"
      }
      guard let count = message.content.chunks else { continue }
      let chunks = Set(copy.messages.filter { $0.content.key == message.content.key }.map(\.content.chunk))
      if chunks.count != count { return "has \(chunks.count) of the \(count) chunks of \(message)" }
    }
    return nil
  }

  private func wrongSchema(in copy: Chronicle.Log) -> String? {
    for message in copy.messages {
      guard let number = message.number, number < History.firstPosting,
        let schema = witness?.events[number - History.firstOrder].schema
      else { continue }
      guard restored.schema(of: message, in: copy.name) == schema.text else {
        return "has the wrong schema for \(message)"
      }
      tally.note(backup: .schema)
    }
    return nil
  }

  /// The index of a late message's copy, if the restore has put it before a later epoch, with that one's stamp.
  private func moved(_ late: SeenMessage, to copies: [SeenMessage], from log: Chronicle.Log) -> Int? {
    if let index = copies.firstIndex(where: { $0.content == late.content }) {
      let hasSameStamp = log.messages.contains { $0.epoch > late.epoch && $0.content.stampMs == late.content.stampMs }
      return hasSameStamp ? index : nil
    }
    return copies.firstIndex { copy in
      guard copy.isCopy(of: late) else { return false }
      // Its producer may have sent it again in the later epoch.
      let isSame: (SeenMessage) -> Bool = { $0.content == copy.content }
      return copies.filter(isSame).count > log.messages.filter(isSame).count
    }
  }

  /// Apart from moved late messages, the copy must be a subsequence of the log that has all required messages.
  private func difference(of copy: Chronicle.Log, from log: Chronicle.Log) -> String? {
    var (copies, rest): ([SeenMessage], ArraySlice<SeenMessage>) = (copy.messages, [])
    for original in log.messages {
      if original.isLate, let index = moved(original, to: copies, from: log) {
        if let text = wrongAcknowledgement(of: copies.remove(at: index), original: original, in: log) { return text }
      } else {
        rest.append(original)
      }
    }
    for message in copies {
      guard let index = rest.firstIndex(where: { $0.content == message.content }) else {
        if log.messages.contains(where: { $0.content == message.content }) { return "repeats or misplaces \(message)" }
        if !log.hasUnread, !rest.allSatisfy({ $0.content.stampMs <= message.content.stampMs }), !mayWithdraw {
          return "has \(message), which the region never showed"
        }
        continue
      }
      if let lacking = rest[..<index].first(where: isRequired) { return "lacks \(lacking)" }
      if let text = wrongAcknowledgement(of: message, original: rest[index], in: log) { return text }
      rest = rest[(index + 1)...]
    }
    if let lacking = rest.first(where: isRequired) { return "lacks \(lacking)" }
    return log.subscriptions.first { spans($0.value) && copy.subscriptions[$0.key] == nil }
      .map { "lacks the subscription \($0.key)" }
  }

  private var mayWithdraw: Bool { witness?.story.election != nil }

  private func wasStored(_ message: SeenMessage) -> Bool {
    !message.mayBeWithdrawn && message.content.regions.isEmpty && message.seenAtMs <= times.lowerBound
  }

  /// Late messages can lose in a table, and chunks can be incomplete.
  private func isRequired(_ message: SeenMessage) -> Bool {
    wasStored(message) && message.heldAtMs >= times.upperBound && message.content.chunks == nil
      && !(message.isLate && witness?.story.has(.compaction) == true)
  }

  private func wrongAcknowledgement(of message: SeenMessage, original: SeenMessage, in log: Chronicle.Log) -> String? {
    let saved: Int64? = watch.promises.last { $0.atMs < times.lowerBound - Self.subscriptionLeadMs }?.window.upperBound
    for (name, truth) in original.acknowledgements where log.subscriptions[name].map(spans) == true {
      if message.isAcknowledged(by: name) {
        tally.note(backup: .acknowledgement)
        // The acknowledgements of a transaction count from its first marker on.
        if truth.absentAtMs > times.upperBound, name != Bank.subscription { return "lets \(name) skip \(original)" }
      } else if let saved, let since = truth.presentSinceMs, since < saved - watch.chronicle.skewMs,
        original.heldAtMs >= times.upperBound
      {
        return "lets \(name) repeat \(original), which it had acknowledged at \(Stage.show(since))"
      }
    }
    return nil
  }

  /// Restored messages have no epochs, so the last one of each key is its value.
  private func wrongValue(in copy: Chronicle.Log, of log: Chronicle.Log) -> String? {
    guard let story = witness?.story, story.has(.compaction), !story.has(.eventTime), !log.hasLostKeys, !log.hasUnread,
      log.completeAtMs > times.upperBound
    else { return nil }
    let table: [String?: SeenMessage] = Dictionary(copy.messages.map { ($0.content.key, $0) }) { $1 }
    for (key, writes) in Dictionary(grouping: log.messages, by: \.content.key) {
      let ranked: [SeenMessage] = writes.sorted { $0.epoch < $1.epoch }
      guard let winner = ranked.lastIndex(where: wasStored) else { continue }
      let isAllowed: Bool = ranked[winner...].contains { write in
        table[key].map { $0.isCopy(of: write) } ?? (write.isDeletion && !isLater(write))
      }
      guard isAllowed else { return "has \(table[key]?.description ?? "no value") instead of \(ranked[winner])" }
      tally.note(backup: .table)
    }
    return nil
  }
}

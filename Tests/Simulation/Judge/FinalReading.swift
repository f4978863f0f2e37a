import Catalog

/// Reads every topic as applications would, and compares the result with the promises.
struct FinalReading {
  let judge: Judge
  let workload: Workload
  let sites: Deployment
  let lacksQuorum: Bool

  func run() async throws {
    var shown: Set<Int> = []
    for topic in workload.topics {
      let promised: [Promise] = judge.messages.filter { $0.topic == topic }
      // The subscription comes last, because its acknowledgements let the region trim.
      let log: [Promise] = try await workload.reader(of: topic).readLog(expecting: expected(promised))
      shown.formUnion(log.map(\.number))
      check(log: log, promised)
      checkOrder(of: log)
      if sites.mix.has(.compaction) {
        check(table: try await workload.reader(of: topic).readLog(isCompacted: true, expecting: []), promised)
      }
      try await checkStoredID(of: topic, log: log)
    }
    checkCommits(shown)
    for topic in workload.topics { try await checkSubscription(of: topic) }
  }

  private func expected(_ messages: [Promise]) -> [Promise] {
    messages.filter { $0.isDue && $0.lossExcuse == nil && !judge.isBeyondRetention($0) }
  }

  private func lacks(_ kind: Breach.Kind, _ message: Promise) {
    judge.report(
      kind, "\(sites.active.name) does not deliver \(message), which \(judge.holders(of: message).map(\.name)) hold",
      about: [message])
  }

  private func check(log: [Promise], _ promised: [Promise]) {
    for message in promised {
      let count: Int = log.count { $0 === message }
      if count == 0, message.isDue, !judge.excusesAbsence(of: message) { lacks(.log, message) }
      guard count > 1, count > message.attempts.count || !judge.excuses(message, by: message.repeatExcuse) else {
        continue
      }
      judge.report(
        .duplicate, "\(message) is stored \(count) times after \(message.attempts.count) sends", about: [message])
    }
  }

  private func checkOrder(of log: [Promise]) {
    var seen: Set<Int> = []
    let plain: [Promise] = log.filter { $0.transaction == nil && $0.hasReceipt && seen.insert($0.number).inserted }
    for (index, message) in plain.enumerated() {
      guard let newer = plain[..<index].first(where: { $0.number > message.number && !mayFollow(message, $0) }) else {
        continue
      }
      judge.report(.order, "\(message) comes after \(newer)", about: [message, newer])
    }
  }

  /// No rule changes the order of the messages of one origin.
  private func mayFollow(_ message: Promise, _ newer: Promise) -> Bool {
    guard Set((message.attempts + newer.attempts).map(\.number)).count > 1 else { return false }
    let repeated: Excuse? = message.attempts.count > 1 ? message.repeatExcuse : nil
    return judge.excuses(
      message, by: message.orderExcuse ?? (newer.orderExcuse == .lateMessage ? .lateMessage : repeated))
  }

  private func check(table rows: [Promise], _ promised: [Promise]) {
    let table: [String: Promise] = Dictionary(rows.map { ($0.key, $0) }) { $1 }
    for message in promised where message.isDue && table[message.key]?.number ?? -1 < message.number {
      if let older = table[message.key], mayFollow(older, message) { continue }
      if !judge.excusesAbsence(of: message) { lacks(.table, message) }
    }
  }

  private func checkStoredID(of topic: TopicName, log: [Promise]) async throws {
    let reader: TopicReader = workload.reader(of: topic)
    guard reader.hasStoredID else { return }
    try await reader.resume(count: .max, expecting: expected(log).filter { !$0.isRead })
    for message in log where message.isDue && !message.isRead && !judge.excusesAbsence(of: message) {
      let isRestored: Bool = message.damage.contains { $0.action == .operation(.restoreDisks) }
      if isRestored, judge.hasWarnedOfReaders, judge.excuses(message, by: .restoredReader) { continue }
      lacks(.storedID, message)
    }
  }

  private func checkSubscription(of topic: TopicName) async throws {
    let backlog: [Promise] = judge.messages.filter { $0.topic == topic && $0.isDue && !$0.isConsumed }
    let reader: TopicReader = workload.reader(of: topic)
    // A new subscription waits for the same regions as a receipt (docs/concepts/replicated-subscriptions.md).
    if lacksQuorum, !reader.hasSubscribed, expected(backlog).isEmpty { return }
    try await reader.consume(count: .max, expecting: expected(backlog))
    for message in backlog where !message.isConsumed && !judge.excusesAbsence(of: message) {
      lacks(.subscription, message)
    }
  }

  private func checkCommits(_ shown: Set<Int>) {
    for message in judge.messages where !shown.contains(message.number) {
      guard let present = message.transaction?.messages.first(where: { shown.contains($0.number) }) else { continue }
      let excuse: Excuse? =
        message.topic.namespace != present.topic.namespace
        ? .severalNamespaces : message.lossExcuse ?? (judge.isBeyondRetention(message) ? .retention : nil)
      guard !judge.excuses(message, by: excuse) else { continue }
      judge.report(.tornCommit, "\(present) is shown without \(message) of the same transaction", about: [message])
    }
  }
}

import Catalog
import Compaction
import EventLoops
import Subscriptions
import TopicLog
import Topics

/// What the topics of a region have shown, and when. It reads them as consumers would, and shares no code with backups.
final class Chronicle: @unchecked Sendable {
  /// A topic from its creation to its deletion.
  final class Log {
    let name: TopicName
    fileprivate(set) var seenMs: ClosedRange<Int64>
    fileprivate(set) var messages: [SeenMessage] = []
    /// When each durable subscription was seen.
    fileprivate(set) var subscriptions: [String: ClosedRange<Int64>] = [:]
    /// The last time at which all visible entries had been read.
    fileprivate(set) var completeAtMs: Int64 = .min
    /// Whether entries were trimmed before they were read.
    fileprivate(set) var hasUnread: Bool = false
    /// Whether entries were trimmed that no compacted view stands in for.
    fileprivate(set) var hasLostKeys: Bool = false
    fileprivate var last: Position = .earliest

    fileprivate init(_ name: TopicName, nowMs: Int64) { (self.name, seenMs) = (name, nowMs...nowMs) }

    var wasReadToEnd: Bool { completeAtMs > .min }
  }

  /// One load of a topic.
  private final class Load {
    let topic: Topic
    var log: Log?
    var isBusy: Bool = false

    init(_ topic: Topic) { self.topic = topic }
  }

  let region: RegionLife
  let namespace: NamespaceName
  private(set) var logs: [Log] = []
  /// The largest error that a broker's clock has had.
  private(set) var skewMs: Int64 = 0
  private var loads: [String: Load] = [:]

  init(of namespace: NamespaceName, in region: RegionLife) { (self.namespace, self.region) = (namespace, region) }

  private var stage: Stage { region.stage }

  /// Observes the loaded topics.
  func look() {
    for broker in region.brokers {
      skewMs = max(skewMs, abs(broker.machine?.process.clockErrorMs ?? 0))
      for topic in broker.topics.filter({ $0.name.namespace == namespace })
        .sorted(by: { $0.name.localName < $1.name.localName })
      {
        let key: String = "\(broker.name) \(topic.name.localName)"
        let load: Load = loads[key].flatMap { $0.topic === topic ? $0 : nil } ?? Load(topic)
        loads[key] = load
        guard !load.isBusy else { continue }
        load.isBusy = true
        stage.after(.zero, on: topic.eventLoop) { [self] in
          load.isBusy = false
          if broker.hasSession, broker.topics.contains(where: { $0 === topic }) { read(load) }
        }
      }
    }
  }

  /// A recreated topic lacks the last entry of its predecessor.
  private func log(of topic: Topic) -> Log {
    if let known = logs.last(where: { $0.name == topic.name }), known.last > .earliest,
      known.last <= topic.log.trimmedThrough || topic.log.contains(known.last)
    {
      return known
    }
    logs.append(Log(topic.name, nowMs: stage.nowMs))
    return logs[logs.count - 1]
  }

  private func read(_ load: Load) {
    let (log, stored): (Log, TopicLog) = (load.log ?? log(of: load.topic), load.topic.log)
    load.log = log
    observe(load.topic, in: log)
    let from: Position = log.last == .earliest ? .earliest : log.last.successor
    guard stored.entryCount(from: from, through: stored.lastVisible) > 0 else { return log.completeAtMs = stage.nowMs }
    load.isBusy = true
    stored.readVisible(from: from, maxEntries: 1000, maxBytes: 1 << 20, readAhead: false) { [self] result in
      load.isBusy = false
      guard case .success(let entries) = result else { return }
      if stored.trimmedThrough > log.last { log.hasUnread = true }
      for entry in entries where entry.position > log.last {
        log.last = entry.position
        do { log.messages += try SeenMessage.all(in: entry, nowMs: stage.nowMs) } catch {
          stage.fail("\(entry.position) of \(log.name) is invalid in \(region.name): \(error)")
        }
      }
      if stored.entryCount(from: log.last.successor, through: stored.lastVisible) > 0, !entries.isEmpty { read(load) }
    }
  }

  private func observe(_ topic: Topic, in log: Log) {
    let (nowMs, trimmed): (Int64, Position) = (stage.nowMs, topic.log.trimmedThrough)
    log.seenMs = log.seenMs.lowerBound...nowMs
    if trimmed > log.last { log.hasUnread = true }
    if trimmed > .earliest, topic.history.viewThrough == nil { log.hasLostKeys = true }
    let cursors: [TopicCursor] = topic.log.cursors.values.filter { $0.isDurable && topic.subscriptions[$0.name] != nil }
    for cursor in cursors {
      log.subscriptions[cursor.name] = (log.subscriptions[cursor.name]?.lowerBound ?? nowMs)...nowMs
    }
    for message in log.messages where !message.isTrimmed {
      message.isTrimmed = message.position <= trimmed
      guard !message.isTrimmed else { continue }
      message.heldAtMs = nowMs
      if topic.log.withdrawn?.covers(message.position) == true { message.mayBeWithdrawn = true }
      for cursor in cursors { message.observe(cursor, nowMs: nowMs) }
    }
  }
}

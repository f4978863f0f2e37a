import Bytes
import Catalog
import EventLoops

/// Decides which policy entries one region still needs over one connection. A value without I/O.
///
/// A new connection starts with everything, because the region may have lost anything meanwhile. After that only changes
/// are sent. Namespaces take turns, and one that is refused delays no other.
struct PolicySyncOutbox {
  /// The entries of one message.
  struct Batch: Equatable {
    struct Subject: Equatable {
      /// Nil for the namespace itself.
      var topic: TopicName?
      var entries: [PolicyEntry]
    }

    var namespace: NamespaceName
    var subjects: [Subject]
    fileprivate var generation: Int
  }

  static let maximumBytes = 128 << 10
  /// Each subject may cost the receiver a metadata write.
  static let maximumSubjects = 50

  private struct Progress {
    let localEpoch: Int64
    /// Tells the answers to batches from before a restart apart.
    let generation: Int
    var acknowledged: [TopicName?: NameMap<PolicyEntry>] = [:]
    /// Subjects that may differ from what was acknowledged. The last one goes first, so a new change overtakes a resend.
    var changed: [TopicName?]
    /// Entries that were rejected. They count as acknowledged until it is time to try them again.
    var rejected: (keys: [(topic: TopicName?, key: String)], retryAt: NIODeadline)?
    /// The first message carries the epoch, so it is sent even without entries.
    var isAnnounced = false
    var refusals = 0
    var retryAt = NIODeadline.distantPast
    var lastTurn = 0
  }

  private var namespaces: [NamespaceName: Progress] = [:]
  private var remoteEpochs: [NamespaceName: Int64] = [:]
  private var counter = 0

  /// Whether any namespace is synced with the region.
  var isEmpty: Bool { namespaces.isEmpty }

  /// A namespace's record has changed.
  ///
  /// - Parameters:
  ///   - epoch: nil if the namespace is not synced with the region.
  ///   - topics: lists the topics that have policies, if everything must be sent.
  mutating func namespaceChanged(_ namespace: NamespaceName, epoch: Int64?, topics: () -> [TopicName]) {
    guard let epoch else {
      (namespaces[namespace], remoteEpochs[namespace]) = (nil, nil)
      return
    }
    guard namespaces[namespace]?.localEpoch != epoch else { return changed(namespace, topic: nil) }
    restart(namespace, epoch: epoch, topics: topics())
  }

  /// The policies of a topic, or of the namespace itself, may have changed.
  mutating func changed(_ namespace: NamespaceName, topic: TopicName?) {
    guard let progress = namespaces[namespace] else { return }
    // While the region refuses the namespace nothing is taken off the list, so it must not grow with each change.
    if progress.refusals == 0 || !progress.changed.contains(topic) { namespaces[namespace]?.changed.append(topic) }
  }

  /// The region has sent its epoch. A new one means that it has enabled sync, or may have lost entries.
  mutating func heard(epoch: Int64, of namespace: NamespaceName, topics: () -> [TopicName]) {
    guard remoteEpochs.updateValue(epoch, forKey: namespace) != epoch, let progress = namespaces[namespace] else {
      return
    }
    restart(namespace, epoch: progress.localEpoch, topics: topics())
  }

  /// The next message, if there is one. Its outcome must be reported before the next call.
  mutating func next(now: NIODeadline, entries: (NamespaceName, TopicName?) -> [PolicyEntry]) -> Batch? {
    let due = namespaces.filter { _, progress in
      progress.retryAt <= now
        && (!progress.changed.isEmpty || !progress.isAnnounced || progress.rejected.map { $0.retryAt <= now } == true)
    }
    for name in due.keys.sorted(by: { (due[$0]?.lastTurn ?? 0, $0) < (due[$1]?.lastTurn ?? 0, $1) }) {
      guard var progress = namespaces.removeValue(forKey: name) else { continue }
      defer { namespaces[name] = progress }
      if let rejected = progress.rejected, rejected.retryAt <= now {
        for (topic, key) in rejected.keys { progress.acknowledged[topic]?[key] = nil }
        (progress.changed, progress.rejected) = (rejected.keys.map(\.topic) + progress.changed, nil)
      }
      let subjects = Self.takeSubjects(&progress) { entries(name, $0) }
      guard !subjects.isEmpty || !progress.isAnnounced else { continue }
      counter += 1
      progress.lastTurn = counter
      return Batch(namespace: name, subjects: subjects, generation: progress.generation)
    }
    return nil
  }

  /// The region has merged the batch, except for the entries for which `isRejected` is true.
  mutating func acknowledged(_ batch: Batch, now: NIODeadline, isRejected: (TopicName?, String) -> Bool) {
    guard namespaces[batch.namespace]?.generation == batch.generation,
      var progress = namespaces.removeValue(forKey: batch.namespace)
    else { return }
    (progress.isAnnounced, progress.refusals) = (true, 0)
    for subject in batch.subjects {
      for entry in subject.entries {
        progress.acknowledged[subject.topic, default: [:]][entry.key] = entry
        guard isRejected(subject.topic, entry.key) else { continue }
        if progress.rejected == nil { progress.rejected = ([], now + .seconds(30)) }
        progress.rejected?.keys.append((subject.topic, entry.key))
      }
    }
    namespaces[batch.namespace] = progress
  }

  /// The region has refused the batch, or has not answered.
  mutating func refused(_ batch: Batch, now: NIODeadline) {
    guard namespaces[batch.namespace]?.generation == batch.generation,
      var progress = namespaces.removeValue(forKey: batch.namespace)
    else { return }
    progress.changed += batch.subjects.reversed().map(\.topic).filter { !progress.changed.contains($0) }
    progress.refusals += 1
    // A short outage of its metadata store must not delay changes. A region that has sync off announces when that ends.
    progress.retryAt = now + (progress.refusals < 30 ? .milliseconds(500) : .seconds(10))
    namespaces[batch.namespace] = progress
  }

  private mutating func restart(_ namespace: NamespaceName, epoch: Int64, topics: [TopicName]) {
    counter += 1
    namespaces[namespace] = Progress(localEpoch: epoch, generation: counter, changed: topics.reversed() + [nil])
  }

  private static func takeSubjects(
    _ progress: inout Progress, entries: (TopicName?) -> [PolicyEntry]
  ) -> [Batch.Subject] {
    var (subjects, bytes) = ([Batch.Subject](), 0)
    while bytes < maximumBytes, subjects.count < maximumSubjects, let topic = progress.changed.popLast() {
      guard !subjects.contains(where: { $0.topic == topic }) else { continue }
      var news: [PolicyEntry] = []
      for entry in entries(topic) where progress.acknowledged[topic]?[entry.key] != entry {
        guard bytes < maximumBytes else {
          progress.changed.append(topic)
          break
        }
        bytes += entry.key.utf8.count + (entry.value?.utf8.count ?? 0) + 32 * (1 + entry.removedActions.count)
        news.append(entry)
      }
      if !news.isEmpty { subjects.append(Batch.Subject(topic: topic, entries: news)) }
    }
    return subjects
  }
}

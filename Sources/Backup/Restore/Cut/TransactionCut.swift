import Access
import Bytes
import LogModel
import PulsarWire
import Subscriptions
import Transactions

struct SavedIntent: Sendable {
  let topic: SavedTopicID
  let position: Position
  let storedAtMs: Int64
  let isLocal: Bool
  let subscription: Name
  let body: IntentBody

  fileprivate init(_ header: EntryHeader, at position: Position, of topic: SavedTopicID) throws {
    guard
      case .intent(let intent)? = TransactionRecord(
        decoding: header.payload, markerType: TransactionMarkerType.intent.rawValue),
      let body = try? IntentBody(decoding: intent.body)
    else {
      throw BackupError(.unsupported, "failed to read a transaction's acknowledgements at \(position) of \(topic.name)")
    }
    (self.topic, self.position, subscription, self.body) = (topic, position, intent.subscription, body)
    storedAtMs = header.brokerEntryMetadata?.brokerTimestampMs ?? 0
    isLocal = header.brokerEntryMetadata?.origin == nil
  }
}

/// Decides which transactions are restored: those with a commit marker within the cut, and those whose messages they have
/// acknowledged.
///
/// A backup has only committed messages, so a transaction that lies wholly within the cut needs neither a decision nor
/// memory. The entries after the cut are therefore added first, to learn which transactions do.
///
/// After a failover, a region can apply the commit of its own transaction long before the new active region's markers arrive,
/// and its cursors then have the acknowledgements. Such a transaction is restored if its messages are within the cut.
struct TransactionCut: Sendable {
  private struct Message {
    let topic: SavedTopicID
    let position: Position
    let origin: AcknowledgedMessages.Origin
  }

  private struct Candidate {
    var isRestored: Bool = false
    var messages: [Message] = []
    var intents: [SavedIntent] = []
  }

  private struct Part: Hashable {
    let id: TransactionID
    let topic: SavedTopicID
  }

  private let local: OriginKey
  /// After an outage of the store, hours of entries follow the cut. Of those after this time, only the IDs are kept.
  private let horizonMs: Int64
  private var distant: TransactionSet = .init()
  private var distantTopics: Set<SavedTopicID> = []
  private var candidates: [TransactionID: Candidate] = [:]
  /// Intents of other transactions, until their marker. An aborted transaction's intents get none.
  private var waiting: [Part: [SavedIntent]] = [:]
  /// The parts with local messages and no local marker within the cut.
  private var unmarked: Set<Part> = []
  /// The transactions with a message or a local record after the cut.
  private var continuing: TransactionSet = .init()
  private let sinceMs: Int64?
  /// The transactions with a message from that time on. Their earlier messages are restored too.
  private var recent: TransactionSet = .init()
  private var claimed: [SavedTopicID: AcknowledgedMessages] = [:]
  /// The topics in which entries after the cut may be restored.
  private(set) var extended: Set<SavedTopicID> = []

  init(local: OriginKey, horizonMs: Int64, sinceMs: Int64?) {
    (self.local, self.horizonMs, self.sinceMs) = (local, horizonMs, sinceMs)
  }

  var candidateCount: Int { candidates.count }

  /// Whether the decision is void, because a restored transaction has an entry beyond the horizon.
  var exceedsHorizon: Bool { candidates.contains { $0.value.isRestored && distant.contains($0.key) } }

  /// Returns the intents that the entry commits.
  mutating func add(_ entry: LogEntry, of run: SavedRun, isWithinCut: Bool, isNeeded: (SavedIntent) -> Bool) throws
    -> [SavedIntent]
  {
    guard let stamp = entry.payload.withUnsafeReadableBytes(TransactionStamp.init) else { return [] }
    let id: TransactionID = stamp.id
    let isLocal: Bool = entry.payload.withUnsafeReadableBytes { EntrySummary($0)?.hasOrigin != true }
    if let sinceMs, !stamp.isRecord, LogCut.storedAtMs(entry) >= sinceMs { recent.insert(id) }
    if !isWithinCut, isLocal || !stamp.isRecord { continuing.insert(id) }
    if !isWithinCut, distantTopics.contains(run.topic) || LogCut.storedAtMs(entry) > horizonMs {
      distantTopics.insert(run.topic)
      distant.insert(id)
      return []
    }
    if !isWithinCut || distant.contains(id), candidates[id] == nil { candidates[id] = Candidate() }
    guard stamp.isRecord else {
      // A compacted view has no markers.
      if run.isView, isWithinCut { candidates[id]?.isRestored = true }
      if isLocal, isWithinCut, !run.isView { unmarked.insert(Part(id: id, topic: run.topic)) }
      guard candidates[id] != nil else { return [] }
      let message = Message(topic: run.topic, position: entry.position, origin: .init(of: entry, local: local))
      candidates[id]?.messages.append(message)
      return []
    }
    let header: EntryHeader = try .parse(entry.payload)
    switch try MessageMetadataView(header.metadata).markerType.flatMap(TransactionMarkerType.init) {
    case .commit where isWithinCut:
      candidates[id]?.isRestored = true
      if isLocal { unmarked.remove(Part(id: id, topic: run.topic)) }
      return waiting.removeValue(forKey: Part(id: id, topic: run.topic)) ?? []
    case .intent:
      let intent = try SavedIntent(header, at: entry.position, of: run.topic)
      if candidates[id] != nil {
        candidates[id]?.intents.append(intent)
      } else if isNeeded(intent) {
        waiting[Part(id: id, topic: run.topic), default: []].append(intent)
      }
    default: break
    }
    return []
  }

  /// Call it after the last entry. Returns the remaining intents that take effect.
  mutating func decide() -> [SavedIntent] {
    let handedOver: Set<TransactionID> = Set(unmarked.map(\.id).filter { !continuing.contains($0) })
    for id in handedOver { candidates[id]?.isRestored = true }
    var intents: [SavedIntent] = waiting.filter { handedOver.contains($0.key.id) }.flatMap(\.value)
    var added: [TransactionID: Candidate] = candidates.filter(\.value.isRestored)
    while !added.isEmpty {
      for (id, candidate) in added {
        candidates[id] = Candidate(isRestored: true)
        extended.formUnion(candidate.messages.map(\.topic) + candidate.intents.map(\.topic))
        for intent in candidate.intents {
          claimed[intent.topic, default: .init()].insert(intent.body, isLocal: intent.isLocal)
        }
        intents += candidate.intents
      }
      added = candidates.filter { $0.value.messages.contains(where: isClaimed) }
    }
    (candidates, waiting) = (candidates.mapValues { Candidate(isRestored: $0.isRestored) }, [:])
    (unmarked, continuing) = ([], TransactionSet())
    return intents
  }

  func restores(_ entry: LogEntry, of topic: SavedTopicID, isWithinCut: Bool) -> Bool {
    if let stamp = entry.payload.withUnsafeReadableBytes(TransactionStamp.init) {
      return candidates[stamp.id]?.isRestored ?? isWithinCut
    }
    return isWithinCut
      || isClaimed(Message(topic: topic, position: entry.position, origin: .init(of: entry, local: local)))
  }

  /// Whether the entry's transaction has a message that `--since` includes.
  func reachesStart(_ entry: LogEntry) -> Bool {
    guard let stamp = entry.payload.withUnsafeReadableBytes(TransactionStamp.init) else { return false }
    return recent.contains(stamp.id)
  }

  private func isClaimed(_ message: Message) -> Bool {
    claimed[message.topic]?.extent(at: message.position, messages: .max) { message.origin } ?? .nothing != .nothing
  }
}

import PulsarWire
import TopicLog

/// Decides for one stored entry whether a remote region gets it.
struct EntryFilter {
  /// What to do with an entry.
  enum Verdict {
    /// It came from elsewhere, or its producer left the region out, or it is no message.
    case skip(ReplicatorState.EntryFacts)
    /// The region gets it.
    case send(ReplicatorState.EntryFacts, EntryHeader, MessageMetadataView)
    /// It belongs to a transaction, and may not be sent yet. Only the ``TransactionRule`` says so.
    case held(ReplicatorState.EntryFacts)
    /// It cannot be understood. Nothing behind it may be sent, as it may be a message that is owed.
    case blocked(String)
  }

  /// The region that is sent to.
  let remote: String

  /// Judges an entry. One of a transaction must then pass the ``TransactionRule``.
  func judge(_ entry: LogEntry) -> Verdict {
    do {
      let header = try EntryHeader.parse(entry.payload)
      guard let broker = header.brokerEntryMetadata else {
        return .blocked("entry \(entry.position) has no broker entry metadata")
      }
      var facts = ReplicatorState.EntryFacts(
        position: entry.position, bytes: 0, messages: 0, storedAtMs: broker.brokerTimestampMs ?? 0,
        localMessages: UInt64(bitPattern: broker.localMessages ?? 0),
        localBytes: UInt64(bitPattern: broker.localBytes ?? 0))
      // It came over a link. Only its origin sends it on.
      if broker.origin != nil { return .skip(facts) }
      let metadata = try MessageMetadataView(header.metadata)
      if metadata.isReplicated || metadata.markerType != nil && broker.transaction == nil { return .skip(facts) }
      if let regions = metadata.replicateTo, !regions.isEmpty, !regions.contains(remote) { return .skip(facts) }
      facts.bytes = entry.payload.readableBytes - header.producerBytesOffset
      facts.messages = metadata.facts.messageCount(inBytes: facts.bytes)
      facts.isRecord = metadata.markerType != nil
      return .send(facts, header, metadata)
    } catch {
      return .blocked("entry \(entry.position) cannot be read: \(error)")
    }
  }

  /// As much as can be said of an entry that cannot be understood.
  static func place(of entry: LogEntry) -> ReplicatorState.EntryFacts {
    let broker = (try? EntryHeader.parse(entry.payload))?.brokerEntryMetadata
    return ReplicatorState.EntryFacts(
      position: entry.position, bytes: 0, messages: 0, storedAtMs: broker?.brokerTimestampMs ?? 0,
      localMessages: UInt64(bitPattern: broker?.localMessages ?? 0),
      localBytes: UInt64(bitPattern: broker?.localBytes ?? 0))
  }

  /// The counters of the log right before the entry; `nil` if it cannot be understood.
  static func countersBefore(_ entry: LogEntry) -> (storedAtMs: Int64, messages: UInt64, bytes: UInt64)? {
    guard let header = try? EntryHeader.parse(entry.payload), let broker = header.brokerEntryMetadata else {
      return nil
    }
    var messages = UInt64(bitPattern: broker.localMessages ?? 0)
    var bytes = UInt64(bitPattern: broker.localBytes ?? 0)
    if broker.origin == nil, let metadata = try? MessageMetadataView(header.metadata), !metadata.isReplicated {
      let size = header.entry.readableBytes - header.producerBytesOffset
      messages -= min(messages, UInt64(metadata.facts.messageCount(inBytes: size)))
      bytes -= min(bytes, UInt64(size))
    }
    return (broker.brokerTimestampMs ?? 0, messages, bytes)
  }
}

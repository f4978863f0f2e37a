import Bytes
import EventLoops
import PulsarWire

/// The one filter between a log with hidden entries and everything that shows its messages.
extension TopicLog {
  /// Whether the log has had transactions, or has withdrawn messages.
  package var hidesEntries: Bool { visibility != nil || withdrawn != nil }

  package func withdraw(_ messages: WithdrawnMessages?) {
    guard messages != withdrawn else { return }
    withdrawn = messages
    visibleMessagesWereHidden()
  }

  package func visibleMessagesWereHidden() {
    lastMessage = nil
    visibilityChanged()
  }

  /// Whether an entry up to ``lastVisible`` is never shown. Ask in the turn in which it was read: the outcomes of trimmed
  /// entries are forgotten. It does not apply to entries of a compacted view, which are all committed.
  package func isHidden(_ entry: LogEntry) -> Bool {
    entry.payload.withUnsafeReadableBytes { hides($0, at: entry.position) }
  }

  private func hides(_ entry: UnsafeRawBufferPointer, at position: Position) -> Bool {
    visibility?.hides(entry) == true || withdrawn?.contains(entry, at: position) == true
  }

  /// As `read`, but it ends at ``lastVisible``, and each hidden message is replaced with an empty marker that has
  /// its position and its broker metadata. Callers skip markers.
  package func readVisible(
    from: Position, maxEntries: Int, maxBytes: Int, readAhead: Bool? = nil,
    completion: @escaping (Result<LogEntries, TopicLogError>) -> Void
  ) {
    let readAhead: Bool = readAhead ?? (maxEntries > 1)
    guard hidesEntries else {
      return read(from: from, maxEntries: maxEntries, maxBytes: maxBytes, readAhead: readAhead, completion: completion)
    }
    let count: Int = min(maxEntries, max(1, Int(entryCount(from: from, through: lastVisible))))
    read(from: from, maxEntries: count, maxBytes: maxBytes, readAhead: readAhead) { [self] result in
      guard case .success(let entries) = result, !entries.isEmpty else { return completion(result) }
      // Adopted entries can precede `trimmedThrough`.
      if chain.contains(entries.label(at: 0).position) { return completion(.success(filter(entries))) }
      // Trimmed during the read, so it is no longer known which of them were aborted.
      readVisible(from: from, maxEntries: maxEntries, maxBytes: maxBytes, readAhead: readAhead, completion: completion)
    }
  }

  /// The same from any thread, without reading ahead.
  package func visibleEntries(from: Position, maxEntries: Int, maxBytes: Int) async throws -> LogEntries {
    try await withCheckedThrowingContinuation { continuation in
      eventLoop.execute { [self] in
        readVisible(from: from, maxEntries: maxEntries, maxBytes: maxBytes, readAhead: false) {
          continuation.resume(with: $0.mapError { $0 as any Error })
        }
      }
    }
  }

  /// Whether an undecided message precedes `position`. On the loop.
  package func isHeldBack(before position: Position) -> Bool {
    visibility?.firstUndecided.map { $0 < position } ?? false
  }

  /// Returns false if an undecided message still precedes `position` after a few seconds. That is long enough for a topic
  /// that was just loaded to learn the outcomes again.
  package func awaitOutcomes(before position: Position) async throws -> Bool {
    try await eventLoop.run {
      let deadline: NIODeadline = .now() + .seconds(5)
      while isHeldBack(before: position) {
        guard NIODeadline.now() < deadline else { return false }
        try await pause(for: .milliseconds(50))
        try requireOpen()
      }
      return true
    }
  }

  private func filter(_ entries: LogEntries) -> LogEntries {
    let last: Position = lastVisible
    let end: Int = entries.indices.first { entries.label(at: $0).position > last } ?? entries.count
    var (shown, next): (LogEntries, Int) = ([], 0)
    for index in 0..<end {
      let position: Position = entries.label(at: index).position
      guard entries.withBytes(at: index, { hides($0, at: position) && !LogEntry.isMarker($0) }) else { continue }
      for kept in next..<index { shown.append(entries.label(at: kept), bytesAt: kept, of: entries) }
      shown.append(entries[index].withoutMessage)
      next = index + 1
    }
    guard next > 0 else { return entries.part(0..<end) }
    for kept in next..<end { shown.append(entries.label(at: kept), bytesAt: kept, of: entries) }
    return shown
  }
}

extension LogEntry {
  /// `producer_name`, `sequence_id` and `publish_time`, which are required, and `marker_type = 0`.
  private static let emptyMarker: [UInt8] = [10, 0, 16, 0, 24, 0, 160, 1, 0]

  /// Whether a broker wrote the entry, or has removed its message.
  package var isMarker: Bool { payload.withUnsafeReadableBytes { Self.isMarker($0) } }

  static func isMarker(_ entry: UnsafeRawBufferPointer) -> Bool {
    // An entry that does not parse counts as a message, as it does in dispatch.
    (try? EntryLayout(entry).facts(of: entry))?.markerType != nil
  }

  package var withoutMessage: LogEntry {
    // Without readable broker metadata, nothing of the entry is kept.
    let kept: Int = (try? EntryHeader.producerBytesOffset(in: payload)) ?? 0
    var marker: ByteBuffer = ByteBuffer(capacity: kept + 4 + Self.emptyMarker.count)
    marker.writeImmutableBuffer(payload.subslice(0..<kept))
    marker.writeInteger(UInt32(Self.emptyMarker.count))
    marker.writeBytes(Self.emptyMarker)
    return LogEntry(position: position, payload: marker, cumulativeLength: cumulativeLength)
  }
}

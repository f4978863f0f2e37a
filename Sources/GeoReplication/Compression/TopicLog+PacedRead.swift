import TopicLog

extension TopicLog {
  /// Reads entries for a stream. If the stream compresses, the read is limited to one turn's work, and completes in a turn
  /// that has capacity for it.
  func read(
    for writer: LinkStreamWriter?, from: Position, maxEntries: Int, maxBytes: Int, readAhead: Bool,
    completion: @escaping (Result<LogEntries, TopicLogError>) -> Void
  ) {
    guard let compression = writer?.compression, let limit = compression.readLimit else {
      return read(from: from, maxEntries: maxEntries, maxBytes: maxBytes, readAhead: readAhead, completion: completion)
    }
    let pacer: CompressionPacer = compression.pacer
    read(from: from, maxEntries: maxEntries, maxBytes: min(maxBytes, limit), readAhead: readAhead) { result in
      // The small reads of topics that are caught up do not wait for backlogs.
      guard case .success(let entries) = result, entries.byteCount > limit / 16 else { return completion(result) }
      pacer.run { completion(result) }
    }
  }
}

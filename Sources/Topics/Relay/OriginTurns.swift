import Access

/// Lets one stream at a time append an origin's entries, once a relay has been among them.
///
/// A sender checks the watermark against its own log when its stream opens. If another stream has appended since, that check is
/// void: after the origin was restored from a backup, the two may carry different entries at the same positions.
struct OriginTurns: Sendable {
  private var writers: [OriginKey: ProducerAdmission.ID] = [:]

  var isEmpty: Bool { writers.isEmpty }

  /// - Parameter direct: the origin's own stream, which has been the only writer so far.
  mutating func relayOpened(of origin: OriginKey, beside direct: ProducerAdmission.ID?) {
    // No producer has the ID 0.
    writers[origin] = writers[origin] ?? direct ?? 0
  }

  /// Whether the stream may append. If not, it must be opened again.
  ///
  /// - Parameter isCurrent: whether nothing was appended since the stream opened.
  mutating func take(_ origin: OriginKey, by stream: ProducerAdmission.ID, isCurrent: @autoclosure () -> Bool) -> Bool {
    guard let writer = writers[origin], writer != stream else { return true }
    guard isCurrent() else { return false }
    writers[origin] = stream
    return true
  }
}

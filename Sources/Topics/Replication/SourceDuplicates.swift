/// Messages of a Pulsar cluster that were taken for duplicates, and whether they can be.
///
/// A Pulsar cluster that is set up anew under its name begins with low positions, and nothing in what it sends tells them
/// from those of its earlier life. But a duplicate was published before the last message that is known was stored.
struct SourceDuplicates: Sendable {
  /// How far clocks of two regions may differ before a duplicate looks too young.
  static let toleranceMs: Int64 = 10_000

  /// Messages dropped since the topic was loaded.
  private(set) var count: Int64 = 0
  private var lastStoredAtMs: Int64?
  private var isReported = false

  /// A message of the cluster was stored: what it sends is taken.
  mutating func stored(atMs nowMs: Int64) {
    lastStoredAtMs = nowMs
    isReported = false
  }

  /// A message is dropped. Returns whether that is to be reported: once, until messages are taken again.
  mutating func note(publishedAtMs: Int64, messages: Int, loadedAtMs: Int64) -> Bool {
    count += Int64(messages)
    guard !isReported, publishedAtMs > (lastStoredAtMs ?? loadedAtMs) + Self.toleranceMs else { return false }
    isReported = true
    return true
  }
}

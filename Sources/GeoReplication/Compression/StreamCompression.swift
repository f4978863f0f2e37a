import Bytes
import Catalog
import EventLoops

/// Decides which frames of one replication stream are compressed. Confined to the connection's loop.
struct StreamCompression {
  private let compressor: ConnectionCompressor
  /// The bytes of compressible entries in the current batch, minus those of compressed or encrypted entries.
  private var balance: Int = 0
  private var policyRevision: UInt64 = .max
  private var ratio: RatioBackoff = RatioBackoff()
  private var isAllowed: Bool = false
  private var wasOpaque: Bool = false

  init(_ compressor: ConnectionCompressor) { self.compressor = compressor }

  var pacer: CompressionPacer { compressor.pacer }

  /// The most bytes to read from the log at once; nil if the stream does not compress now.
  var readLimit: Int? {
    guard isAllowed || policyRevision == .max, let level = compressor.level(for: ratio, now: .now()) else { return nil }
    // More opaque entries are likely, and need not suffer the small reads of a high level.
    return CompressionPacer.bytesPerTurn(level: wasOpaque ? 1 : level)
  }

  /// Records an entry of the current batch.
  mutating func add(bytes: Int, isOpaque: Bool) { balance += isOpaque ? -bytes : bytes }

  /// Ends the batch. Returns the frames that must be written in its place; nil if it is to be written unchanged.
  mutating func compress(
    _ head: ByteBuffer, _ tail: ByteBuffer, in namespace: NamespaceName, under policies: PolicyStore
  ) -> ByteBuffer? {
    wasOpaque = exchange(&balance, with: 0) <= 0
    guard !wasOpaque else { return nil }
    if case let revision = policies.revision, revision != policyRevision {
      policyRevision = revision
      isAllowed = policies.cachedPolicies(for: namespace).map { $0.linkCompression != false } ?? false
    }
    return isAllowed ? compressor.compress(head, tail, ratio: &ratio) : nil
  }
}

import Bytes

/// What a producer keeps of an entry until its receipt: the frame for a resend, and whom to tell.
struct SentEntry {
  /// Frames that are written one behind the other and go out together.
  final class Frames {
    var bytes = ByteBuffer(capacity: 256)
  }

  /// Who waits for an entry. Most wait alone, and need no array.
  struct Completions {
    var only: PartitionProducer.Completion?
    var batch: [PartitionProducer.Completion]?

    /// Tells each of them what `result` says for its place in the batch.
    @inline(__always)
    func tell(_ result: (Int) -> Result<MessageID, PulsarClientError>) {
      only?(result(0))
      if let batch { for index in batch.indices { batch[index](result(index)) } }
    }
  }

  var frames: Frames
  /// Where its frame is in them.
  var frame: Range<Int>
  /// The end of the frame, if that was too large to be copied.
  var payload: ByteBuffer
  var size: Int
  var isBatch: Bool
  /// Which chunk of its message it is; `nil` for an entry that is whole.
  var chunk: Int?
  var completions: Completions
}

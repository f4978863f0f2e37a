/// Where a replicated entry is in its origin's chain. It holds only numbers; the rest is in the stamp of its frame.
struct OriginStep: Sendable {
  var position: OriginPosition
  var previous: OriginPosition
  var storedAtMs: Int64 = 0
  /// The index of its frame's stamp in the ``PublishRun``.
  var stamp: Int32 = 0
  /// Whether it is a later entry of its frame. It then names the same region as the entry before it.
  var isFollower: Bool = false
}

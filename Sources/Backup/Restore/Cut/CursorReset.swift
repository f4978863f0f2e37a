import LogModel
import Subscriptions

/// A reset of a subscription, or its creation, as a saved state shows it. Older states do not hold beyond its position.
struct CursorReset: Sendable {
  let atMs: Int64
  /// The mark-delete position right after it.
  var after: Position
  let intents: IntentFilter

  static func all(of saved: SavedSubscription, in state: SavedTopicState) -> [CursorReset] {
    let viewThrough: Position? = state.isCompacted ? state.trimmedThrough : nil
    let intents: IntentFilter = IntentFilter(saved, takenAtMs: state.atMs)
    var resets: [CursorReset] = []
    if let atMs: Int64 = saved.createdAtMs {
      resets.append(CursorReset(atMs: atMs, after: saved.createdAfter ?? .earliest, intents: intents))
    }
    if let atMs: Int64 = saved.properties[.resetAtMs],
      let after: Position = saved.properties[.resetAfterLedger, .resetAfterEntry]
    {
      resets.append(CursorReset(atMs: atMs, after: after.asStart(viewThrough: viewThrough), intents: intents))
    }
    return resets
  }
}

/// Recognizes the intents that were written before the last reset of a saved subscription.
struct IntentFilter: Sendable {
  private let resetToken: Int64
  private let generationEpoch: Int64
  private let takenAtMs: Int64

  init(_ saved: SavedSubscription, takenAtMs: Int64) {
    resetToken = saved.properties[.resetToken] ?? 0
    generationEpoch = saved.generationEpoch ?? 0
    self.takenAtMs = takenAtMs
  }

  func admits(_ intent: SavedIntent) -> Bool {
    if intent.storedAtMs > takenAtMs { return true }
    return intent.isLocal
      ? intent.body.resetToken == resetToken : intent.body.generationEpoch ?? .min >= generationEpoch
  }
}

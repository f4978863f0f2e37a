import BookieWire

/// Stands between a read with the flag `durable` and its connection.
///
/// The write cache serves an entry before the journal has synced it. Such an answer is dropped, and the entry is read again
/// after the sync, which a full disk may have refused.
final class DurableRead: ReplyTarget {
  private let request: ReadRequest
  private let storage: BookieStorage
  private let target: any ReplyTarget

  init(_ request: ReadRequest, storage: BookieStorage, target: any ReplyTarget) {
    self.request = request
    self.storage = storage
    self.target = target
  }

  var wantsEncodedReceipts: Bool { target.wantsEncodedReceipts }

  func deliver(_ replies: [BookieReply]) {
    let isCached: Bool = storage.state.withLockedValue {
      $0.cache.contains(ledgerID: request.ledgerID, entryID: request.entryID)
    }
    guard isCached else { return target.deliver(replies) }
    storage.answerAfterSync(.read(request), of: request.ledgerID, to: target)
  }
}

import BookieWire

/// Takes the requests of one connection apart: adds are gathered into a batch for each journal, recovery's apart from ordinary
/// ones; reads go to the storage one by one.
struct BookieSession {
  private let storage: BookieStorage
  /// Ordinary batches of each journal, then urgent ones.
  private var batches: [AddBatch?]
  private var isEmpty = true
  private let largestEntry: Int
  /// Ordinary batches that wait for room, in the write cache or in the journal's queue.
  private(set) var waiting = 0

  init(storage: BookieStorage) {
    self.storage = storage
    largestEntry = storage.configuration.maximumFrameSize
    batches = Array(repeating: nil, count: 2 * storage.journals.count)
  }

  /// Takes a request. Returns what can be answered at once.
  /// - Parameter capacity: bytes that the batch of adds may grow to, as far as the caller knows.
  mutating func receive(_ request: BookieRequest, from target: any ReplyTarget, capacity: Int) -> BookieResponse? {
    switch request {
    case .add(let add):
      guard isValid(add.ledgerID, .init(id: add.entryID, size: add.entry.count)) else {
        return request.failure(.badRequest)
      }
      if add.flags.contains(.recoveryAdd), storage.isTooFull {
        storage.confirm(add, from: target)
        return nil
      }
      let index = open(add.ledgerID, isUrgent: !add.flags.isDisjoint(with: [.recoveryAdd, .highPriority]), capacity)
      batches[index]?.append(add)
      return nil
    case .read, .batchRead:
      // Adds of this connection that came before must be seen by the read.
      flush(to: target)
      storage.read(request, from: target)
      return nil
    case .auth(let message):
      return .auth(message.answer)
    }
  }

  /// Takes a run of adds.
  mutating func receive(_ run: AddRun, from target: any ReplyTarget, capacity: Int) {
    guard run.entries.allSatisfy({ isValid(run.ledgerID, $0) }) else {
      let refusals = run.entries.indices.compactMap { receive(run.request(at: $0), from: target, capacity: capacity) }
      return target.deliver([.responses(refusals)])
    }
    let index = open(run.ledgerID, isUrgent: false, capacity)
    batches[index]?.append(run)
  }

  private func isValid(_ ledgerID: Int64, _ entry: AddRun.Entry) -> Bool {
    ledgerID >= 0 && entry.id >= 0 && entry.size <= largestEntry
  }

  /// Where the batch for such an add is; it is made if there is none.
  private mutating func open(_ ledgerID: Int64, isUrgent: Bool, _ capacity: Int) -> Int {
    let journal = storage.journal(of: ledgerID)
    let index = isUrgent ? storage.journals.count + journal : journal
    if batches[index] == nil {
      batches[index] = AddBatch(capacity: capacity, journal: journal, isUrgent: isUrgent, at: storage.environment.now())
    }
    isEmpty = false
    return index
  }

  /// Hands the batches over. While `waiting` is not 0 the connection should not be read.
  mutating func flush(to target: any ReplyTarget) {
    guard !isEmpty else { return }
    isEmpty = true
    for index in batches.indices {
      guard let ready = batches[index] else { continue }
      batches[index] = nil
      if !storage.add(ready, from: target) { waiting += 1 }
    }
  }

  /// A batch that waited was let in, or refused.
  mutating func resume() {
    waiting = max(0, waiting - 1)
  }
}

import BookieWire
import Bytes
import EventLoops
import Queues

/// The requests of one connection that have no answer yet, found again by their ids, which rise by one.
struct BookieRequestTable {
  enum Waiter {
    /// It takes an id for each entry.
    case add(any BookieAddReceiver, ArraySlice<AddRun.Entry>, slot: Int, generation: UInt32)
    case read((BookieReturnCode?, ByteBuffer?) -> Void)
    case batchRead(BatchRead)
  }

  /// A batch read, as it was asked for: it may have to be asked for in another way.
  struct BatchRead {
    var ledgerID: LedgerID
    var from: EntryID
    var count: Int
    var stride = 1
    var maxBytes: Int
    var completion: (BookieReturnCode?, BufferList<ByteBuffer>) -> Void
  }

  private struct Waiting {
    var firstID: UInt64
    /// Nil once it is answered.
    var waiter: Waiter?
    var since: NIODeadline
    var deadline: NIODeadline
  }

  /// What an add costs in memory besides its entry, about: its place here, in the outbox and in the socket's queue.
  private static let costOfAdd = 128

  private var waiting = Deque<Waiting>()
  private var nextID: UInt64 = 1
  /// Bytes of memory that adds without an answer take.
  private(set) var addBytes = 0
  /// What `addBytes` may grow to before it is looked again how much of it others have stored.
  private var allowance = 0
  /// Whether the bookie lacks too much of what others have stored.
  private(set) var isBehind = false
  /// No add waits before this index.
  private var oldestAddIndex = 0
  private var lastProgress = NIODeadline.uptimeNanoseconds(0)

  var isEmpty: Bool { waiting.isEmpty }

  /// Notes a request and returns its first id.
  mutating func register(_ waiter: Waiter, now: NIODeadline, timeout: TimeAmount) -> UInt64 {
    addBytes += Self.cost(of: waiter)
    waiting.append(Waiting(firstID: nextID, waiter: waiter, since: now, deadline: now + timeout))
    defer { nextID += UInt64(waiter.count) }
    return nextID
  }

  /// Whether the bookie may be sent these adds: not if it lacks `budget` bytes of what others have
  /// stored. Entries that wait for it, however many, say nothing against it: who appends them has to hold back.
  mutating func hasRoom(for adds: Waiter, budget: Int) -> Bool {
    let cost = Self.cost(of: adds)
    let total = addBytes + cost
    if addBytes == 0 || total <= budget {
      allowance = budget
      isBehind = false
      return true
    }
    if isBehind { return false }
    if total <= allowance { return true }
    let late = lateBytes
    isBehind = late + cost / adds.count > budget
    // Looking at all of them is worth while now and then only.
    allowance = total + max(budget - late, budget / 16)
    return !isBehind
  }

  private var lateBytes: Int {
    waiting.reduce(0) { sum, next in
      guard case .add(let receiver, let entries, _, _)? = next.waiter else { return sum }
      return entries.prefix { receiver.isStored($0.id) }.reduce(sum) { $0 + $1.size + Self.costOfAdd }
    }
  }

  /// Since when the oldest add has been without an answer.
  var oldestAdd: NIODeadline? {
    waiting.first { Self.isAdd($0) }?.since
  }

  private static func isAdd(_ request: Waiting) -> Bool {
    if case .add? = request.waiter { true } else { false }
  }

  /// Whether a batch read has no answer.
  var hasBatchReads: Bool {
    waiting.contains { if case .batchRead? = $0.waiter { true } else { false } }
  }

  /// The batch reads without an answer.
  mutating func takeBatchReads() -> [BatchRead] {
    var reads: [BatchRead] = []
    for index in waiting.indices {
      guard case .batchRead(let read)? = waiting[index].waiter else { continue }
      waiting[index].waiter = nil
      reads.append(read)
    }
    dropAnswered()
    return reads
  }

  /// Whoever waits for the answers with `count` ids from `id` on, which have come, and since when; only once. If the waiter
  /// has fewer ids than that, the others are somebody else's.
  mutating func take(_ id: UInt64, count: Int = 1, now: NIODeadline) -> (waiter: Waiter, since: NIODeadline)? {
    var index = !isEmpty && waiting[0].firstID == id ? 0 : waiting.partitioningIndex { $0.firstID > id } - 1
    guard index >= 0, var found = waiting[index].waiter, id - waiting[index].firstID < found.count else { return nil }
    if id > waiting[index].firstID, let rest = found.split(at: Int(id - waiting[index].firstID)) {
      // A refusal may overtake the receipts of earlier adds.
      waiting[index].waiter = found
      waiting.insert(waiting[index], at: index + 1)
      index += 1
      found = rest
    }
    if case .add = found {
      while !Self.isAdd(waiting[oldestAddIndex]) { oldestAddIndex += 1 }
      if oldestAddIndex == index { lastProgress = now }
    }
    let (rest, since) = (found.split(at: count), waiting[index].since)
    waiting[index].waiter = rest
    waiting[index].firstID = rest == nil ? id : id + UInt64(count)
    forget(found)
    dropAnswered()
    return (found, since)
  }

  /// Those whose deadline has passed; none of them is allowed less than `shortest`. Adds are given as long again whenever the
  /// oldest one is answered: behind a long queue nobody is silent.
  mutating func takeExpired(now: NIODeadline, shortest: TimeAmount) -> [Waiter] {
    var expired: [Waiter] = []
    for index in waiting.indices {
      let candidate = waiting[index]
      guard let waiter = candidate.waiter else { continue }
      guard candidate.since + shortest <= now else { break }
      guard candidate.deadline <= now else { continue }
      if Self.isAdd(candidate), lastProgress + (candidate.deadline - candidate.since) > now { continue }
      waiting[index].waiter = nil
      forget(waiter)
      expired.append(waiter)
    }
    dropAnswered()
    return expired
  }

  /// All of them; their ids are not used again.
  mutating func takeAll() -> [Waiter] {
    let all = waiting.compactMap { $0.waiter }
    oldestAddIndex = 0
    waiting.removeAll()
    addBytes = 0
    return all
  }

  private mutating func forget(_ waiter: Waiter) {
    addBytes -= Self.cost(of: waiter)
  }

  private static func cost(of waiter: Waiter) -> Int {
    if case .add(_, let entries, _, _) = waiter { entries.reduce(0) { $0 + $1.size + costOfAdd } } else { 0 }
  }

  private mutating func dropAnswered() {
    while !isEmpty, waiting[0].waiter == nil {
      waiting.removeFirst()
      oldestAddIndex = max(0, oldestAddIndex - 1)
    }
  }
}

extension BookieRequestTable.Waiter {
  /// How many requests it waits for.
  var count: Int { if case .add(_, let entries, _, _) = self { entries.count } else { 1 } }

  /// Keeps the first `count` requests and returns the others, if there are any.
  fileprivate mutating func split(at count: Int) -> Self? {
    guard case .add(let receiver, let entries, let slot, let generation) = self, count < entries.count else {
      return nil
    }
    self = .add(receiver, entries.prefix(count), slot: slot, generation: generation)
    return .add(receiver, entries.dropFirst(count), slot: slot, generation: generation)
  }

  /// Ends the wait without an answer, or with a refusal.
  func fail(_ code: BookieReturnCode? = nil) {
    switch self {
    case .add(let receiver, let entries, let slot, let generation):
      receiver.addsAnswered(entries, slot: slot, generation: generation, code)
    case .read(let completion): completion(code, nil)
    case .batchRead(let read): read.completion(code, [])
    }
  }

  /// Ends the wait with an answer; one of another kind counts as none.
  func answer(_ response: BookieResponse) {
    switch (self, response) {
    case (.add(let receiver, let entries, let slot, let generation), .add(let add)):
      receiver.addsAnswered(entries, slot: slot, generation: generation, add.code)
    case (.read(let completion), .read(let read)): completion(read.code, read.entry)
    case (.batchRead(let asked), .batchRead(let read)): asked.completion(read.code, read.entries)
    default: fail()
    }
  }
}

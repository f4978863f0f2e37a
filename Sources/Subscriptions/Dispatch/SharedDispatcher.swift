import Telemetry
import TopicLog

/// Decides for Shared and Key_Shared subscriptions: each entry goes to one of many consumers and is remembered until it
/// is acknowledged, asked for again, or its consumer leaves.
///
/// Invariants: an entry is with at most one consumer; a consumer gets nothing without permits (a batch may overshoot
/// once); for Key_Shared, an entry is never handed out while an earlier one of its key waits here or is with another
/// consumer; the chunks of a message go to one consumer, in order, and all of them however much it holds: it cannot
/// acknowledge a part.
package struct SharedDispatcher: Sendable {
  package let kind: Kind
  package private(set) var limits: Limits
  /// By priority level, then in the order they joined.
  private(set) var members: [Member] = []
  private(set) var pending: [Position: Pending] = [:]
  package private(set) var replay: ReplayQueue
  private(set) var delayed: DelayedDeliveries
  package private(set) var chunks = ChunkLanes()
  private var routes = ChunkRoutes()
  private(set) var assignment: KeyHashAssignment
  private(set) var keyHolders: [UInt16: KeyHolder] = [:]
  package private(set) var unackedMessages = 0
  private(set) var isBlockedOnUnacked = false
  private(set) var allowsOutOfOrderDelivery = false
  /// Where the search for the next consumer begins: behind the one that got the last entry.
  private var nextMember = 0
  private var indexes: [ConsumerKey: Int] = [:]

  init(kind: Kind, limits: Limits) {
    self.kind = kind
    self.limits = limits
    self.delayed = DelayedDeliveries(capacity: limits.maxDelayedEntries)
    self.replay = ReplayQueue(tracksKeys: kind == .keyShared)
    self.assignment = KeyHashAssignment(pointsPerConsumer: limits.hashPointsPerConsumer)
  }

  var keepsKeyOrder: Bool { kind == .keyShared && !allowsOutOfOrderDelivery }

  func member(_ key: ConsumerKey) -> Member? { indexes[key].map { members[$0] } }

  // MARK: Consumers

  package mutating func add(
    _ key: ConsumerKey, name: String, priorityLevel: Int, policy: KeySharedPolicy = KeySharedPolicy()
  ) throws(SubscriptionError) {
    guard indexes[key] == nil else { return IllegalEvent.note(in: members) }
    if kind == .keyShared {
      try assignment.add(key, name: name, policy: policy)
      if members.isEmpty { allowsOutOfOrderDelivery = policy.allowsOutOfOrderDelivery }
    }
    let index = members.firstIndex { $0.priorityLevel > priorityLevel } ?? members.endIndex
    members.insert(Member(key: key, name: name, priorityLevel: priorityLevel), at: index)
    reindex()
  }

  /// A consumer left: what it holds goes to the others.
  /// - Returns: true if it was the last one: everything is forgotten, and the next consumer begins with the first
  ///   unacknowledged entry of the log.
  package mutating func remove(_ key: ConsumerKey) -> Bool {
    guard let index = indexes[key] else { return false }
    members.remove(at: index)
    reindex()
    assignment.remove(key)
    if members.isEmpty {
      forgetEntries()
      return true
    }
    takeBackAll(from: key, countRedelivery: false)
    return false
  }

  mutating func grant(_ key: ConsumerKey, permits: Int) {
    guard let index = indexes[key] else { return }
    members[index].permits = members[index].permits.saturatingAdd(permits)
  }

  mutating func setWritable(_ key: ConsumerKey, _ isWritable: Bool) {
    guard let index = indexes[key], members[index].isWritable != isWritable else { return }
    members[index].isWritable = isWritable
  }

  /// Other limits count at once: they may set consumers free, or hold them.
  package mutating func apply(_ limits: Limits) {
    self.limits = limits
    for index in members.indices {
      members[index].isBlocked = Limits.isReached(limits.maxUnackedMessagesPerConsumer, by: members[index].unacked)
    }
    isBlockedOnUnacked = Limits.isReached(limits.maxUnackedMessagesPerSubscription, by: unackedMessages)
  }

  // MARK: Reading

  /// Whether entries may be read beyond those that are set aside.
  var mayReadAhead: Bool { delayed.hasRoomForChunks && mayLookAhead }

  private var mayLookAhead: Bool {
    guard kind == .keyShared else { return true }
    return replay.count < min(limits.lookAheadPerSubscription, limits.lookAheadPerConsumer * max(1, members.count))
  }

  // MARK: Entries

  /// The next entry of the log that was never handed out since reading began. Entries come in the order of the log.
  mutating func offer(_ entry: EntryDescription, nowMs: Int64) -> DispatchDecision {
    if entry.deliverAtMs > 0, limits.delayedDeliveryEnabled, entry.deliverAtMs > nowMs || wouldOvertakeDelayed(entry) {
      delayed.insert(entry)
      if let message = entry.chunkOf { chunks.waits(entry.position, of: message) }
      return .setAside
    }
    if let index = taker(of: entry, isFirstOfKey: !keepsKeyOrder || !replay.holds(keyHash: entry.keyHash)) {
      return deliver(entry, to: index, redeliveryCount: 0)
    }
    // The entry has to wait; others behind it need not, as long as somebody takes something.
    guard demand > 0, mayLookAhead,
      kind == .keyShared || entry.chunkOf != nil || replay.count < limits.lookAheadPerSubscription
    else { return .hold }
    replay.insert(ReplayQueue.Item(position: entry.position, redeliveryCount: 0, keyHash: entry.keyHash))
    if let message = entry.chunkOf { chunks.waits(entry.position, of: message) }
    return .setAside
  }

  /// Whether a due entry has to queue after earlier ones that are not released yet, which may have its key.
  private func wouldOvertakeDelayed(_ entry: EntryDescription) -> Bool {
    keepsKeyOrder && entry.chunkOf == nil && delayed.hasEntry(dueByMs: entry.deliverAtMs)
  }

  /// An entry of ``deliverableReplays(max:)`` that was read again.
  // Not inlined for the same reason as `SingleActiveDispatcher.offer`.
  @inline(never)
  mutating func offerReplay(_ entry: EntryDescription) -> DispatchDecision {
    guard let item = replay.item(at: entry.position) else { return .drop }
    var entry = entry
    entry.keyHash = item.keyHash
    let isFirstOfKey = !keepsKeyOrder || replay.isFirst(entry.position, ofKeyHash: item.keyHash)
    guard let taker = taker(of: entry, isFirstOfKey: isFirstOfKey) else { return .hold }
    replay.remove(entry.position)
    return deliver(entry, to: taker, redeliveryCount: item.redeliveryCount)
  }

  private mutating func taker(of entry: EntryDescription, isFirstOfKey: Bool) -> Int? {
    if let message = entry.chunkOf {
      switch chunks.turn(of: entry.position, in: message) {
      case .anybody: break
      case .wait: return nil
      // It cannot acknowledge what it has of the message without the rest: not even a key's new owner comes before it.
      case .only(let key): return indexes[key].flatMap { members[$0].hasRoom ? $0 : nil }
      }
    }
    guard !isBlockedOnUnacked else { return nil }
    if kind == .shared { return nextInTurn() }
    return isFirstOfKey ? takerOfKey(entry.keyHash) : nil
  }

  /// An entry that nobody acknowledges: it goes to whom it belongs if that one has permits, and is forgotten.
  mutating func offerUnremembered(_ entry: EntryDescription) -> DispatchDecision {
    let taker: Int?
    if let message = entry.chunkOf, !entry.isFirstChunk {
      taker = routes.consumer(of: message).flatMap { indexes[$0] }.flatMap { members[$0].hasRoom ? $0 : nil }
    } else {
      taker = kind == .shared ? nextInTurn() : takerOfKey(entry.keyHash)
    }
    if let message = entry.chunkOf {
      // Where one was dropped, the rest is of no use.
      let consumer = taker.map { members[$0].key }
      routes.set(message, entry.isLastChunk ? nil : consumer)
    }
    guard let taker else { return .drop }
    members[taker].permits -= entry.messages
    return .deliver(members[taker].key, redeliveryCount: 0)
  }

  private mutating func deliver(
    _ entry: EntryDescription, to index: Int, redeliveryCount: UInt32
  ) -> DispatchDecision {
    let key = members[index].key
    members[index].permits -= entry.messages
    members[index].unacked += entry.messages
    unackedMessages += entry.messages
    if Limits.isReached(limits.maxUnackedMessagesPerConsumer, by: members[index].unacked) {
      members[index].isBlocked = true
    }
    if Limits.isReached(limits.maxUnackedMessagesPerSubscription, by: unackedMessages) { isBlockedOnUnacked = true }
    pending[entry.position] = Pending(
      consumer: key, messages: Int32(clamping: entry.messages), redeliveryCount: redeliveryCount,
      keyHash: entry.keyHash)
    if let message = entry.chunkOf { chunks.delivered(entry.position, of: message, to: key, isLast: entry.isLastChunk) }
    if kind == .keyShared {
      keyHolders[entry.keyHash, default: KeyHolder(consumer: key, entries: 0)].entries += 1
    }
    return .deliver(key, redeliveryCount: redeliveryCount)
  }

  /// The next consumer in turn within the best priority level that can take something.
  private mutating func nextInTurn() -> Int? {
    var level = 0
    while level < members.count {
      let priority = members[level].priorityLevel
      var end = level + 1
      while end < members.count, members[end].priorityLevel == priority { end += 1 }
      let start = nextMember >= level && nextMember < end ? nextMember : level
      var index = start
      repeat {
        if members[index].canTake {
          nextMember = index + 1
          return index
        }
        index = index + 1 == end ? level : index + 1
      } while index != start
      level = end
    }
    return nil
  }

  /// The owner of a key, if it can take an entry and nobody else still has one of that key.
  private func takerOfKey(_ hash: UInt16) -> Int? {
    guard let owner = assignment.owner(hash), let index = indexes[owner], members[index].canTake else { return nil }
    if keepsKeyOrder, let holder = keyHolders[hash], holder.consumer != owner { return nil }
    return index
  }

  // MARK: Acknowledgements

  /// An entry is acknowledged as a whole.
  /// - Returns: what was pending; nil if the entry was with nobody.
  @discardableResult
  mutating func acknowledged(_ position: Position) -> Pending? {
    chunks.forget(position)
    guard let record = pending.removeValue(forKey: position) else {
      replay.remove(position)
      return nil
    }
    settle(record, messages: Int(record.messages))
    releaseKey(record)
    return record
  }

  /// Some messages of a batch are acknowledged, `remaining` are not.
  /// - Returns: the number of messages that were acknowledged by this.
  mutating func partlyAcknowledged(_ position: Position, remaining: Int) -> Int {
    guard let record = pending[position], remaining >= 0, remaining < Int(record.messages) else { return 0 }
    pending[position]?.messages = Int32(clamping: remaining)
    let done = Int(record.messages) - remaining
    settle(record, messages: done)
    return done
  }

  /// Everything up to and including `position` is acknowledged (skipped, expired).
  mutating func acknowledgedThrough(_ position: Position) {
    for key in pending.keys where key <= position { acknowledged(key) }
    replay.removeThrough(position)
    chunks.forgetThrough(position)
    delayed.removeThrough(position)
  }

  // MARK: Redelivery

  /// A consumer asks for entries again. Those that it does not have are ignored; of a chunked message all comes again.
  /// - Returns: the number of messages that will be handed out again.
  package mutating func redeliver(_ positions: [Position], from key: ConsumerKey) -> Int {
    var messages = 0
    for position in chunks.completing(positions) {
      guard let record = pending[position], record.consumer == key else { continue }
      pending[position] = nil
      chunks.returned(position)
      messages += Int(record.messages)
      settle(record, messages: Int(record.messages))
      releaseKey(record)
      replay.insert(replayItem(position, record, countRedelivery: true))
    }
    return messages
  }

  /// Takes back an entry that was pending in a transaction.
  mutating func deliverAgain(_ item: ReplayQueue.Item) {
    if pending[item.position] == nil { replay.insert(item) }
  }

  /// A consumer asks for everything that it has again.
  mutating func redeliverAll(from key: ConsumerKey) -> Int { takeBackAll(from: key, countRedelivery: true) }

  // MARK: Time and resets

  /// Entries whose delivery time has come can be delivered.
  /// - Returns: whether there were any.
  mutating func releaseDue(_ nowMs: Int64) -> Bool {
    var found = false
    while let due = delayed.popDue(nowMs, chunksOnly: isReplayFull) {
      replay.insert(ReplayQueue.Item(position: due.position, redeliveryCount: 0, keyHash: due.keyHash))
      found = true
    }
    return found
  }

  /// When ``releaseDue(_:)`` has the next entry; nil if that depends on something other than the time.
  var nextDueMs: Int64? { delayed.nextDueMs(chunksOnly: isReplayFull) }

  /// Key_Shared takes more, because the entries of a slow consumer stay in the queue while others pass them.
  private var isReplayFull: Bool {
    replay.count >= max(1, kind == .keyShared ? limits.maxDelayedEntries : limits.maxReplayForDueEntries)
  }

  /// The part of the log to read for ``rereadDelayed(_:from:through:)``, if any.
  mutating func delayedRangeToReread() -> ClosedRange<Position>? { delayed.rangeToReread() }

  /// Takes the unacknowledged entries with a delivery time that a read from `start` through `end` has found.
  mutating func rereadDelayed(_ entries: [EntryDescription], from start: Position, through end: Position) {
    let waiting: [EntryDescription] = entries.filter {
      pending[$0.position] == nil && replay.item(at: $0.position) == nil
    }
    delayed.reread(waiting, from: start, through: end)
  }

  /// Forgets every entry, not the consumers and their permits.
  mutating func forgetEntries() {
    pending.removeAll()
    replay.removeAll()
    delayed = DelayedDeliveries(capacity: limits.maxDelayedEntries)
    chunks.removeAll()
    keyHolders.removeAll()
    unackedMessages = 0
    isBlockedOnUnacked = false
    for index in members.indices {
      members[index].unacked = 0
      members[index].isBlocked = false
    }
  }

  /// An entry that waits to be read again does not exist any more.
  mutating func vanished(_ position: Position) {
    replay.remove(position)
    chunks.forget(position)
  }

  @discardableResult
  private mutating func takeBackAll(from key: ConsumerKey, countRedelivery: Bool) -> Int {
    var items: [ReplayQueue.Item] = []
    var messages = 0
    for (position, record) in pending where record.consumer == key {
      items.append(replayItem(position, record, countRedelivery: countRedelivery))
    }
    for item in items {
      guard let record = pending.removeValue(forKey: item.position) else { continue }
      messages += Int(record.messages)
      settle(record, messages: Int(record.messages))
      releaseKey(record)
      chunks.returned(item.position)
    }
    replay.insert(contentsOf: items)
    return messages
  }

  private func replayItem(_ position: Position, _ record: Pending, countRedelivery: Bool) -> ReplayQueue.Item {
    let count = countRedelivery ? record.redeliveryCount &+ 1 : record.redeliveryCount
    return ReplayQueue.Item(position: position, redeliveryCount: count, keyHash: record.keyHash)
  }

  private mutating func settle(_ record: Pending, messages: Int) {
    unackedMessages -= messages
    if isBlockedOnUnacked, unackedMessages <= limits.maxUnackedMessagesPerSubscription / 2 {
      isBlockedOnUnacked = false
    }
    guard let index = indexes[record.consumer] else { return }
    members[index].unacked -= messages
    if members[index].isBlocked, members[index].unacked <= limits.maxUnackedMessagesPerConsumer / 2 {
      members[index].isBlocked = false
    }
  }

  private mutating func releaseKey(_ record: Pending) {
    guard kind == .keyShared, let index = keyHolders.index(forKey: record.keyHash) else { return }
    if keyHolders.values[index].entries <= 1 {
      keyHolders.remove(at: index)
    } else {
      keyHolders.values[index].entries -= 1
    }
  }

  private mutating func reindex() {
    indexes.removeAll(keepingCapacity: true)
    for (index, member) in members.enumerated() { indexes[member.key] = index }
    if nextMember > members.count { nextMember = 0 }
  }
}

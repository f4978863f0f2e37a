import Catalog
import EventLoops
import PulsarWire
import Schemas
import TopicLog
import Topics

/// One topic's part of a round. Confined to tasks on the topic's loop.
final class TopicCapture: @unchecked Sendable {
  /// What all topics of a round share.
  struct Context: Sendable {
    let order: CaptureOrder
    let schemas: SchemaRegistry
    let memory: CaptureMemory
    /// For one load, read or save.
    let timeout: TimeAmount
  }

  /// The change of a cursor that follows once the round is recorded. It is void if the cursor has changed meanwhile.
  struct Step: Sendable {
    var from: BackupProgress
    var to: BackupProgress
    /// The saved subscriptions that have the position of a reset.
    var reset: [SavedSubscription] = []
  }

  struct Outcome: Sendable {
    /// Nil if it is unknown.
    var coveredThroughMs: Int64? = .max
    var undecided: (id: TransactionID, storedAtMs: Int64)?
    var hasMore: Bool = false
  }

  private static let largestRead: Int = 1 << 20

  private(set) var step: Step
  private(set) var hasTransactions: Bool = false
  private let topic: Topic
  private let context: Context
  private var order: CaptureOrder { context.order }

  /// - Parameter earlier: the step so far, if the round has already visited the topic.
  init(_ topic: Topic, _ context: Context, continuing earlier: Step?) throws {
    if earlier == nil { topic.backup.update(context.order.reconcile) }
    guard let progress: BackupProgress = topic.backup.progress else {
      throw BrokerError.notReady("it is being unloaded, or has no backup cursor yet")
    }
    (self.topic, self.context, step) = (topic, context, earlier ?? Step(from: progress, to: progress))
  }

  /// Saves the topic's state and its new entries. It reads at least once, even after the deadline.
  func saveChanges(to packs: PackUploader, until deadline: NIODeadline) async throws -> Outcome {
    var (end, undecided) = topic.backup.decided
    if undecided != nil, topic.lifecycle.isSealed {
      // A sealed topic learns no more outcomes.
      try await persist { $0.omitsUndecided = true }
      (end, undecided) = (topic.log.lastConfirmed, nil)
    }
    var outcome = Outcome(coveredThroughMs: undecided.map { $0.storedAtMs - 1 } ?? .max, undecided: undecided)
    var (state, digest): (SavedTopicState, Int64) = try takeState()
    // The rounds have all of a topic that began empty.
    let isWhole: Bool = step.from.position == .earliest && step.from.base < order.base && step.from.interruption == nil
    guard isWhole || step.from.interruption != nil || digest != step.from.state || step.from.position < end else {
      return outcome
    }
    let schemas: [SavedSchema] = try await readSchemas()
    let copied: CapturedRun = try await copy(after: step.from.position, through: end, to: packs, until: deadline)
    if copied.through < end {
      outcome.coveredThroughMs = copied.lastStoredMs.map { min($0 - 1, outcome.coveredThroughMs ?? .max) }
      outcome.hasMore = true
    }
    state.savedThrough = copied.through
    // A deletion in all regions removes the schemas before the topic.
    let areGone: Bool = schemas.isEmpty && topic.lifecycle.isSealed
    if isWhole || Self.digest(of: schemas) != step.from.schemas, !areGone { state.schemas = schemas }
    try await packs.add { $0.add(state) }
    (step.to.position, step.to.state, step.to.schemas) = (copied.through, digest, Self.digest(of: schemas))
    step.to.interruption = nil
    step.reset = state.subscriptions.filter { $0.properties[.resetAfterLedger] != nil }
    if isWhole { (step.to.base, step.to.copy) = (order.base, nil) }
    return outcome
  }

  /// Continues the copy of the topic's history for the running base.
  func saveHistory(to packs: PackUploader, until deadline: NIODeadline) async throws {
    guard step.to.base < order.base, step.from.interruption == nil else { return }
    let range: BackupProgress.Copy =
      step.from.copy ?? BackupProgress.Copy(base: order.base, after: .earliest, through: step.from.position)
    guard range.base == order.base else { throw BrokerError.notReady("a later base has begun") }
    // The pin must survive a crash: otherwise the base could have a key of the view, and miss the key's deletion.
    try await persist { $0.copy = range }
    if range.after == .earliest {
      var state: SavedTopicState = try takeState().state
      state.schemas = try await readSchemas()
      try await packs.add { $0.add(state) }
    }
    let reached: Position = try await copy(after: range.after, through: range.through, to: packs, until: deadline)
      .through
    step.to.copy?.after = reached
    if reached >= range.through { (step.to.base, step.to.copy) = (order.base, nil) }
  }

  /// Returns the last run, without its entries.
  private func copy(after start: Position, through end: Position, to packs: PackUploader, until deadline: NIODeadline)
    async throws -> CapturedRun
  {
    let id = SavedTopicID(name: topic.name, id: step.from.id)
    var run = CapturedRun(through: start)
    while run.through < end, run.through == start || .now() < deadline {
      let after: Position = run.through
      let bytes: Int = min(Self.largestRead, max(MemoryBudget.smallPiece, context.memory.spare / 4))
      await context.memory.reserve(bytes)
      defer { context.memory.charge(-bytes) }
      run = try await withTimeout(context.timeout, on: topic.eventLoop) { [topic] in
        try await CapturedRun.read(topic, after: after, through: end, maxBytes: bytes)
      }
      // One entry can be far larger than the read that was asked for.
      let excess: Int = max(0, run.entries.byteCount - bytes)
      context.memory.charge(excess)
      defer { context.memory.charge(-excess) }
      try requireUnchanged()
      try await packs.add { $0.add(run.entries, of: id, after: after, through: run.through, isView: run.isView) }
      (hasTransactions, run.entries) = (hasTransactions || run.hasTransactions, [])
    }
    return run
  }

  private func takeState() throws -> (state: SavedTopicState, digest: Int64) {
    guard let log: StoredLog = topic.log.stored else { throw BrokerError.notReady("it was unloaded") }
    let digest: Int64 = BackupStanding.digest(of: log)
    // If the cursor never hears that this state was recorded, a return to the previous one must still count as a change.
    if digest != step.to.state { try change { $0.state = 0 } }
    return (SavedTopicState(of: topic, log, step.to), digest)
  }

  private func readSchemas() async throws -> [SavedSchema] {
    let set: SchemaSet = try await context.schemas.stored(topic.name)
    return (set.numbered + set.aliases).map { SavedSchema($0) }
  }

  /// A stored version never changes, but its number can be used again after a deletion.
  private static func digest(of schemas: [SavedSchema]) -> Int64 {
    let numbers: [Int64] = schemas.flatMap { [$0.version, $0.timestampMs] }
    return Int64(bitPattern: numbers.withUnsafeBytes { Fingerprint.of($0) } | 1)
  }

  /// Changes the cursor whether or not the round is recorded.
  private func change(_ edit: (inout BackupProgress) -> Void) throws {
    try requireUnchanged()
    topic.backup.update(edit)
    edit(&step.from)
    edit(&step.to)
  }

  private func persist(_ edit: (inout BackupProgress) -> Void) async throws {
    try change(edit)
    try await withTimeout(context.timeout, on: topic.eventLoop) { [topic] in try await topic.backup.cursor?.flush() }
    try requireUnchanged()
  }

  private func requireUnchanged() throws {
    try Task.checkCancellation()
    guard topic.backup.progress == step.from else { throw BrokerError.notReady("it was unloaded or skipped") }
  }
}

import Catalog
import EventLoops

/// Knows what the clients of a ``Mix`` were promised, and which event excuses which message. It checks receipts and
/// refills as they happen; ``FinalReading`` checks the rest.
final class Judge: @unchecked Sendable {
  let holdings: Holdings
  private(set) var messages: [Promise] = []
  /// The first of each kind. A run continues after a breach, so that one fault does not hide another.
  private(set) var breaches: [Breach] = []
  /// The operations and mistakes that have changed a region's data.
  private(set) var damage: [Promise.Damage] = []
  /// How many forced failovers may still take effect.
  var forcedFailovers: Int = 0
  /// Whether health has given its final OK.
  var isPromised: Bool = false
  /// Whether health has told the operator to restart the readers.
  var hasWarnedOfReaders: Bool = false
  private let sites: Deployment

  init(_ sites: Deployment) {
    (self.sites, holdings) = (sites, Holdings(sites.mesh.history))
    sites.onEpoch = { [self] in epochHasBegun() }
  }

  private var stage: Stage { sites.stage }
  private var mix: Mix { sites.mix }

  func report(_ kind: Breach.Kind, _ text: String, about subjects: [Promise] = []) {
    let causes: [Action] = (subjects.isEmpty ? damage : subjects.flatMap(\.damage)).map(\.action)
    let breach = Breach(
      kind: kind, text: text, causes: Action.all.filter(causes.contains))
    guard !breaches.contains(where: { $0.kind == kind && $0.causes == breach.causes }) else { return }
    stage.note("BROKEN: \(breach)")
    breaches.append(breach)
  }

  func holders(of message: Promise) -> [RegionLife] { sites.regions.filter { holdings.holds(message, in: $0) } }

  /// Those of all partitions.
  func messages(on topic: TopicName) -> [Promise] { messages.filter { $0.topic.partitionedTopic == topic } }

  /// Whether the policies let a region trim it.
  func isBeyondRetention(_ message: Promise) -> Bool {
    guard message.isConsumed else { return false }
    // Each region has its own retention, and the audit looks only at what subscriptions need.
    if isPromised, message.isDiscarded(in: sites.active) { return true }
    let skew: TimeAmount = .milliseconds(sites.mesh.history.lives.map(\.clockErrorMs).reduce(0, +))
    return mix.has(.noRetention)
      || mix.has(.finiteRetention) && stage.now + skew >= message.createdAt + .seconds(60 * Int64(Mix.retentionMinutes))
  }

  // MARK: Clients

  func add(to topic: TopicName, schema: RecordSchema?, in transaction: PromisedTransaction? = nil) -> Promise {
    let isUpdate: Bool = transaction == nil && stage.workload.percent(50)
    let key: String = isUpdate ? "k\(messages.count / 8)" : "once\(messages.count)"
    let message = Promise(messages.count, topic, key: key, schema, transaction, at: stage.now)
    if !mix.has(.deduplication) { message.repeatExcuse = .resend }
    messages.append(message)
    transaction?.messages.append(message)
    return message
  }

  func sent(_ message: Promise, to region: RegionLife) {
    message.attempts.append(region)
    if region.home(of: .moving).region == nil || message.topic == Mix.foreignTopic {
      message.orderExcuse = .severalActiveRegions
      if region !== message.attempts[0] { message.repeatExcuse = .severalActiveRegions }
    }
    if region !== sites.active, sites.home.takeover != nil { leaveBehind(message) }
  }

  func acknowledged(_ message: Promise, by region: RegionLife) {
    message.hasReceipt = true
    stage.note("\(message) is acknowledged by \(region.name)")
    stage.tally.note("messages acknowledged")
    let copies: Int = sites.mesh.history.lives.count { holdings.hasStored(message, in: $0) }
    let needsQuorum: Bool = mix.has(.quorum) && !mix.has(.continueAlone) && message.topic != Mix.foreignTopic
    // A copy can be destroyed while the receipt is on its way.
    guard copies + message.damage.count < (needsQuorum ? 2 : 1) else { return }
    report(.receipt, "\(region.name) acknowledges \(message) with \(copies) copies")
  }

  /// Calls `body` once what a client has just been told must have reached every region.
  func whenReplicated(_ subjects: [Promise], _ body: @escaping () -> Void) {
    stage.after(.seconds(3)) { [self] in
      let isEverywhere: Bool = subjects.allSatisfy { one in sites.regions.allSatisfy { holdings.hasStored(one, in: $0) }
      }
      if isEverywhere, sites.isCalm(for: .seconds(8)) { body() } else { whenReplicated(subjects, body) }
    }
  }

  // MARK: Failovers

  /// Whether the latest takeover has promised every acknowledged message.
  private var isLossless: Bool = true

  private func epochHasBegun() {
    isLossless = mix.has(.quorum) && forcedFailovers == 0
    for message in messages where !message.attempts.isEmpty {
      let isUnsettled: Bool = message.transaction?.isSettled == false
      if isUnsettled, message.topic == Mix.foreignTopic { message.lossExcuse = .severalNamespaces }
      if !isPromised, message.isDiscarded(in: sites.active) { message.lossExcuse = message.lossExcuse ?? .discarded }
      guard sites.home.takeover != nil else { continue }
      if isUnsettled || !message.hasReceipt || !sites.regions.allSatisfy({ holdings.hasStored(message, in: $0) }) {
        leaveBehind(message)
      }
    }
  }

  private func leaveBehind(_ message: Promise) {
    if !message.hasReceipt { message.repeatExcuse = message.repeatExcuse ?? .lateMessage }
    guard !isLossless else { return }
    message.orderExcuse = .lateMessage
    // Two regions have each commit, and the takeover has missed only one.
    let isComplete: Bool = mix.has(.quorum) && !mix.has(.continueAlone) && sites.home.takeover?.regions.count == 1
    if !isComplete { message.transaction?.voidExcuse = .voidCommit }
  }

  // MARK: Operators

  /// Call it before a region loses its copies of `subjects`. Only those that no other region holds may then be missing.
  func willDamage(_ subjects: [Promise], in region: RegionLife, by action: Action) {
    let event = Promise.Damage(action: action, region: region.name, at: stage.now)
    damage.append(event)
    for message in subjects where holdings.hasStored(message, in: region) {
      message.damage.append(event)
      message.isAcknowledgedEverywhere = false
      if !message.hasReceipt { message.repeatExcuse = .forgottenSequenceID }
      if holders(of: message).map(\.number) == [region.number] {
        message.lossExcuse = .lastCopy
        // Its ledger can be re-attached, but its schema was in the metadata.
        if action == .operation(.restoreMetadata) { message.schemaExcuse = .lastCopy }
      }
      // The region may have the only record of the commit.
      if let transaction = message.transaction, !transaction.isSettled,
        message.attempts.contains(where: { $0 === region }),
        !mix.has(.quorum) || mix.has(.continueAlone)
      {
        transaction.voidExcuse = .voidCommit
      }
    }
  }

  /// Returns the function to call if the refill reports success (R23).
  func willRefill(_ subjects: [Promise], in target: RegionLife, from sources: [RegionLife]) -> () -> Void {
    func isAvailable(_ message: Promise) -> Bool { sources.contains { holdings.holds(message, in: $0) } }
    let (begun, owed): (NIODeadline, [Promise]) = (stage.now, subjects.filter { $0.isDue && isAvailable($0) })
    for message in subjects where !holdings.holds(message, in: target) {
      guard subjects.contains(where: { $0.topic == message.topic && holdings.holds($0, in: target) }) else { continue }
      message.orderExcuse = .refilledHistory
    }
    return { [self] in
      for message in owed where !target.isLost && isAvailable(message) && !holdings.holds(message, in: target) {
        let isDamagedSince: Bool = message.damage.contains { $0.at > begun && $0.action != .operation(.replace) }
        guard !isDamagedSince, !excusesAbsence(of: message) else { continue }
        report(.refill, "the refill of \(target.name) has finished without \(message)", about: [message])
      }
    }
  }

  /// Whether a rule lets a region's log lack the message.
  func excusesAbsence(of message: Promise) -> Bool {
    // It was replicated after all.
    if message.lossExcuse == .lastCopy,
      holders(of: message).contains(where: { one in !message.damage.contains { $0.region == one.name } })
    {
      message.lossExcuse = nil
    }
    return excuses(
      message,
      by: message.lossExcuse ?? message.transaction?.voidExcuse ?? (isBeyondRetention(message) ? .retention : nil))
  }

  func excuses(_ message: Promise, by excuse: Excuse?) -> Bool { stage.excuse("\(message)", by: excuse) }
}

import Bytes
import Catalog

/// What a refill would do, from the copies that the regions have. A value without I/O.
package struct RefillPlan: Sendable {
  package struct Options: Sendable {
    /// Whether the target's copy of the order's topic is deleted first.
    package var replaces: Bool = false
    /// Whether subscriptions that are not replicated are created too.
    package var copiesAllSubscriptions: Bool = true
    /// The regions that neither send nor count as lost.
    package var omitted: [String] = []
    /// Whether the refill continues although the verdict on a transaction is unknown.
    package var allowsLoss: Bool = false

    package init() {}
  }

  /// The copies of one topic or partition.
  package struct Copies: Sendable {
    package let name: TopicName
    package var target: RefillTopic?
    package var sources: [String: RefillTopic] = [:]
    /// The subscriptions of a copy that an interrupted run has deleted in the target.
    var savedSubscriptions: [RefillTopic.Subscription] = []

    package init(_ name: TopicName) { self.name = name }

    var ordered: [(key: String, value: RefillTopic)] { sources.sorted { $0.key < $1.key } }

    /// The sources' reports, by subscription and region; empty unless a source is compacted.
    var tableReports: [Name: [String: String]] {
      guard sources.values.contains(where: { $0.table != nil }) else { return [:] }
      var reports: [Name: [String: String]] = [:]
      for (region, copy) in sources {
        for subscription in copy.subscriptions {
          reports[Name(subscription.name), default: [:]][region] = subscription.report
        }
      }
      return reports
    }

    /// Whether the source's compacted view stands in for messages that a consumer of the log still needs in another region.
    func viewOmitsBacklog(in source: String) -> Bool {
      sources[source]?.table != nil && readersOfLog.contains { $0.skippedIn?.contains(source) == true }
    }

    /// Whether that may be so because the source has expired messages that another copy has kept.
    func viewMayOmitExpired(in source: String) -> Bool {
      guard let copy = sources[source], copy.table != nil else { return false }
      let expired: Set<Name> = Set(copy.subscriptions.filter { $0.hasDiscarded == true }.map { Name($0.name) })
      // A copy that has expired messages too may have kept others.
      let needed: Set<Name> = expired.intersection(readersOfLog.map { Name($0.name) })
      let others: [RefillTopic] = sources.filter { $0.key != source }.map(\.value) + [target].compactMap { $0 }
      return others.flatMap(\.subscriptions).contains { $0.report != nil && needed.contains(Name($0.name)) }
    }

    /// Whether a replicated subscription builds a table, so that its consumer may have been in any region.
    var hasReplicatedTable: Bool {
      sources.values.contains { $0.subscriptions.contains { $0.isTable == true && $0.report != nil } }
    }

    /// All copies of the subscriptions whose consumers need replaced values.
    private var readersOfLog: [RefillTopic.Subscription] {
      let all: [RefillTopic.Subscription] = sources.values.flatMap(\.subscriptions) + (target?.subscriptions ?? [])
      let tables: Set<Name> = Set(all.filter { $0.isTable == true }.map { Name($0.name) })
      return all.filter { !tables.contains(Name($0.name)) }
    }

    /// Whether it is compacted and has messages of several regions. A refill orders those only by their failover epochs.
    package func isSharedTable(target region: String) -> Bool {
      var all: [String: RefillTopic] = sources
      all[region] = target
      let writers: [String] =
        all.values.flatMap(\.watermarks).map(\.region) + all.filter { $0.value.localMessages > 0 }.map(\.key)
      return Set(writers).count > 1 && all.values.contains { $0.table != nil }
    }
  }

  package private(set) var order: RefillOrder
  package private(set) var verdicts: RefillVerdicts = RefillVerdicts()
  package let topics: [Copies]
  /// The order that the target has from an earlier run.
  package let stored: RefillOrder?
  /// The target's.
  let incarnation: String
  let options: Options
  private let senders: RefillSenders
  /// Whether the target orders all origins by their failover epochs, in which its own history need not come first.
  private let mergesEpochs: Bool
  private let isTargetProtected: Bool
  /// The topics in which the target lacks messages, by the region that has them.
  private let targetLacks: [String: [TopicName]]
  private let partitioningConflict: PartitioningConflict?
  private let areAllActive: Bool
  private let isTargetActive: Bool

  /// - Parameter state: the target's.
  init(
    _ order: RefillOrder, _ copies: [Copies], target state: RefillState, _ senders: RefillSenders, _ options: Options
  ) {
    self.senders = senders
    isTargetProtected = state.isProtected == true
    targetLacks = state.lacking ?? [:]
    isTargetActive = state.activeRegion == order.region
    areAllActive = state.hasNamespace ? state.activeRegion == nil : senders.epochs.values.allSatisfy { $0 == 0 }
    mergesEpochs =
      state.epoch != nil && senders.epochs.count == senders.incarnations.count
      && senders.epochs.values.contains { $0 > 0 }
    (self.order, stored, incarnation, self.options) = (order, state.order, state.incarnation, options)
    topics = copies.filter { topic in
      topic.sources.values.contains { !$0.excludesTarget || $0.watermarks.contains { $0.region == order.region } }
    }
    partitioningConflict = PartitioningConflict(own: copies.filter { $0.target != nil }.map(\.name), sent: topics)
  }

  func following(_ verdicts: RefillVerdicts) -> RefillPlan {
    var plan: RefillPlan = self
    (plan.order, plan.verdicts) = (verdicts.applied(to: order), verdicts)
    return plan
  }

  /// False once an earlier run has created the topics. Their entries then come from the refill itself.
  package var needsPreparation: Bool { stored?.isPreparing ?? true }
  package var replaces: Bool { options.replaces && needsPreparation }
  package var bytes: Int64 { topics.reduce(0) { $0 &+ ($1.sources.values.map(\.bytes).max() ?? 0) } }
  package var subscriptionCount: Int { topics.reduce(0) { $0 + subscriptions(of: $1).count } }

  /// What the survivors accepted after a region was lost is newer than its history, so it should arrive later.
  var sendsHistoryFirst: Bool {
    guard order.holdsProducers, !mergesEpochs else { return false }
    return needsPreparation ? topics.contains(where: lacksEarlierIncarnation) : stored?.stage == .history
  }

  /// Why the refill must not start.
  package var refusal: String? {
    let target: String = order.region
    if let source = stored?.sources.first(where: { isAbsent($0) && !options.omitted.contains($0) }) {
      return
        "\(source) is a source of the refill in progress: add --from \(source), or drop it with --without or --lost"
    }
    if let topic = order.topic, topics.isEmpty { return "no other region has a copy of \(topic) for \(target)" }
    if !order.holdsProducers, let topic = topics.first(where: awaitsOwnMessages) {
      return "producers must stay held: once \(topic.name) has a new message in \(target), the messages that \(target) "
        + "published to it earlier cannot be restored"
    }
    guard needsPreparation else { return nil }
    if let partitioningConflict { return partitioningConflict.refusal(in: target) }
    if replaces, isTargetProtected {
      return
        "--replace would delete the copy in \(target), where the namespace is protected. A superuser must first run "
        + "`meridian namespaces unprotect` there"
    }
    for topic in topics {
      guard order.topic != nil, let own = topic.target, !own.isUnused else { continue }
      guard options.replaces else {
        return "\(topic.name) already has messages in \(target), and history cannot be inserted before them. "
          + "Add --replace to replicate them to the other regions, delete the copy in \(target) and refill it"
      }
      if let refusal = refusal(toReplace: own, of: topic) { return refusal }
    }
    guard !options.allowsLoss else { return nil }
    if let doubt = verdicts.doubt(in: target) {
      return
        "\(doubt). Include the active region if it has a copy, or add --allow-loss to `meridian replication refill`"
    }
    if let loss = verdicts.lostOutput(in: target) {
      return "\(loss). Wait until transactions in the active region have consumed them again. Otherwise first replace "
        + "those topics in \(target), or add --allow-loss"
    }
    for topic in topics {
      guard let source = topic.ordered.map(\.key).first(where: topic.viewOmitsBacklog) else { continue }
      return
        "\(topic.name): \(Self.omittedBacklog(in: source)). Let the consumers catch up until `meridian lag --subs` "
        + "shows no WOULD SKIP, or add --allow-loss"
    }
    guard replaces, let topic = topics.first(where: { $0.target?.isUnused == false && mayReorderKeys($0) }) else {
      return nil
    }
    return "--replace could bring back old values and deleted keys of the compacted topic \(topic.name): several "
      + "regions have written to it, and a refill does not keep the order between them. To correct a key, publish it "
      + "again instead. To replace the copy anyway, save the table of \(target) and add --allow-loss"
  }

  /// Why the drained copy must not be deleted: it could lose messages, and the `confirmed` plan did not warn of that.
  func refusal(since confirmed: RefillPlan) -> String? {
    guard replaces, !options.allowsLoss else { return nil }
    let warned: Set<TopicName> = Set(confirmed.topics.filter(confirmed.mayHaveLastCopies).map(\.name))
    // The counts of a busy topic differ without any loss.
    return topics.first { !warned.contains($0.name) && mayKeepOlderMessagesThanASource($0) }.map {
      "--replace could lose messages of \($0.name): the copies have changed since the plan was made, and \(order.region) "
        + "may now have some that no source can send. Consume or save them in \(order.region), and repeat the command"
    }
  }

  /// Only the lost region knew that a consumer had repeated old values there, so health cannot report it.
  package static var staleTableWarning: String {
    "If a readCompacted consumer moved to a region that was then lost, and had not caught up there, it can have kept old "
      + "values. Reset its subscription to the earliest message."
  }

  private static func omittedBacklog(in source: String) -> String {
    "\(source) may have compacted away old values that a subscription has not acknowledged. If it sends its compacted "
      + "view, consumers without readCompacted skip them in every region"
  }

  private func mayReorderKeys(_ topic: Copies) -> Bool { areAllActive && topic.isSharedTable(target: order.region) }

  private func refusal(toReplace own: RefillTopic, of topic: Copies) -> String? {
    let target: String = order.region
    if let region = own.unsendableTo, !options.allowsLoss {
      return
        "--replace would lose the messages that \(target) has accepted in \(topic.name) since it was restored: they have "
        + "the positions of older messages in \(region), and cannot be replicated. Consume them in \(target), or save them with "
        + "`meridian topics peek-messages` and the subscription pulsar.repl.\(region). Then add --allow-loss"
    }
    if let refusal = refusal(ofIncompleteSources: topic, own: own), !options.allowsLoss { return refusal }
    for origin in own.watermarks {
      guard let obstacle = senders.obstacle(to: origin, in: topic, order) else { continue }
      // A source that got a compacted view lacks the origin's superseded last entries, and always will.
      let mayBeSuperseded: Bool =
        (order.isHistory(of: origin.region) || senders.isReplaced(origin))
        && topic.sources.values.contains { $0.table != nil }
        && !topic.sources.values.contains { $0.watermarks.contains { $0.includes(origin) } }
      if mayBeSuperseded, options.allowsLoss { continue }
      return "--replace would lose the messages from \(origin.region) in \(topic.name): \(obstacle)"
        + (mayBeSuperseded
          ? ". Compaction may have removed them: if `meridian verify` finds no missing key, add --allow-loss" : "")
    }
    if let table = own.table, own.entries > 0 {
      // Each source sends its own messages, and any of them can send the rest.
      let isHeld: Bool = topic.sources.values.contains { $0.covers(table) }
      if let source = topic.ordered.first(where: { !$0.value.covers(table) && (!isHeld || $0.value.localMessages > 0) })
      {
        return "--replace would lose keys of the compacted topic \(topic.name): \(source.key) has trimmed messages "
          + "that only \(target) keeps, or runs a release that cannot send them"
      }
      if own.hasLoss == nil, topic.sources.values.allSatisfy({ !$0.covers(table) || $0.hasLoss == true }) {
        return "--replace would lose keys of the compacted topic \(topic.name): the other copies have a replication gap"
      }
    }
    guard own.localMessages > 0 else { return nil }
    guard own.destinations.contains(where: order.sources.contains) else {
      return "\(target) does not replicate \(topic.name) to a source, so --replace would lose its messages. "
        + "First add that direction with `meridian replication enable`"
    }
    return own.destinations.first(where: isAbsent).map {
      "--replace must first replicate the messages of \(topic.name) from \(target) to \($0), which is not part of the "
        + "refill. Include \($0), or use --lost \($0) if it is permanently lost"
    }
  }

  private func refusal(ofIncompleteSources topic: Copies, own: RefillTopic) -> String? {
    let target: String = order.region
    // The audit does not count what a gap explains.
    let isLastCopy: Bool = topic.sources.values.allSatisfy { $0.lacksMessages(of: target, storedIn: own) }
    let incomplete: [String] = topic.ordered.map(\.key).filter {
      isLastCopy || senders.lacking[$0]?.contains(topic.name) == true
    }
    func hasMore(_ source: String) -> Bool {
      targetLacks[source]?.contains(topic.name) == true
        || topic.sources[source].map { own.lacksMessages(of: source, storedIn: $0) } == true
    }
    guard let source = incomplete.first(where: { !hasMore($0) }) else {
      // Its repair would be refused in turn.
      return incomplete.first.map {
        "--replace could lose messages of \(topic.name): \(target) and \($0) each have some that the other lacks. Unless "
          + "`meridian verify` shows them all in a third region, save them with `meridian topics peek-messages`. Then add "
          + "--allow-loss, and repair the copies that `meridian lag` lists afterwards"
      }
    }
    let caution: String =
      topics.contains { mayKeepOlderMessages(in: source, than: target, $0) }
      ? " The repair deletes the old messages that only \(source) may still have, so consume or save those before it."
      : ""
    if isLastCopy {
      let name: String = ShellWord.quoted(topic.name.partitionedTopic.description)
      return
        "--replace would lose messages that \(target) has published to \(topic.name): every source has a gap in them. "
        + "Repair \(source) first: `meridian replication refill \(name) --region \(source) --replace`.\(caution) "
        + "If an operator has skipped the messages, no repair restores them: consume them in \(target) or save them with "
        + "`meridian topics peek-messages`, and add --allow-loss to this command"
    }
    return "--replace could lose messages of \(topic.name): the source \(source) lacks some that \(target) has. "
      + "Repair \(source) first, as `meridian lag` says, or add --allow-loss" + (caution.isEmpty ? "" : ".\(caution)")
  }

  private func isAbsent(_ region: String) -> Bool { !senders.contains(region) && !order.lostRegions.contains(region) }

  /// What the operator should know before confirming.
  package var warnings: [String] {
    let target: String = order.region
    var lines: [String] = verdicts.warnings(in: target)
    func warn(_ text: String, where applies: (Copies) -> Bool) {
      let names: [TopicName] = topics.filter(applies).map(\.name)
      guard !names.isEmpty else { return }
      let more: String = names.count > 5 ? " and \(names.count - 5) more" : ""
      lines.append("\(text): \(names.prefix(5).map(\.description).joined(separator: ", "))\(more)")
    }
    for (source, regions) in senders.unidentified.sorted(by: { $0.key < $1.key }) {
      for region in regions.sorted() {
        warn(
          "\(source) has no working link to \(region), so it may omit the messages from before \(region) was rebuilt. "
            + "Join the two regions or repair their link first. This affects"
        ) { topic in
          topic.sources[source]?.watermarks.contains {
            $0.region == region && senders.isReplaced($0) && senders.obstacle(to: $0, in: topic, order) != nil
          } == true
        }
      }
    }
    guard needsPreparation else { return lines }
    warn("The last message ID will change. \(MessageIDSeries.checkpointRepair) This affects") {
      $0.target?.showsSharedIDs == true && (replaces || lacksEarlierIncarnation($0))
    }
    warn(
      "\(target) has lost its verdicts with these topics, so a void transaction that used no other topic can appear. "
        + "Continue only if their consumers can tolerate repeated output"
    ) { topic in
      isTargetActive && topic.target?.isUnused != false
        && topic.sources.values.contains { $0.mayHaveVoidOutput == true && $0.localMessages > 0 }
    }
    warn("\(Self.staleTableWarning) This affects") { topic in
      topic.hasReplicatedTable && (!order.lostRegions.isEmpty || order.topic == nil && topic.target?.isUnused != false)
    }
    warn("Every source has trimmed the oldest messages of these topics, so those are not restored") { topic in
      topic.target?.isUnused != false && !topic.sources.isEmpty
        && topic.sources.values.allSatisfy { $0.start == nil && $0.end > .earliest && $0.table == nil }
    }
    warn(
      "A refill does not keep the order between regions, so keys that several have written can get old values in "
        + "\(target). It then fails, and you must publish those keys again. This affects", where: mayReorderKeys)
    if replaces {
      warn("The messages that \(target) has accepted since it was restored will be lost") {
        $0.target?.unsendableTo != nil
      }
      warn(
        "\(target) may have messages that no source can send, such as those that their origin has trimmed or deleted, or "
          + "that were never replicated. They will be lost, even if a subscription has not acknowledged them, so consume or "
          + "save them first. This affects",
        where: mayHaveLastCopies)
    } else if order.topic == nil {
      warn(
        "\(target) already has newer messages in these topics. Readers and compaction will see the history after them"
      ) {
        $0.target?.isUnused == false && lacksEarlierIncarnation($0)
      }
      warn(
        "These topics started again in \(target) without their history, and stay incomplete. Refill each with --replace",
        where: wasRecreated)
    }
    for source in Set(topics.flatMap(\.sources.keys)).sorted() {
      warn(
        "The messages from \(source) are not restored, because \(source) does not replicate to \(target). If that is "
          + "not intended, run `meridian replication enable` with both regions afterwards. This affects"
      ) { topic in
        guard let copy = topic.sources[source] else { return false }
        return copy.localMessages > 0 && !copy.excludesTarget && !copy.destinations.contains(target)
      }
      warn("\(Self.omittedBacklog(in: source)). This affects") {
        $0.viewOmitsBacklog(in: source) || $0.viewMayOmitExpired(in: source)
      }
    }
    warn("Subscriptions that are not replicated start at the earliest message in \(target)") { topic in
      subscriptions(of: topic).contains { $0.subscription.report == nil }
    }
    return lines
  }

  /// The origins whose messages the sources hold.
  package var origins: Set<String> { Set(topics.lazy.flatMap(\.sources.values).flatMap(\.watermarks).map(\.region)) }

  // MARK: Steps

  /// One for each topic, whatever its number of partitions.
  var creations: [RefillStep] {
    Dictionary(grouping: topics, by: \.name.partitionedTopic).sorted { $0.key < $1.key }.map { whole, parts in
      let copies: [RefillTopic] = parts.flatMap(\.ordered).map(\.value)
      // Entries that stay refer to the target's version numbers.
      let isWhole: Bool =
        parts.contains { $0.target != nil } && parts.allSatisfy { $0.target?.partitions ?? 0 <= parts.count }
      return RefillStep(
        whole,
        .create(
          order: order.id, partitions: copies.map(\.partitions).max() ?? 0,
          schemas: copies.map(\.schemas).max { $0.count < $1.count } ?? [], replacesSchemas: replaces && isWhole))
    }
  }

  var hidingSteps: [RefillStep] {
    let void: TransactionRanges = TransactionRanges(verdicts.void)
    return verdicts.toHide.keys.sorted().map { RefillStep($0, .hide(order: order.id, transactions: void)) }
  }

  var subscriptionSteps: [RefillStep] {
    topics.flatMap { topic in
      let reports: [Name: [String: String]] = topic.tableReports
      return subscriptions(of: topic).map { subscription, region in
        var complete: RefillTopic.Subscription = subscription
        complete.otherReports = reports[Name(subscription.name)]?.filter { $0.key != region }
        return RefillStep(topic.name, .subscribe(order: order.id, subscription: complete, from: region))
      }
    }
  }

  private func subscriptions(of topic: Copies) -> [(subscription: RefillTopic.Subscription, from: String)] {
    let own: [RefillTopic.Subscription] = topic.target?.subscriptions ?? []
    let offered: [(subscription: RefillTopic.Subscription, from: String)] = topic.ordered.flatMap { region, copy in
      copy.subscriptions.map { ($0, region) }
    }
    var all: [(subscription: RefillTopic.Subscription, from: String)] = offered.filter { $0.subscription.report != nil }
    all += topic.savedSubscriptions.map { ($0, order.region) }
    if replaces { all += own.map { ($0, order.region) } }
    // A copy that was never lost has the subscriptions that its region wants.
    if options.copiesAllSubscriptions, replaces || topic.target?.isUnused != false || lacksEarlierIncarnation(topic) {
      all += offered.filter { item in !own.contains { Name($0.name) == Name(item.subscription.name) } }
    }
    var seen: Set<Name> = []
    return all.filter { seen.insert(Name($0.subscription.name)).inserted }
  }

  // MARK: Comparing copies

  /// Counts alone miss them if the target lacks other messages, which is the usual reason to replace it.
  private func mayHaveLastCopies(_ topic: Copies) -> Bool {
    topic.sources.values.allSatisfy { $0.entries < topic.target?.entries ?? 0 }
      || mayKeepOlderMessagesThanASource(topic)
  }

  private func mayKeepOlderMessagesThanASource(_ topic: Copies) -> Bool {
    topic.sources.keys.contains { mayKeepOlderMessages(in: order.region, than: $0, topic) }
  }

  /// False only if the other copy provably begins no later, and has no gap from there on. A copy can begin late without
  /// having trimmed anything: it may have been deleted, or joined at the latest message.
  private func mayKeepOlderMessages(in holder: String, than other: String, _ topic: Copies) -> Bool {
    func copy(in region: String) -> RefillTopic? { region == order.region ? topic.target : topic.sources[region] }
    func oldest(in region: String) -> RefillTopic.Origin? {
      let current: String? = region == order.region ? incarnation : senders.incarnations[region]
      guard let copy = copy(in: region), copy.entries > 0 else { return nil }
      return copy.oldest
        ?? copy.first.map { .init(region: region, incarnation: current.flatMap { UInt64($0) } ?? 0, position: $0) }
    }
    guard let held = copy(in: holder), held.entries > 0, let rest = copy(in: other) else { return false }
    // Copies store several origins in different orders, so their first entries then prove nothing about the others.
    guard held.watermarks.count + (held.localMessages > 0 ? 1 : 0) <= 1,
      let kept = oldest(in: holder), let first = oldest(in: other)
    else { return true }
    return !kept.includes(first) || rest.gapEnds?[kept.region].map { $0 >= kept.position } == true
  }

  private func missingOwnOrigins(_ topic: Copies) -> [RefillTopic.Origin] {
    let known: [RefillTopic.Origin] = replaces ? [] : topic.target?.watermarks ?? []
    return topic.sources.values.flatMap(\.watermarks).filter { held in
      held.region == order.region && !known.contains { $0.includes(held) }
    }
  }

  private func lacksEarlierIncarnation(_ topic: Copies) -> Bool {
    missingOwnOrigins(topic).contains { $0.incarnation != incarnation }
  }

  private func awaitsOwnMessages(_ topic: Copies) -> Bool {
    (replaces || topic.target?.localMessages ?? 0 == 0)
      && missingOwnOrigins(topic).contains { $0.incarnation == incarnation }
  }

  private func wasRecreated(_ topic: Copies) -> Bool {
    guard let own = topic.target else { return false }
    guard own.lateOrigins.isEmpty else { return true }
    guard own.localMessages > 0, let start = own.start,
      !own.watermarks.contains(where: { $0.incarnation == incarnation })
    else { return false }
    return topic.sources.values.compactMap(\.oldest).contains { $0.incarnation == incarnation && $0.position < start }
  }
}

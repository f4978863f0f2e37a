import Catalog
import Failover
import TopicLog

/// One topic in a few regions, without brokers. The real rules decide about marks and series. Every target knows the latest
/// failover record.
final class ModelMesh {
  let regions: [ModelRegion]
  let mutant: SeriesMutant?
  /// An earlier release has neither series nor epoch starts.
  var isUpgraded = true
  private(set) var home = NamespaceHome()
  /// The end of the active region's log when the epoch began.
  private(set) var inherited = Position.earliest
  private(set) var hidden: Set<Int> = []
  private(set) var journal: [String] = []
  private var published = 0

  init(regions count: Int, _ mutant: SeriesMutant?) {
    regions = zip(["us", "eu", "ap"].prefix(count), 1...).map(ModelRegion.init)
    self.mutant = mutant
  }

  var active: ModelRegion? { regions.first { $0.name == home.region } }
  var isWhole: Bool { regions.allSatisfy(\.isUp) }

  func note(_ text: String) { journal.append(text) }

  func visible(in region: ModelRegion) -> [ModelRegion.Entry] {
    hidden.isEmpty ? region.log : region.log.filter { !hidden.contains($0.message.number) }
  }

  // MARK: Replication

  @discardableResult
  func publish(in region: ModelRegion, only other: ModelRegion? = nil) -> Int {
    let destinations = regions.filter { other == nil || $0 === other || $0 === region }.map(\.name)
    if mutant != .ignoresPartialMessage {
      region.mark(region.enrolment?.reason(publishingIn: region.name, to: destinations))
    }
    published += 1
    note("\(region.name) publishes m\(published)\(other.map { " only for \($0.name)" } ?? "")")
    region.append(
      ModelMessage(
        number: published, origin: region.name, position: region.next, epoch: region.staleEpoch ?? home.epoch,
        destinations: destinations, enrolment: region.enrolment))
    return published
  }

  /// Returns false if nothing can be sent. Earlier epochs go first, unless their origin is down.
  @discardableResult
  func replicate(from source: ModelRegion, to target: ModelRegion) -> Bool {
    guard target.isUp, let message = owed(by: source, to: target),
      regions.allSatisfy({ owed(by: $0, to: target)?.epoch ?? .max >= message.epoch })
    else { return false }
    let start = source.starts[message.epoch]
    if let start, mutant != .forgetsEpochStarts { target.starts[message.epoch] = start }
    target.mark(reasonToMark(target, receiving: message, after: start))
    target.append(message)
    note("\(target.name) gets m\(message.number)")
    return true
  }

  func drain(to targets: [ModelRegion]) {
    for target in targets { while regions.contains(where: { replicate(from: $0, to: target) }) {} }
  }

  private func owed(by source: ModelRegion, to target: ModelRegion) -> ModelMessage? {
    guard source.isUp, source !== target else { return nil }
    return source.log.first {
      target.positions[$0.message.number] == nil && $0.message.origin == source.name
        && $0.message.destinations.contains(target.name)
    }?.message
  }

  private func reasonToMark(_ region: ModelRegion, receiving message: ModelMessage, after start: EpochStart?)
    -> SeriesMark.Reason?
  {
    guard let enrolment = region.enrolment else { return nil }
    if mutant != .ignoresOriginsMark, message.enrolment?.series == enrolment.series, let mark = message.enrolment?.mark
    {
      return mark.reason
    }
    var turn = TurnRequest(
      origin: .init(message.origin), epoch: message.epoch, storedAtMs: 0, owed: OwedEntries(incarnation: 1))
    turn.start = start
    if mutant != .ignoresMissingEntries, turn.followsEntries(missingIn: region.name, watermarks: region.watermarks()) {
      return .missingMessages
    }
    guard mutant != .ignoresLateMessages else { return nil }
    return enrolment.reason(
      receivingIn: region.name, from: message.origin, publishedIn: message.epoch,
      isOvertaken: region.log.contains { $0.message.epoch > message.epoch },
      isTransactional: hidden.contains(message.number), under: home)
  }

  // MARK: Failovers

  func failOver(to target: ModelRegion, isForced: Bool = false, mayStart: Bool = true) {
    if !isForced { confirmTakeover() }
    drain(to: [target])
    let rules = SeriesRules(
      mutant == .ignoresLateMessages ? home.confirmingTakeover() : home, choice: isUpgraded ? .shared : .local)
    var outlook = rules.outlook(in: target.name, standing: target.enrolment?.mark)
    if mutant == .outlastsReserve, outlook.reason?.kind == .exhausted, !home.awaitsConfirmation {
      outlook = rules.present
    }
    if let reason = outlook.reason, isUpgraded, mayStart, !isForced, let series = startSeries(in: target, rules) {
      outlook = .starts(series, because: reason)
    }
    var next = NamespaceHome()
    (next.epoch, next.region) = (home.epoch + 1, target.name)
    if isForced { next.takeover = .init(regions: regions.filter { !$0.isUp }.map(\.name), lateMessages: .deliver) }
    (home, inherited) = (rules.applying(outlook, to: next), target.last)
    note(
      "\(target.name) \(isForced ? "takes over" : "is active") in epoch \(home.epoch), series \(home.series?.firstEpoch ?? 0)"
    )
    guard isUpgraded else { return }
    if mutant != .noLedgerForEpoch { target.openLedger() }
    target.starts[home.epoch] = EpochStart(
      epoch: UInt32(home.epoch), first: target.next, previous: target.last,
      watermarks: target.watermarks().filter { $0.key.region != target.name }.map { .init($0.key, last: $0.value) })
  }

  func lose(_ region: ModelRegion) {
    note("\(region.name) is lost")
    (region.isUp, region.staleEpoch) = (false, region === active ? home.epoch : nil)
  }

  /// - Parameter withdraws: whether it hides the messages that it alone has, as after a lossless election.
  func revive(_ region: ModelRegion, withdraws: Bool = false) {
    for (_, message) in region.log where withdraws && message.epoch == region.staleEpoch {
      if regions.count(where: { $0.positions[message.number] != nil }) == 1 { hidden.insert(message.number) }
    }
    if !region.isUp { note("\(region.name) is back; hidden: \(hidden.sorted())") }
    (region.isUp, region.staleEpoch) = (true, nil)
    confirmTakeover()
  }

  func release() {
    var next = NamespaceHome()
    (next.epoch, next.sharedIDs) = (home.epoch + 1, home.sharedIDs(after: "of a release"))
    home = next
    note("all are active in epoch \(home.epoch)")
  }

  private func startSeries(in target: ModelRegion, _ rules: SeriesRules) -> MessageIDSeries? {
    drain(to: regions)
    var findings = SeriesFindings()
    // Like the real comparison, this counts a withdrawn message that never reached the target.
    findings.needsLocalHistory =
      mutant != .sharesMixedHistory && regions.flatMap(\.log).contains { $0.message.origin != target.name }
    if mutant != .startsUnequal, Set(regions.map { Set(visible(in: $0).map(\.message.number)) }).count > 1 {
      findings.difference = RegionDifference(.messages, in: target.name, "has other messages")
    }
    let enrolment = SeriesEnrolment(series: Int64(home.epoch), regions: regions.map(\.name), epoch: home.epoch)
    for region in regions { region.enrolment = enrolment }
    return try? rules.series(id: enrolment.series, in: target.name, findings).get()
  }

  private func confirmTakeover() {
    guard home.awaitsConfirmation, isWhole, let active, mutant != .ignoresLateMessages else { return }
    let isLate = regions.flatMap(visible).contains {
      $0.message.epoch < home.epoch && active.positions[$0.message.number] ?? .latest > inherited
    }
    home = isLate ? home.refutingTakeover(reason: "a message was late") : home.confirmingTakeover()
  }
}

import Catalog
import PulsarWire

@testable import Transactions

/// A topic in one region of ``ModelMesh``: a log, and the fold over it that a topic's transaction buffer computes.
final class ModelTopic {
  struct Place: Hashable {
    var region: String
    var position: Int
  }

  struct Entry {
    enum Body {
      case begin(TransactionRecord.Begin)
      case resume
      case message(Int)
      case intent(input: Place, horizon: Int)
      case marker(TransactionOutcome, participants: [String: Int], entries: Int)
    }

    var place: Place
    var epoch: Int
    var id: TransactionID?
    var body: Body
  }

  private struct State {
    var part: TransactionPart
    var firstMessage: Entry?
    var inputs: [Place] = []
    var horizon = -1
    var entries = 0
    var expected = 0
    var markerPosition = 0
    var outcome: TransactionOutcome?
    var isDurable = false
    var resumedIn: Int?
  }

  let name: TopicName
  let region: String
  var standing = NamespaceStanding()
  /// Without late entries, which nothing reads.
  private var log: [Entry] = []
  /// By origin, in order.
  private(set) var received: [String: [Entry]] = [:]
  private var states: [TransactionID: State] = [:]
  private var undecided: Set<TransactionID> = []
  /// The own entries below this position have reached the quorum.
  var vouched = 0
  var applied: (TransactionID, TransactionOutcome) -> Void = { _, _ in }

  init(_ name: TopicName, in region: String) { (self.name, self.region) = (name, region) }

  var isWritable: Bool { standing.activeRegion == region && !standing.isFrozen }
  var hasUndecided: Bool { !undecided.isEmpty }

  func entries(of id: TransactionID) -> Int { states[id]?.entries ?? 0 }

  func isConfirmed(_ position: Int) -> Bool { !standing.hasSynchronousQuorum || position < vouched }

  @discardableResult func append(_ body: Entry.Body, of id: TransactionID?) -> Int {
    let place = Place(region: region, position: log.count)
    store(Entry(place: place, epoch: standing.epoch, id: id, body: body))
    return place.position
  }

  /// Nil if the topic refuses it.
  func write(_ body: Entry.Body, of id: TransactionID) -> Int? {
    guard isWritable, let state = states[id], state.outcome == nil, state.part.marker == nil,
      state.part.isLocal && state.part.epoch == standing.epoch || state.resumedIn == standing.epoch
    else { return nil }
    if case .intent(let input, _) = body, isTaken(input) { return nil }
    return append(body, of: id)
  }

  /// Whether a message must wait for a resume record. If so, the part's reports ask for one.
  func holdsMessage(of id: TransactionID) -> Bool {
    guard undecided.contains(id), let state = states[id], state.part.marker == nil, state.part.epoch < standing.epoch,
      standing.entry(after: state.part.epoch) == .drained, state.resumedIn != standing.epoch
    else { return false }
    states[id]!.part.awaitsResume = true
    return true
  }

  func store(_ entry: Entry) {
    received[entry.place.region, default: []].append(entry)
    guard let id = entry.id else { return log.append(entry) }
    if standing.activeRegion == region, entry.epoch < standing.epoch { return }
    log.append(entry)
    if states[id] == nil {
      let origin = entry.place.region
      states[id] = State(
        part: TransactionPart(id: id, topic: name, region: origin, epoch: entry.epoch, isLocal: origin == region))
      undecided.insert(id)
    }
    var state = states[id]!
    if state.part.begin == nil, entry.epoch < state.part.epoch {
      (state.part.region, state.part.epoch) = (entry.place.region, entry.epoch)
    }
    switch entry.body {
    case .resume: if entry.place.region == region { (state.resumedIn, state.part.awaitsResume) = (entry.epoch, nil) }
    case .begin(let begin): state.part.begin = begin
    case .message:
      state.firstMessage = state.firstMessage ?? entry
      state.part.messages += 1
      state.entries += 1
    case .intent(let input, let horizon):
      (state.part.hasIntents, state.horizon) = (true, horizon)
      state.inputs.append(input)
      state.entries += 1
    case .marker(let outcome, let participants, let entries):
      guard entry.epoch >= state.part.marker?.epoch ?? 0 else { break }
      state.part.marker = .init(
        outcome: outcome, epoch: entry.epoch, region: entry.place.region,
        participants: participants[region] ?? TransactionLimits.participants + 1)
      (state.expected, state.markerPosition) = (entries, entry.place.position)
    }
    states[id] = state
  }

  func perform(_ order: ParticipantOrder) -> ParticipantReply {
    switch order {
    case .enrol(let id, let role, let openedAtMs, let deadlineMs, let epoch, let isAtomic, _):
      if standing.epoch > epoch { return .superseded(epoch: standing.epoch) }
      guard isWritable else { return .retry(reason: "frozen") }
      if let outcome = states[id]?.outcome { return .decided(outcome, destinations: destinations) }
      if let marker = states[id]?.part.marker, marker.region == region {
        return .decided(marker.outcome, destinations: destinations)
      }
      if states[id]?.part.isLocal == false { return .refused(TransactionError(.invalidStatus, "ended")) }
      if states[id] == nil {
        let begin = TransactionRecord.Begin(
          role: role, openedAtMs: openedAtMs, deadlineMs: deadlineMs, isAtomic: isAtomic,
          isSynchronous: standing.hasSynchronousQuorum)
        append(.begin(begin), of: id)
      }
      return .enrolled(destinations: destinations)
    case .resume(let id, let epoch):
      if isWritable, epoch == standing.epoch, holdsMessage(of: id) { append(.resume, of: id) }
    case .mark(let id, let outcome, let epoch, let isImmediate, let participants):
      guard undecided.contains(id), let state = states[id] else { return .applied }
      if standing.epoch > epoch { return .superseded(epoch: standing.epoch) }
      guard isWritable else { return .retry(reason: "frozen") }
      if state.part.marker?.epoch != epoch {
        append(.marker(outcome, participants: participants, entries: state.entries), of: id)
      }
      guard isImmediate else { return isConfirmed(states[id]!.markerPosition) ? .held : .retry(reason: "no quorum") }
      end(id, outcome, isDurable: true)
    case .resolve(let id, let outcome, _): if undecided.contains(id) { end(id, outcome, isDurable: false) }
    }
    return .applied
  }

  private var destinations: [String] { ModelMesh.regions.filter { $0 != region } }

  private func end(_ id: TransactionID, _ outcome: TransactionOutcome, isDurable: Bool) {
    (states[id]!.outcome, states[id]!.isDurable) = (outcome, isDurable)
    undecided.remove(id)
    applied(id, outcome)
  }

  /// Loses the outcomes that came by `resolve` since the last snapshot.
  func crash() {
    for (id, state) in states where !state.isDurable {
      states[id]!.outcome = nil
      undecided.insert(id)
    }
  }

  func snapshot() { for (id, state) in states where state.outcome != nil { states[id]!.isDurable = true } }

  var parts: [TransactionPart] {
    undecided.sorted().map { id in
      let state = states[id]!
      var part = state.part
      (part.enteredEpoch, part.destinations) = (standing.epoch, destinations)
      if state.entries < state.expected { part.contents = .awaited }
      guard part.hasIntents else { return part }
      for (otherID, other) in states where otherID != id {
        guard let first = other.firstMessage else { continue }
        let isInput =
          first.place.region == part.region && first.epoch == part.epoch && first.place.position <= state.horizon
        if other.outcome == nil, isInput || first.epoch < part.epoch { part.awaitsInputs = true }
        if other.outcome == .void, isInput { part.contents = .broken }
      }
      return part
    }
  }

  /// What a reader gets.
  var visible: [(place: Place, index: Int, value: Int)] {
    var result: [(place: Place, index: Int, value: Int)] = []
    for (index, entry) in log.enumerated() {
      guard case .message(let value) = entry.body else { continue }
      guard let outcome = entry.id == nil ? .committed : states[entry.id!]!.outcome else { break }
      if outcome == .committed { result.append((entry.place, index, value)) }
    }
    return result
  }

  private func isTaken(_ input: Place) -> Bool {
    states.values.contains { ($0.outcome == nil || $0.outcome == .committed) && $0.inputs.contains(input) }
  }

  /// What the subscription dispatches next.
  var next: (place: Place, index: Int, value: Int)? {
    let isBlocked = undecided.contains { states[$0]!.part.hasIntents && states[$0]!.part.epoch != standing.epoch }
    return isBlocked ? nil : visible.first { !isTaken($0.place) }
  }
}

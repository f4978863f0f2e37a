import Catalog
import PulsarWire
import Testing

@testable import Transactions

/// One coordinator, whose every input a test gives by hand.
final class CoordinatorBench {
  static let a = try! TopicName("bank/ledger/a")
  static let b = try! TopicName("bank/ledger/b")
  static let other = try! TopicName("bank/audit/c")
  static let foreign = TransactionID(coordinator: 0, number: 9 << 47 | 5)

  var state: CoordinatorState
  var nowMs: Int64 = 1_800_000_000_000
  var standings: [NamespaceName: NamespaceStanding] = [:]
  var writesAtOnce = true
  var log: [CoordinatorRecord] = []
  private var unwritten: [CoordinatorRecord] = []
  private var actions: [CoordinatorAction] = []
  private var requests: UInt64 = 0
  private(set) var answers: [UInt64: CoordinatorAnswer] = [:]

  var standing: NamespaceStanding {
    get { standings[Self.a.namespace] ?? NamespaceStanding() }
    set { standings[Self.a.namespace] = newValue }
  }

  init(
    region: String = "us", _ standing: NamespaceStanding = NamespaceStanding(),
    _ change: (inout CoordinatorSettings) -> Void = { _ in }
  ) {
    var settings = CoordinatorSettings(number: 0, region: region, tag: 1)
    change(&settings)
    state = CoordinatorState(settings: settings)
    self.standing = standing
  }

  func handle(_ event: CoordinatorEvent) {
    var lists = false
    for action in state.handle(event, nowMs: nowMs, standing: { standings[$0] ?? NamespaceStanding() }) {
      switch action {
      case .log(let record): unwritten.append(record)
      case .answer(let number, let answer): #expect(answers.updateValue(answer, forKey: number) == nil)
      case .listNamespaces: lists = true
      default: actions.append(action)
      }
    }
    if writesAtOnce, !unwritten.isEmpty { write() }
    if lists { handle(.listed(standings.filter { $0.value.activeRegion != nil }.map(\.key))) }
  }

  func write() {
    let count = unwritten.count
    log += unwritten
    unwritten = []
    handle(.logged(count: count))
  }

  func reload() {
    (state, unwritten, actions) = (CoordinatorState(settings: state.settings), [], [])
    for record in log { state.replay(record) }
    handle(.tick)
  }

  func pass(ms: Int64) {
    nowMs += ms
    handle(.tick)
  }

  @discardableResult func send(_ request: CoordinatorRequest, by role: String = "app", isSuperuser: Bool = false)
    -> UInt64
  {
    requests += 1
    let number = requests
    handle(.request(number, request, by: TransactionCaller(role: role, isSuperuser: isSuperuser)))
    return number
  }

  func result(_ number: UInt64) -> CoordinatorAnswer? { answers[number] }

  func refusal(_ number: UInt64) -> TransactionError.Kind? {
    if case .refused(let error) = answers[number] { error.kind } else { nil }
  }

  /// Opens a transaction and enrols the topics.
  func open(_ topics: [TopicName] = [], timeoutMs: Int64 = 60_000) throws -> TransactionID {
    let number = send(.open(timeoutMs: timeoutMs))
    let opened: TransactionID? = if case .done(let id) = answers[number] { id } else { nil }
    let id = try #require(opened)
    if !topics.isEmpty { send(.add(id, topics: topics)) }
    reply(.enrolled(destinations: ["eu"]))
    return id
  }

  func take<Value>(_ match: (CoordinatorAction) -> Value?) -> [Value] {
    defer { actions.removeAll { match($0) != nil } }
    return actions.compactMap(match)
  }

  /// Answers the orders so far, and returns them.
  @discardableResult func reply(_ reply: ParticipantReply, except: [TopicName: ParticipantReply] = [:])
    -> [ParticipantOrder]
  {
    let orders = take { if case .order(let topic, let order) = $0 { (topic, order) } else { nil } }
    for (topic, order) in orders { handle(.replied(topic, order, except[topic] ?? reply)) }
    return orders.map(\.1)
  }

  /// Answers the questions so far, and returns them.
  @discardableResult func answer(_ answer: (RegionQuestion.Body) -> RegionAnswer) -> [RegionCall] {
    let calls = take { if case .ask(let call) = $0 { call } else { nil } }
    for call in calls { handle(.answered(call, answer(call.question.body))) }
    return calls
  }

  func survey(_ parts: [TransactionPart]?) {
    let surveys = take { if case .survey(let survey) = $0 { survey } else { nil } }
    #expect(surveys.count == 1)
    for survey in surveys { handle(.surveyed(survey, parts)) }
  }

  /// A part that `us` wrote in epoch 0, of a transaction with two topics.
  static func part(
    _ topic: TopicName, _ marker: TransactionOutcome?, id: TransactionID = foreign,
    _ change: (inout TransactionPart) -> Void = { _ in }
  ) -> TransactionPart {
    var part = TransactionPart(id: id, topic: topic, region: "us", epoch: 0, isLocal: false)
    part.begin = .init(
      role: "app", openedAtMs: 1_800_000_000_000, deadlineMs: 1_800_003_600_000, isAtomic: true, isSynchronous: true)
    part.marker = marker.map { .init(outcome: $0, epoch: 0, region: "us", participants: 2) }
    (part.messages, part.enteredEpoch, part.destinations) = (3, 1, ["us"])
    change(&part)
    return part
  }
}

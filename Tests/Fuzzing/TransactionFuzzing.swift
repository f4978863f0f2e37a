import Bytes
import Catalog
import Protobuf
import PulsarWire
import Subscriptions
import TopicLog
import Transactions
@testable import Broker
@testable import Topics

/// What clients and other regions send about transactions, from its bytes into a running coordinator.
struct TransactionFuzzing {
  private static let topic: TopicName = try! TopicName("a/b/t")
  /// The first that the coordinator issues.
  private static let id: TransactionID = TransactionID(coordinator: 0, number: 1)

  private var state: CoordinatorState = CoordinatorState(settings: CoordinatorSettings(number: 0, region: "us", tag: 0))
  private var buffer: TransactionBuffer = TransactionBuffer()
  private var standing: NamespaceStanding = NamespaceStanding()
  private var calls: [RegionCall] = []
  private var nowMs: Int64 = 1000
  private var step: UInt64 = 0

  /// Each item is a byte that chooses its kind and the failover state, a byte with its length, and its body.
  static func messages(_ bytes: [UInt8]) throws {
    var (region, rest): (TransactionFuzzing, ArraySlice<UInt8>) = (TransactionFuzzing(), bytes[...])
    while let choice: UInt8 = rest.popFirst(), let length: Int = rest.popFirst().map(Int.init) {
      try region.take(Array(rest.prefix(length)), choice: Int(choice))
      rest = rest.dropFirst(length)
    }
    let checkpoint: [CoordinatorRecord] = region.state.checkpoint()
    let read: [CoordinatorRecord]? = try? CoordinatorLog.entries(of: checkpoint).flatMap(CoordinatorLog.records)
    precondition(read == checkpoint, "the coordinator could not be loaded again")
    precondition(
      TransactionBuffer(decoding: region.buffer.encode()) == region.buffer, "the topic could not be loaded again")
  }

  private mutating func take(_ body: [UInt8], choice: Int) throws {
    step += 1
    standing = NamespaceStanding(epoch: choice >> 6, activeRegion: ["us", "eu", nil, "us"][choice >> 3 & 3])
    standing.hasSynchronousQuorum = choice & 32 != 0
    switch choice & 7 {
    case 0: try command(body)
    case 1:
      guard case .question(let question) = try PolicyJSON.decode(CoordinatorLink.Call.self, from: body, what: "call"),
        question.isWellFormed
      else { throw Refusal() }
      handle(.question(step, question))
    case 2:
      let answer: RegionAnswer = try PolicyJSON.decode(RegionAnswer.self, from: body, what: "answer")
      for call in exchange(&calls, with: []) { handle(.answered(call, answer)) }
    case 3:
      try LinkFuzzing.roundTrip(body, { try CoordinatorLog.records(in: $0) }, { CoordinatorLog.entries(of: $0)[0] })
    default: try record(body, type: [.begin, .intent, .commit, .abort][choice & 3])
    }
    nowMs += 3000
    handle(.tick)
  }

  private mutating func command(_ body: [UInt8]) throws {
    guard let (command, _) = try TransactionCommand.decode(ProtoBaseCommand(serializedBytes: body)) else {
      throw Refusal()
    }
    let request: CoordinatorRequest
    switch command {
    case .connect: return
    case .open(_, let timeoutMs): request = .open(timeoutMs: Int64(clamping: timeoutMs))
    case .addTopics(let id, let names): request = .add(id, topics: try names.map { try TopicName($0) })
    case .addSubscriptions(let id, let all): request = .add(id, topics: try all.map { try TopicName($0.topic) })
    case .end(let id, let commits): request = .end(id, commits: commits)
    }
    handle(.request(step, request, by: TransactionCaller(role: "app")))
  }

  /// A replicated record, which the topic stores and reports.
  private mutating func record(_ body: [UInt8], type: TransactionMarkerType) throws {
    guard let record = TransactionRecord(decoding: ByteBuffer(bytes: body), markerType: type.rawValue) else {
      throw Refusal()
    }
    var effects: [TransactionBuffer.Effect] = []
    let entry: TransactionEntry = TransactionEntry(id: Self.id, content: .record(record), isAtomic: true)
    buffer.store(entry, at: Position(ledgerID: 1, entryID: Int64(step)), effects: &effects)
    guard let open: OpenPart = buffer.open[Self.id] else { return }
    if case .intent(let intent) = record {
      let horizon: Position = try IntentBody(decoding: intent.body).claim.horizon
      let merged: IntentBody? = open.intents.merged().last.flatMap { try? IntentBody(decoding: $0.intent.body) }
      precondition(merged.map { $0.claim.horizon >= horizon } == true, "a merge loses acknowledgements")
    }
    var part: TransactionPart = TransactionPart(id: Self.id, topic: Self.topic, region: "eu", epoch: 0, isLocal: false)
    (part.begin, part.hasIntents, part.arrivedAtMs, part.enteredEpoch) = (
      open.begin, !open.intents.isEmpty, 1000, standing.epoch
    )
    part.marker = open.marker.map {
      TransactionPart.Marker(
        outcome: $0.record.outcome, epoch: 0, region: "eu", participants: $0.record.participants["us"] ?? 0)
    }
    handle(.reported([part]))
  }

  private mutating func handle(_ event: CoordinatorEvent) {
    var queue: ArraySlice<CoordinatorEvent> = [event]
    while let event: CoordinatorEvent = queue.popFirst() {
      for action in state.handle(event, nowMs: nowMs, standing: { [standing] _ in standing }) {
        switch action {
        case .log: queue.append(.logged(count: 1))
        case .order(let topic, let order):
          let reply: ParticipantReply = if case .enrol = order { .enrolled(destinations: ["eu"]) } else { .applied }
          queue.append(.replied(topic, order, reply))
        case .ask(let call): calls.append(call)
        case .survey(let survey): queue.append(.surveyed(survey, []))
        case .checkArrival(let check): queue.append(.checked(check, .delivered(lastGapMs: nil)))
        case .listNamespaces: queue.append(.listed([Self.topic.namespace]))
        case .answer, .respond: break
        }
      }
    }
  }
}

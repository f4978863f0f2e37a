import Catalog
import PulsarWire

@testable import Transactions

/// A region of ``ModelMesh``: its topics, and a careless host for one coordinator.
final class ModelRegion {
  let name: String
  let topics: [ModelTopic]
  private(set) var state: CoordinatorState
  private unowned let mesh: ModelMesh
  private var entries: [[UInt8]] = []
  private var unwritten: [CoordinatorRecord] = []
  private var generation = 0
  private var requests: UInt64 = 0
  private var clients: [UInt64: (CoordinatorAnswer) -> Void] = [:]
  private var askers: [UInt64: (RegionAnswer) -> Void] = [:]
  var isCutOff = false
  var standing = NamespaceStanding() { didSet { for topic in topics { topic.standing = standing } } }

  init(_ name: String, tag: UInt16, mesh: ModelMesh) {
    (self.name, self.mesh) = (name, mesh)
    topics = ModelMesh.topics.map { ModelTopic($0, in: name) }
    state = CoordinatorState(settings: CoordinatorSettings(number: 0, region: name, tag: tag))
  }

  func request(_ request: CoordinatorRequest, then: @escaping (CoordinatorAnswer) -> Void) {
    requests += 1
    clients[requests] = then
    handle(.request(requests, request, by: TransactionCaller(role: "app")))
  }

  func report(_ topic: ModelTopic) {
    guard topic.hasUndecided else { return }
    let parts = topic.parts
    if !mesh.isUnlucky { later { [self] in handle(.reported(parts)) } }
  }

  /// Some of the writes in flight survive, and so may the start of a checkpoint.
  func crash() throws {
    let written = unwritten + (mesh.chance(0.3) ? state.checkpoint() : [])
    entries += CoordinatorLog.entries(of: Array(written.prefix(mesh.pick(0...written.count))))
    let (lostClients, lostAskers) = (clients, askers)
    (unwritten, clients, askers) = ([], [:], [:])
    generation += 1
    state = CoordinatorState(settings: state.settings)
    for entry in entries { for record in try CoordinatorLog.records(in: entry) { state.replay(record) } }
    handle(.tick)
    for key in lostClients.keys.sorted() { lostClients[key]!(.unavailable(reason: "crashed")) }
    for key in lostAskers.keys.sorted() { lostAskers[key]!(.unavailable(reason: "crashed")) }
  }

  func checkpoint() {
    let count = unwritten.count
    entries += CoordinatorLog.entries(of: unwritten)
    entries = entries.suffix(mesh.pick(0...entries.count)) + CoordinatorLog.entries(of: state.checkpoint())
    unwritten = []
    handle(.logged(count: count))
  }

  func handle(_ event: CoordinatorEvent) {
    var view = standing
    view.peers = ModelMesh.regions.filter { $0 != name }
    for action in state.handle(event, nowMs: mesh.nowMs, standing: { _ in view }) {
      mesh.trace("\(name): \(action)")
      perform(action)
    }
  }

  private func later(_ work: @escaping () -> Void) {
    mesh.later { [self, generation] in if generation == self.generation { work() } }
  }

  private func perform(_ action: CoordinatorAction) {
    let generation = generation
    func give(_ event: CoordinatorEvent) { if generation == self.generation { later { [self] in handle(event) } } }
    switch action {
    case .log(let record):
      unwritten.append(record)
      later { [self] in
        guard !unwritten.isEmpty else { return }
        entries += CoordinatorLog.entries(of: [unwritten.removeFirst()])
        handle(.logged(count: 1))
      }
    case .answer(let number, let answer):
      let client = clients.removeValue(forKey: number)!
      mesh.later { client(answer) }
    case .respond(let number, let answer):
      let asker = askers.removeValue(forKey: number)!
      mesh.later { asker(answer) }
    case .order(let name, let order):
      let topic = topics.first { $0.name == name }!
      if mesh.isUnlucky { mesh.later(isSlow: true) { _ = topic.perform(order) } }
      mesh.later { [self] in
        let reply = mesh.isUnlucky ? nil : topic.perform(order)
        give(.replied(name, order, (mesh.isUnlucky ? nil : reply) ?? .retry(reason: "lost")))
      }
    case .ask(let call):
      let peer = mesh[call.region]
      mesh.later(isSlow: mesh.isUnlucky) { [self] in
        let lost = CoordinatorEvent.answered(call, .unavailable(reason: "lost"))
        guard !isCutOff, !peer.isCutOff, !mesh.isUnlucky else { return give(lost) }
        peer.requests += 1
        peer.askers[peer.requests] = { [self] in give(mesh.isUnlucky ? lost : .answered(call, $0)) }
        peer.handle(.question(peer.requests, call.question))
      }
    case .survey(let survey):
      later { [self] in give(.surveyed(survey, mesh.isUnlucky ? nil : topics.flatMap(\.parts))) }
    case .checkArrival(let check):
      let isDelivered = check.regions.allSatisfy { mesh.isDelivered(from: mesh[$0], to: self) }
      give(.checked(check, isDelivered ? .delivered(lastGapMs: nil) : .pending))
    case .listNamespaces: give(.listed([ModelMesh.topics[0].namespace]))
    }
  }
}

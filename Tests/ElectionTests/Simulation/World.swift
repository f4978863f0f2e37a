@testable import Election

enum Shape: CaseIterable {
  case witness, threeRegions
}

/// Three voters with real electors, their disks and clocks, and the network between them. The third is `c`.
final class World {
  static let step: Milliseconds = 100

  let policy: ElectionPolicy
  let namespaces: [String]
  let machines: [Machine]
  var dice: Dice
  var referees: [Referee]
  /// Links by sender and receiver, as in "ab".
  var cuts: Set<String> = []
  var delays: [String: ClosedRange<Int>] = [:]
  var duplicates = false
  var clocksHaveStopped = false
  var confirms = true
  private(set) var now: Milliseconds = 0
  private(set) var audit: [(voter: String, decision: ElectionDecision)] = []
  private var busySteps = 0
  private var wire: [Milliseconds: [(from: Int, to: Int, packet: Packet)]] = [:]

  var a: Machine { machines[0] }
  var b: Machine { machines[1] }
  var c: Machine { machines[2] }
  var violation: String? { referees.compactMap(\.violation).first }
  var server: String? { referees[0].server.map { machines[$0].name } }
  var isFlowing: Bool { referees.allSatisfy { now - $0.lastReceipt <= 2000 } }

  /// Returns when the standbys are eligible and the wait after the start is over. Namespaces alternate between regions.
  init(
    _ shape: Shape = .witness, seed: UInt64 = 0, namespaces count: Int = 1,
    _ adjust: (inout ElectionPolicy) -> Void = { _ in }
  ) {
    var policy = ElectionPolicy(
      regions: shape == .witness ? ["a", "b"] : ["a", "b", "c"], witness: shape == .witness ? "c" : nil,
      continuesAlone: true)
    adjust(&policy)
    (self.policy, dice) = (policy, Dice(state: seed))
    namespaces = (0..<count).map { "n\($0)" }
    machines = ["a", "b", "c"].enumerated().map { Machine(index: $0, name: $1, namespaces: count) }
    referees = Array(repeating: Referee(), count: count)
    for machine in machines { restart(machine) }
    for index in 0..<count {
      let mandate = Mandate(holder: policy.regions[index % policy.regions.count], policy: policy, home: 1)
      for machine in machines { command(machine, .enable(mandate), namespace: index) }
    }
    run(seconds: 10 + Double(dice.below(10)) / 10)
  }

  func mandate(at machine: Machine) -> Mandate<Int>? { machine.disk[namespaces[0]]?.mandate }
  func decisions(of voter: String) -> [ElectionDecision] { audit.filter { $0.voter == voter }.map(\.decision) }
  func isolate(_ name: String) { for other in machines { cuts.formUnion([name + other.name, other.name + name]) } }

  func crash(_ machine: Machine) {
    (machine.elector, machine.write, machine.inbox, machine.catchUps) = (nil, nil, [], [])
  }

  /// In a region, this is a change of the leader broker. The other broker keeps what it has borrowed.
  func restart(_ machine: Machine, losingDisk: Bool = false) {
    crash(machine)
    if losingDisk { machine.disk = [:] }
    machine.elector = Elector(
      name: machine.name, run: dice.next(), stored: machine.disk, leadsUntil: .distantFuture, now: machine.clock)
  }

  func heal() {
    (cuts, delays) = ([], [:])
    for machine in machines {
      (machine.isPaused, machine.isSick, machine.writeDelay, machine.loanDelay) = (false, false, 0, 0)
      if machine.elector == nil { restart(machine) }
    }
  }

  func command(_ machine: Machine, _ command: ElectionCommand<Int>, namespace: Int = 0) {
    handle(.command(namespace: namespaces[namespace], command), at: machine)
  }

  /// Returns the longest time without a receipt in the first namespace, in seconds.
  @discardableResult
  func run(seconds: Double, until isDone: () -> Bool = { false }) -> Double {
    let end = now + Milliseconds(seconds * 1000)
    var longest: Milliseconds = 0
    while now < end, !isDone() {
      advance()
      longest = max(longest, now - referees[0].lastReceipt)
    }
    return Double(longest) / 1000
  }

  func send(_ packet: Packet, from: Machine, to: Machine) {
    let link = from.name + to.name
    guard !cuts.contains(link) else { return }
    for _ in 0..<(duplicates && dice.below(8) == 0 ? 2 : 1) {
      let steps = delays[link].map { $0.lowerBound + dice.below($0.count) } ?? 1
      post(packet, from: from, to: to, after: Milliseconds(steps) * Self.step)
    }
  }

  func post(_ packet: Packet, from: Machine, to: Machine, after delay: Milliseconds) {
    wire[now + delay, default: []].append((from.index, to.index, packet))
  }

  func machine(_ name: String) -> Machine { name == "a" ? a : name == "b" ? b : c }

  func handle(_ event: ElectionEvent<Int>, at machine: Machine) {
    guard !machine.isPaused else { return }
    for action in machine.elector?.handle(event, at: machine.clock) ?? [] {
      switch action {
      case .send(let message, let peer): send(.election(message), from: machine, to: self.machine(peer))
      case .store(let votes): machine.write = (votes, now + machine.writeDelay, false)
      case .audit(_, let decision): audit.append((machine.name, decision))
      case .perform(let namespace, let task): perform(task, in: namespaces.firstIndex(of: namespace)!, at: machine)
      }
    }
  }

  private func advance() {
    now += Self.step
    // A machine that wakes up answers its backlog at once. A storm lasts.
    busySteps = wire[now]?.count ?? 0 > 100 ? busySteps + 1 : 0
    if busySteps > 10 {
      referees[0].fail("a storm of messages at \(now) ms")
      wire = [:]
    }
    for (from, to, packet) in wire.removeValue(forKey: now) ?? [] where machines[to].elector != nil {
      machines[to].inbox.append((from, packet))
    }
    for machine in machines where !(machine.isPaused && machine.clockStops) {
      machine.clock = machine.clock + Self.step * machine.rate / 100
      machine.borrowerClock = machine.borrowerClock + Self.step * machine.borrowerRate / 100
    }
    for machine in machines where !machine.isPaused {
      continueWrite(machine)
      let inbox = machine.inbox
      machine.inbox = []
      for (from, packet) in inbox { receive(packet, from: machines[from], at: machine) }
      if now % 200 == 0 { handle(now % 1000 == 0 ? .writeCheck(passed: !machine.isSick) : .tick, at: machine) }
    }
    serve()
  }

  /// A crash can come before the write, or between the write and its answer.
  private func continueWrite(_ machine: Machine) {
    guard let write = machine.write, now >= write.at else { return }
    if write.isDone {
      machine.write = nil
      return handle(.stored, at: machine)
    }
    for (namespace, vote) in write.votes { machine.disk[namespace] = vote }
    machine.write = (write.votes, now + machine.writeDelay, true)
  }
}

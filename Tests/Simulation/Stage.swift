import EventLoops
import Telemetry

/// What all parts of one run share: the world, the dice, the log, and the first rule that was broken.
final class Stage: LogHandler, @unchecked Sendable {
  /// The wall clock at the zero of ``now``.
  private static let zeroMs: Int64 = 1_699_999_999_000

  let world: World
  /// For the plot: features, operations and faults. The other two streams keep it from changing with each added request.
  let dice: Dice
  /// For what applications send and acknowledge.
  let workload: Dice
  /// For packets, disks and stores.
  let network: Dice
  let tally = Tally()
  /// For what belongs to no process: faults, disks, the network, the metadata servers.
  let loop: any EventLoop
  private(set) var violation: Violation?
  /// Sums up the log: two runs with the same digest were the same.
  private(set) var digest: UInt64 = 0
  /// Is called whenever ``run(atMost:until:)`` has advanced the time.
  var afterStep: () -> Void = {}
  private var lines = 0
  private var excused: Set<String> = []
  let isVerbose: Bool

  init(seed: UInt64, isVerbose: Bool) {
    world = World(seed: seed, wallClockMs: Self.zeroMs + 1000)
    (dice, workload, network) = (Dice(seed), Dice(seed).fork(), Dice(seed).fork().fork())
    loop = world.makeLoop()
    self.isVerbose = isVerbose
    // Crashed processes stop in the middle of tasks, which cannot be freed: so their world stays, too.
    _ = Unmanaged.passRetained(self)
  }

  var now: NIODeadline { world.now }
  /// What a correct wall clock shows.
  var nowMs: Int64 { Self.zeroMs + Int64(now.uptimeNanoseconds / 1_000_000) }

  /// A wall clock's time as the log shows it.
  static func show(_ timeMs: Int64) -> String { "\(timeMs - zeroMs) ms" }

  /// Runs `body` later, on `loop` or outside of all processes.
  func after(_ delay: TimeAmount, on loop: (any EventLoop)? = nil, _ body: @escaping () -> Void) {
    let body = OneThread(body)
    (loop ?? self.loop).scheduleTask(in: delay) { body.value() }
  }

  func milliseconds(_ range: ClosedRange<Int>) -> TimeAmount { dice.milliseconds(range) }
  func microseconds(_ range: ClosedRange<Int>) -> TimeAmount { dice.microseconds(range) }

  /// Lets time pass until nothing is `missing`; throws what still is after `limit`, or the rule that was broken meanwhile.
  func run(atMost limit: TimeAmount, until missing: () -> String?) throws(Violation) {
    let end = now + limit
    while violation == nil, let what = missing() {
      if now >= end { fail("Not done in time: \(what)") } else { world.advanceTime(by: .milliseconds(250)) }
      afterStep()
    }
    if let violation { throw violation }
  }

  /// Lets time pass, until `isDone` or the limit.
  func wait(_ limit: TimeAmount, until isDone: () -> Bool = { false }) throws(Violation) {
    let end: NIODeadline = now + limit
    try run(atMost: limit) { now >= end || isDone() ? nil : "waiting" }
  }

  /// Records that a documented rule exempts one message or transaction from a check, and returns whether one does.
  @discardableResult
  func excuse(_ subject: @autoclosure () -> String, by excuse: Excuse?, if applies: Bool = true) -> Bool {
    guard let excuse, applies else { return false }
    let line: String = "EXCUSE \(excuse) for \(subject()): \(excuse.rule)"
    guard excused.insert(line).inserted else { return true }
    tally.note("excuse \(excuse)")
    note(line)
    return true
  }

  func fail(_ text: String) {
    guard violation == nil else { return }
    note("BROKEN: \(text)")
    violation = Violation("\(text) (line \(lines) of the log)")
  }

  func note(_ line: String) {
    guard violation == nil else { return }
    lines += 1
    digest = (digest ^ UInt64(truncatingIfNeeded: line.hashValue) ^ now.uptimeNanoseconds) &* 0x100_0000_01b3
    if isVerbose { print(lines, "\(now.uptimeNanoseconds / 1_000_000) ms", line) }
  }

  func logger(_ name: String) -> Logger { Logger(label: name) { _ in self } }

  var initialLevel: Logger.Level { .debug }

  func log(_ entry: Logger.Entry) {
    note("\(entry.label): \(entry.message) " + entry.metadata.map { "\($0)=\($1)" }.sorted().joined(separator: " "))
    // No disk here damages what was synced, and the other replicas would hide the loss.
    if entry.level == .critical, "\(entry.message)".hasPrefix("acknowledged entries are damaged") {
      fail("\(entry.label) has acknowledged entries that were not durable")
    }
  }
}

import CLinux
import Synchronization

/// The event loop, in real time with a thread of its own, or in the virtual time of a `World`.
///
/// What the loop hands to itself goes to `queue` without a lock. Others put into `mailbox`; the loop takes all of that
/// at once, and before it appends something of its own, so that causes stay before effects.
final class Loop: EventLoop, @unchecked Sendable {
  /// How much runs before descriptors are looked at again.
  private static let batch = 1024

  // Under the lock.
  private let lock = NIOLock()
  @exclusivity(unchecked) private var mailbox = WorkQueue()
  private var isClosed = false
  /// A thread runs what comes after the end.
  private var isServed = false

  private let hasMail = Atomic(false)
  private let isAsleep = Atomic(false)
  /// Set once the loop is ending, and while its simulated process is stopped.
  let isStopped: Atomic<Bool> = Atomic(false)
  private let hasEnded = ConditionLock(value: false)

  // On the loop only, and never across a call of what the loop runs: checks of exclusive access would double the cost.
  @exclusivity(unchecked) private var queue = WorkQueue()
  /// For the next turn.
  @exclusivity(unchecked) private var later = WorkQueue()
  @exclusivity(unchecked) private var timers = TimerHeap()
  @exclusivity(unchecked) private var turnEndHandlers: [any TurnEndHandler] = []
  @exclusivity(unchecked) private var isEnding = false
  private let descriptors: Descriptors?
  private unowned let world: World?
  /// The simulated process that it belongs to.
  unowned let process: VirtualProcess?
  let id: Int
  /// Loops in real time count downwards, those of a world upwards.
  private static let lastID = Atomic(0)

  /// A loop in real time; `start` gives it a thread.
  init() {
    descriptors = Descriptors()
    world = nil
    process = nil
    id = Self.lastID.subtract(1, ordering: .relaxed).newValue
  }

  /// A loop that `world` runs.
  init(world: World, id: Int, process: VirtualProcess?) {
    self.id = id
    self.process = process
    descriptors = nil
    self.world = world
  }

  var now: NIODeadline { world?.now ?? .now() }
  var isAtRest: Bool { world.map { !$0.isRunning } ?? false }

  /// False if work that is pending on the loop may legitimately never complete.
  var isExpectedToRun: Bool {
    !isStopped.load(ordering: .relaxed) && (descriptors != nil || meridian_current_world() != nil)
  }

  // MARK: what comes in

  func execute(_ task: @escaping @Sendable () -> Void) { add(.closure(task)) }

  func executeIsolated(_ task: @escaping () -> Void) { add(.closure(task)) }

  /// A job of an actor that lives on this loop.
  func enqueue(_ job: consuming ExecutorJob) { add(.actorJob(UnownedJob(job))) }

  /// A job of a task that prefers this loop, and is on no actor.
  @_implements(TaskExecutor,enqueue(_:))
  func enqueueTask(_ job: consuming ExecutorJob) { add(.taskJob(UnownedJob(job))) }

  private func add(_ work: consuming Work) {
    if isCurrent {
      if hasMail.load(ordering: .relaxed) { takeMail() }
      queue.append(work)
    } else {
      send(work)
    }
  }

  private func send(_ work: consuming Work) {
    lock.lock()
    mailbox.append(work)
    hasMail.store(true, ordering: .sequentiallyConsistent)
    let needsServing = isClosed && !isServed
    if needsServing { isServed = true }
    lock.unlock()
    if let world {
      world.wake(self)
    } else if needsServing {
      SystemThread(name: "loop-ended") { self.serveAfterEnd() }
    } else if isAsleep.load(ordering: .sequentiallyConsistent),
      isAsleep.exchange(false, ordering: .sequentiallyConsistent)
    {
      descriptors?.wake()
    }
  }

  private func takeMail() {
    lock.lock()
    queue.takeAll(of: &mailbox)
    hasMail.store(false, ordering: .relaxed)
    lock.unlock()
  }

  // MARK: executor

  func asUnownedSerialExecutor() -> UnownedSerialExecutor { UnownedSerialExecutor(ordinary: self) }
  func asUnownedTaskExecutor() -> UnownedTaskExecutor { UnownedTaskExecutor(ordinary: self) }
  func isIsolatingCurrentContext() -> Bool? { inEventLoop }
  func checkIsolated() { preconditionInEventLoop() }

  // MARK: timers

  func scheduleTask(deadline: NIODeadline, _ task: @escaping @Sendable () throws -> Void) -> Scheduled<Void> {
    let timer = TaskTimer(deadline: deadline, task: task)
    insert(timer)
    return Scheduled(timer: timer, loop: self)
  }

  func scheduleRepeatedTask(
    initialDelay: TimeAmount, delay: TimeAmount, _ task: @escaping @Sendable (RepeatedTask) throws -> Void
  ) -> RepeatedTask {
    let timer = RepeatingTimer(deadline: now + initialDelay, delay: delay, task: task)
    insert(timer)
    return RepeatedTask(timer: timer, loop: self)
  }

  /// Any thread.
  func insert(_ timer: LoopTimer) {
    if isCurrent { insertHere(timer) } else { send(.timer(timer)) }
  }

  private func insertHere(_ timer: LoopTimer) {
    if isEnding || timer.isDropped { timer.drop() } else { timers.insert(timer) }
  }

  /// Any thread.
  func cancel(_ timer: LoopTimer) {
    guard inEventLoop else {
      let timer = UnsafeTransfer(timer)
      return execute { self.cancel(timer.value) }
    }
    timers.remove(timer)
    timer.drop()
  }

  // MARK: descriptors

  func register(_ descriptor: CInt, handler: any DescriptorHandler) throws {
    preconditionInEventLoop()
    guard let descriptors else { throw EventLoopError.unsupportedOperation }
    guard !isEnding else { throw EventLoopError.shutdown }
    try descriptors.register(descriptor, handler: handler)
  }

  func deregister(_ descriptor: CInt) {
    preconditionInEventLoop()
    descriptors?.deregister(descriptor)
  }

  func atEndOfTurn(_ handler: any TurnEndHandler) {
    assertInEventLoop()
    turnEndHandlers.append(handler)
  }

  func executeInNextTurn(_ task: @escaping @Sendable () -> Void) {
    assertInEventLoop()
    later.append(.closure(task))
  }

  // MARK: turns

  /// When the loop has something to do next; nil: only if somebody hands it something.
  var nextDue: NIODeadline? {
    hasWork ? .distantPast : timers.earliest
  }

  private var hasWork: Bool {
    !queue.isEmpty || !later.isEmpty || !turnEndHandlers.isEmpty || hasMail.load(ordering: .sequentiallyConsistent)
  }

  /// Runs timers that are due, then what waits, at most a batch of it, then what wants the end of the turn.
  func turn() {
    if !timers.isEmpty {
      let (now, limit) = (now, timers.order)
      while let timer = timers.popDue(now, before: limit) { timer.fire(on: self) }
    }
    if hasMail.load(ordering: .relaxed) { takeMail() }
    if !later.isEmpty { queue.takeAll(of: &later) }
    var left = Self.batch
    while left > 0 {
      guard let work = queue.popFirst() else {
        guard hasMail.load(ordering: .relaxed) else { break }
        takeMail()
        continue
      }
      left -= 1
      switch work {
      case .closure(let task): task()
      // A task goes on without another hop if what is said here is what it wants: no actor, and this loop.
      case .taskJob(let job): job.runSynchronously(on: asUnownedTaskExecutor())
      case .actorJob(let job):
        job.runSynchronously(isolatedTo: asUnownedSerialExecutor(), taskExecutor: asUnownedTaskExecutor())
      case .timer(let timer): insertHere(timer)
      }
    }
    guard !turnEndHandlers.isEmpty else { return }
    var handlers: [any TurnEndHandler] = []
    swap(&handlers, &turnEndHandlers)
    for handler in handlers { handler.turnEnds() }
    handlers.removeAll(keepingCapacity: true)
    if turnEndHandlers.isEmpty { swap(&handlers, &turnEndHandlers) }
  }

  // MARK: life of the thread

  func start(name: String) { SystemThread(name: name) { self.run() } }

  private func run() {
    meridian_set_loop(Unmanaged.passUnretained(self).toOpaque())
    while !isEnding {
      descriptors?.wait(nanoseconds: timeToWait())
      isAsleep.store(false, ordering: .relaxed)
      turn()
    }
    finish()
    meridian_set_loop(nil)
    hasEnded.lock()
    hasEnded.unlock(withValue: true)
  }

  /// How long the loop may sleep. From here on until it has slept, whoever sends it something wakes it.
  private func timeToWait() -> Int64 {
    if !queue.isEmpty || !later.isEmpty || !turnEndHandlers.isEmpty { return 0 }
    isAsleep.store(true, ordering: .sequentiallyConsistent)
    if hasMail.load(ordering: .sequentiallyConsistent) { return 0 }
    guard let earliest = timers.earliest else { return -1 }
    return max(0, (earliest - .now()).nanoseconds)
  }

  /// Ends the loop after what it has been given. Any thread.
  func end() { execute { self.isEnding = true } }

  /// Blocks until the loop has ended.
  func waitForEnd() {
    hasEnded.lock(whenValue: true)
    hasEnded.unlock()
  }

  private func finish() {
    isStopped.store(true, ordering: .relaxed)
    descriptors?.end()
    for timer in timers.removeAll() { timer.drop() }
    repeat {
      while hasWork { turn() }
    } while !lock.withLock {
      isClosed = mailbox.isEmpty
      return isClosed
    }
  }

  /// A task whose loop has ended must still come to its end, and a promise be kept: what arrives late runs here, one
  /// thing after the other as always. Timers do not run any more.
  private func serveAfterEnd() {
    meridian_set_loop(Unmanaged.passUnretained(self).toOpaque())
    defer { meridian_set_loop(nil) }
    repeat {
      while hasWork { turn() }
    } while !lock.withLock {
      isServed = !mailbox.isEmpty
      return !isServed
    }
  }
}

/// Carries a value to where it belongs.
@usableFromInline struct UnsafeTransfer<Value>: @unchecked Sendable {
  @usableFromInline let value: Value
  @inlinable init(_ value: consuming Value) { self.value = value }
}

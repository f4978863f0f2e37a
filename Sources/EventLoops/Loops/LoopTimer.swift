/// Something that a loop does at a time. Confined to its loop.
class LoopTimer {
  var deadline: NIODeadline
  /// Where it is in the loop's `TimerHeap`; negative: nowhere.
  var place = -1

  init(deadline: NIODeadline) { self.deadline = deadline }

  /// The time has come.
  func fire(on loop: Loop) {}
  /// It will not come: the timer was cancelled, or the loop has ended.
  func drop() {}
  /// Whether it was cancelled before it began to wait.
  var isDropped: Bool { false }
}

/// A closure that runs once.
final class TaskTimer: LoopTimer {
  private var task: (() throws -> Void)?

  init(deadline: NIODeadline, task: @escaping () throws -> Void) {
    self.task = task
    super.init(deadline: deadline)
  }

  override func fire(on loop: Loop) {
    let task = task.take()
    // Nobody waits for the result of a timer.
    try? task?()
  }
  override func drop() { task = nil }
  override var isDropped: Bool { task == nil }
}

/// A closure that runs until it is cancelled or throws.
final class RepeatingTimer: LoopTimer {
  private let delay: TimeAmount
  private var task: ((RepeatedTask) throws -> Void)?

  init(deadline: NIODeadline, delay: TimeAmount, task: @escaping (RepeatedTask) throws -> Void) {
    self.delay = delay
    self.task = task
    super.init(deadline: deadline)
  }

  override func fire(on loop: Loop) {
    guard let task else { return }
    do { try task(RepeatedTask(timer: self, loop: loop)) } catch { self.task = nil }
    guard self.task != nil else { return }
    deadline = loop.now + delay
    loop.insert(self)
  }
  override func drop() { task = nil }
  override var isDropped: Bool { task == nil }
}

/// The hold on a task that runs later. Letting go of it changes nothing.
public struct Scheduled<Value>: @unchecked Sendable {
  let timer: LoopTimer
  let loop: Loop

  /// The task does not run, if it has not begun. Any thread.
  public func cancel() { loop.cancel(timer) }
}

/// The hold on a task that runs again and again. Letting go of it changes nothing.
public final class RepeatedTask: @unchecked Sendable {
  private let timer: LoopTimer
  private let loop: Loop

  init(timer: LoopTimer, loop: Loop) {
    self.timer = timer
    self.loop = loop
  }

  /// The task does not run again. Any thread.
  public func cancel() { loop.cancel(timer) }
}

import Catalog
import Election
import EventLoops
import Telemetry

/// Runs an elector while this broker holds the ``ElectorSeat``. Confined to the parts' loop.
///
/// Without votes, it has no timer, and starts an elector only for a command or another voter's message.
final class ElectorHost: @unchecked Sendable {
  /// A store that refuses every write would otherwise be asked in a tight loop.
  private static let restartInterval: TimeAmount = .seconds(1)

  private let parts: ElectorRunner.Parts
  /// Nil for a broker that is alone in its region.
  private let seat: ElectorSeat?
  private var runner: ElectorRunner?
  private var starting: EventLoopFuture<ElectorRunner>?
  private var nextStart: NIODeadline = .distantPast
  private var ticks: RepeatedTask?
  private var writeCheck: Task<Void, Never>?
  private var isClosed: Bool = false

  init(_ parts: ElectorRunner.Parts, seat: ElectorSeat?) { (self.parts, self.seat) = (parts, seat) }

  func voteChanged(in namespace: NamespaceName) {
    runner?.voteChanged(in: namespace)
    seat?.compete(!parts.context.votes.isEmpty)
    guard !parts.context.votes.isEmpty, !isClosed else { return rest() }
    guard ticks == nil else { return }
    ticks = parts.loop.scheduleRepeatedTask(initialDelay: .zero, delay: .milliseconds(ElectionTiming.tick)) {
      [weak self] _ in self?.tick()
    }
  }

  /// Fails unless this broker holds the seat.
  func leadingRunner() -> EventLoopFuture<ElectorRunner> {
    runner?.handle(.tick)
    if let runner, !runner.isStopped { return parts.loop.makeSucceededFuture(runner) }
    runner = nil
    writeCheck.take()?.cancel()
    if let starting { return starting }
    guard !isClosed, let leads = leadership() else {
      return parts.loop.makeFailedFuture(
        BrokerError.notReady("This broker does not run its region's elector at the moment"))
    }
    let started: EventLoopPromise<ElectorRunner> = parts.loop.makePromise(of: ElectorRunner.self)
    let delay: TimeAmount = nextStart > .now() ? nextStart - .now() : .zero
    (starting, nextStart) = (started.futureResult, .now() + delay + Self.restartInterval)
    Task(on: parts.loop) { [self] in
      let result: Result<ElectorRunner, any Error>
      do {
        if delay > .zero { try await pause(for: .nanoseconds(delay.nanoseconds)) }
        result = .success(try await ElectorRunner(parts, leads: leads))
      } catch {
        parts.context.logger.debug("failed to start the elector", metadata: ["reason": "\(error)"])
        result = .failure(error)
      }
      parts.loop.execute { [self] in
        (starting, runner) = (nil, try? result.get())
        if isClosed { runner?.stop() } else { runner?.handle(.tick) }
        started.completeWith(result)
      }
    }
    return started.futureResult
  }

  func announceLeaving() { runner?.handle(.leaving) }

  /// Returns the write check, which ends soon.
  func close() -> Task<Void, Never>? {
    isClosed = true
    runner.take()?.stop()
    defer { rest() }
    return writeCheck
  }

  private func rest() {
    ticks.take()?.cancel()
    guard let check = writeCheck.take() else { return }
    check.cancel()
    runner?.handle(.writeCheck(passed: true))
  }

  private func tick() {
    // The next tick tries again.
    _ = leadingRunner()
    guard let runner, writeCheck == nil else { return }
    let (loop, gate): (any EventLoop, ClientGate) = (parts.loop, parts.context.clientGate)
    writeCheck = Task(on: loop) { [check = WriteCheck(loader: parts.context.loader, loop: loop)] in
      // A region that is closed to clients would win, and then serve nobody.
      await check.run { passed, took in
        loop.execute { runner.handle(.writeCheck(passed: passed && !gate.isClosed, took: took)) }
      }
    }
  }

  private func leadership() -> (@Sendable () -> Bool)? {
    guard let seat else { return { true } }
    return seat.tenure
  }
}

import EventLoops
import TestSupport
import Testing

@Suite(.oneCore) struct BackgroundShareTests {
  /// Grants pieces of 1,000 bytes.
  private let pacer = BackgroundPacer(minimumBytesPerSecond: 64_000)

  private final class Backlog: @unchecked Sendable {
    let share: BackgroundShare
    var left: Int

    init(_ bytes: Int, of pacer: BackgroundPacer, on loop: any EventLoop) {
      (share, left) = (BackgroundShare(of: pacer, on: loop), bytes)
      pump()
    }

    func pump() {
      while left > 0, let allowed = share.allowance(backlog: left, resume: { [weak self] in self?.pump() }) {
        share.used(min(left, allowed))
        left -= min(left, allowed)
      }
    }
  }

  /// Runs `body` in virtual time, after publishes of this size have begun.
  private func run(publishing bytes: Int = 100, _ body: @escaping @Sendable (any EventLoop) async throws -> Void) throws
  {
    let world = World()
    let loop = world.makeLoop()
    let isDone = try world.run(on: loop) {
      try await publish(bytes: bytes, forMs: 120)
      try await body(loop)
      return true
    }
    #expect(isDone == true)
  }

  private func publish(bytes: Int = 100, forMs time: Int) async throws {
    for _ in 0..<time / 10 {
      let start = NIODeadline.now()
      try await pause(for: TimeAmount.milliseconds(10))
      pacer.published(bytes, from: start, to: .now())
    }
  }

  @Test func largePublishesLimitNothing() throws {
    try run(publishing: 1 << 20) { loop in #expect(Backlog(1 << 30, of: pacer, on: loop).left == 0) }
  }

  @Test func backlogsShareTheRateUntilThePublishesEnd() throws {
    try run { loop in
      let backlogs = (0..<4).map { _ in Backlog(1_000_000, of: pacer, on: loop) }
      try await publish(forMs: 400)
      for backlog in backlogs { #expect((5000...8000).contains(1_000_000 - backlog.left)) }
      try await pause(for: TimeAmount.milliseconds(450))
      #expect(backlogs.allSatisfy { $0.left == 0 })
    }
  }

  @Test func backlogsThatEndWhileTheyWaitDelayNobody() throws {
    try run { loop in
      for _ in 0..<1000 { _ = Backlog(1_000_000, of: pacer, on: loop) }
      let backlog = Backlog(5000, of: pacer, on: loop)
      try await publish(forMs: 200)
      #expect(backlog.left == 0)
    }
  }

  @Test func aBacklogMayShrinkTwiceAsFastAsItGrows() throws {
    try run { loop in
      let other = Backlog(1_000_000, of: pacer, on: loop)
      let share = BackgroundShare(of: pacer, on: loop)
      var allowed = [share.allowance(backlog: 50_000, appended: 50_000) {}]
      for bytes in [50_000, 70_000] {
        share.used(bytes)
        allowed.append(share.allowance(backlog: 1 << 30, appended: 60_000) {})
      }
      #expect(allowed == [Int.max, 70_000, nil] && other.left > 0)
    }
  }

  @Test func aTaskWaitsForItsPieces() throws {
    try run { loop in
      let (share, start) = (BackgroundShare(of: pacer, on: loop), NIODeadline.now())
      for _ in 0..<9 { share.used(try await share.nextAllowance(appended: 0)) }
      let spent = NIODeadline.now() - start
      #expect(spent >= .milliseconds(120) && spent <= .milliseconds(130))
    }
  }
}

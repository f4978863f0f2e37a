import EventLoops
import TestSupport
import Testing

@testable import GeoReplication

@Suite(.oneCore) struct ConnectionWatchTests {
  private let start = NIODeadline.uptimeNanoseconds(1_000_000_000)

  /// The second in which a connection whose pings are never answered is declared dead.
  private func death(
    sendsSignals: Bool = true, queued: Int = 0, isHeard: Bool = false, progresses: Bool = false,
    pathDelay: TimeAmount = .zero, seconds: [Int64] = Array(1...100)
  ) -> Int64? {
    var watch = ConnectionWatch(timeout: .seconds(5), now: start)
    return seconds.first { second in
      let now = start + .seconds(second)
      let activity = ConnectionWatch.Activity(
        lastReceived: isHeard ? now : start, lastProgress: progresses ? now : start, sendsSignals: sendsSignals,
        writtenBytes: queued)
      defer { watch.pinged(second, writtenBytes: queued, now: now) }
      return watch.check(activity, pathDelay: pathDelay, now: now) != nil
    }
  }

  @Test func aFrozenBrokerIsNoticedAfterTheTimeout() {
    #expect(death() == 5)
    #expect(death(queued: 8 << 20) == 5)
    #expect(death(sendsSignals: false) == 5)
  }

  @Test func aSlowConnectionIsNotDead() {
    #expect(death(queued: 8 << 20, isHeard: true, progresses: true) == nil)
    #expect(death(pathDelay: .seconds(8)) == 13)
    #expect(death(sendsSignals: false, queued: 8 << 20) == 30)
  }

  @Test func aConnectionThatWorksInOneDirectionOnlyIsClosed() { #expect(death(isHeard: true) == 30) }

  @Test func aConnectionIsStalledUntilBothDirectionsHaveResumed() {
    var watch = ConnectionWatch(timeout: .seconds(5), now: start)
    let (limit, now) = (start + .milliseconds(2500), start + .milliseconds(4500))
    func isStalled(received: NIODeadline, progress: NIODeadline) -> Bool {
      let activity = ConnectionWatch.Activity(
        lastReceived: received, lastProgress: progress, sendsSignals: true, writtenBytes: 0)
      return watch.isStalled(activity, since: limit)
    }
    #expect(isStalled(received: start, progress: start))
    #expect(!isStalled(received: now, progress: start))
    for second in Int64(1)...4 { watch.pinged(second, writtenBytes: 0, now: start + .seconds(second)) }
    #expect(isStalled(received: now, progress: start))
    // The pings wait behind data that the broker is reading.
    #expect(!isStalled(received: now, progress: now))
    // This ping had arrived before the outage.
    watch.answered(1, now: now)
    #expect(isStalled(received: now, progress: start))
    watch.answered(2, now: now)
    #expect(!isStalled(received: now, progress: start))
  }

  @Test func aPauseOfThisProcessDoesNotCount() { #expect(death(seconds: [1, 2] + Array(40...50)) == 45) }

  @Test func attemptsBackOffWhileTheRemoteAcceptsAndDoesNotAnswer() {
    var state = LinkState(heartbeatTimeout: .seconds(5))
    _ = state.start(now: start)
    let intervals = (UInt64(1)...5).map { attempt in
      _ = state.accepted(attempt: attempt)
      defer { _ = state.retry(now: start) }
      return state.attemptInterval
    }
    #expect(intervals == [1, 2, 4, 4, 4].map { .seconds($0) })
  }

  @Test func onlyOneOfTheAttemptsOfAnOutageHandshakes() {
    var state = LinkState(heartbeatTimeout: .seconds(5))
    _ = state.start(now: start)
    for _ in 0..<9 { _ = state.retry(now: start) }
    let proceeding = [UInt64(7), 1, 10, 3].filter { state.accepted(attempt: $0) }
    #expect(proceeding == [7])
  }

  @Test func heartbeatsThatWaitBehindEntriesDoNotTakeTheLinkDown() {
    var state = LinkState(heartbeatTimeout: .seconds(5))
    _ = state.start(now: start)
    _ = state.connected(attempt: 1, now: start, nowMs: 100)
    let busyAt = start + .seconds(11)
    _ = state.tick(remote: "eu", busyAt: busyAt, now: start + .seconds(12), nowMs: 100)
    #expect(state.phase == .up)
    _ = state.tick(remote: "eu", busyAt: busyAt, now: start + .seconds(16), nowMs: 100)
    #expect(state.phase == .waiting)
  }
}

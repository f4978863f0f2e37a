import TestSupport
import EventLoops
import Testing

@testable import GeoReplication

@Suite(.oneCore) struct LinkStateTests {
  private let start = NIODeadline.uptimeNanoseconds(1_000_000_000)

  private func up() -> LinkState {
    var state = LinkState(heartbeatTimeout: .seconds(5))
    #expect(state.start(now: start) == [.connect(attempt: 1)])
    #expect(state.connected(attempt: 1, now: start, nowMs: 100) == [.announceUp, .ping(100)])
    return state
  }

  @Test func heartbeatsGiveRoundTripAndSkew() {
    var state = up()
    state.answered(number: 100, remoteClockMs: 1_140, now: start + .milliseconds(80))
    #expect(state.roundTrip == .milliseconds(80))
    #expect(state.clockSkewMs == 1_000)
    #expect(state.tick(remote: "eu", now: start + .seconds(1), nowMs: 1_100) == [.ping(1_100)])
    state.answered(number: 1_100, remoteClockMs: 9_999, now: start + .milliseconds(1_200))
    #expect(state.roundTrip == .milliseconds(200))
    #expect(state.shortestRoundTrip == .milliseconds(80))
    // A slow answer says less of the clock.
    #expect(state.clockSkewMs == 1_000)
  }

  @Test func anEarlierAttemptIsNotCurrentOnceTheAddressChanged() {
    var state = LinkState(heartbeatTimeout: .seconds(5))
    #expect(state.start(now: start) == [.connect(attempt: 1)])
    #expect(state.isCurrent(attempt: 1))
    #expect(state.addressChanged().last == .connect(attempt: 2))
    #expect(!state.isCurrent(attempt: 1))
    #expect(state.isCurrent(attempt: 2))
  }

  @Test func silenceTakesItDownWithAReasonAndItComesBack() {
    var state = up()
    for second in 1..<5 {
      let actions = state.tick(remote: "eu (h:1)", now: start + .seconds(Int64(second)), nowMs: 100)
      #expect(actions.count == 1)
    }
    let actions = state.tick(remote: "eu (h:1)", now: start + .seconds(5), nowMs: 100)
    #expect(actions == [.disconnect(reason: "no answer from eu (h:1) for 5 s"), .retry(failures: 0)])
    #expect(state.phase == .waiting)
    #expect(state.retry(now: start) == [.connect(attempt: 2)])
    #expect(state.failed(attempt: 2, reason: "refused") == [.disconnect(reason: "refused"), .retry(failures: 1)])
    #expect(state.retry(now: start) == [.connect(attempt: 3)])
    #expect(state.reason == "refused")
    #expect(state.connected(attempt: 3, now: start, nowMs: 0).first == .announceUp)
    #expect(state.reason.isEmpty)
  }

  /// One that connects and is lost again and again waits longer each time; one that was answered begins anew.
  @Test func pausesGrowUntilAnAnswer() {
    var state = up()
    #expect(state.failed(attempt: 1, reason: "lost").last == .retry(failures: 0))
    _ = state.retry(now: start)
    _ = state.connected(attempt: 2, now: start, nowMs: 200)
    #expect(state.failed(attempt: 2, reason: "lost").last == .retry(failures: 1))
    _ = state.retry(now: start)
    _ = state.connected(attempt: 3, now: start, nowMs: 300)
    state.answered(number: 300, remoteClockMs: nil, now: start + .milliseconds(80))
    #expect(state.failed(attempt: 3, reason: "lost").last == .retry(failures: 0))
  }

  /// One that began while nothing passed may hang for long after the path is back.
  @Test(arguments: [2, 300])
  func streamsArePreparedOnLongPathsUnlessTheRemoteIsSlowToAnswer(roundTripMs: Int64) {
    var state = LinkState(heartbeatTimeout: .seconds(5))
    _ = state.start(now: start)
    _ = state.connected(attempt: 1, now: start, nowMs: 1000)
    state.answered(number: nil, remoteClockMs: nil, now: start + .milliseconds(roundTripMs))
    _ = state.failed(attempt: 1, reason: "reset")
    _ = state.retry(now: start + .seconds(1))
    #expect(state.preparesStreams == (roundTripMs == 300))
    let goesOn = state.accepted(attempt: 2)
    #expect(goesOn && !state.preparesStreams)
  }

  @Test func attemptsThatHangAreOvertaken() {
    var state = up()
    state.answered(number: 100, remoteClockMs: nil, now: start + .milliseconds(75))
    #expect(state.failed(attempt: 1, reason: "silent").last == .retry(failures: 0))
    #expect(state.retry(now: start) == [.connect(attempt: 2)])
    #expect(state.patience == .milliseconds(475), "so that entries flow within a second and two round trips")
    #expect(state.retry(now: start) == [.connect(attempt: 3)])
    #expect(state.failed(attempt: 2, reason: "timeout").isEmpty)
    #expect(state.phase == .connecting)
    #expect(state.retry(now: start) == [.connect(attempt: 4)])
    #expect(state.connected(attempt: 3, now: start, nowMs: 200) == [.announceUp, .ping(200)])
    #expect(state.connected(attempt: 4, now: start, nowMs: 200).isEmpty)
    #expect(state.failed(attempt: 4, reason: "late").isEmpty)
    #expect(state.retry(now: start).isEmpty)
    #expect(state.failed(attempt: 3, reason: "lost").first == .disconnect(reason: "lost"))
  }

  /// The path was cut for three seconds, and the system would wait as long again.
  @Test func aConnectionThatStandsStillIsOvertakenWhereTheSystemDoesNotHelp() {
    var state = LinkState(heartbeatTimeout: .seconds(5), isResentSoon: false)
    _ = state.start(now: start)
    _ = state.connected(attempt: 1, now: start, nowMs: 100)
    state.answered(number: 100, remoteClockMs: nil, now: start + .milliseconds(50))
    #expect(state.tick(remote: "eu", now: start + .seconds(1), nowMs: 1_100) == [.ping(1_100)])
    #expect(state.tick(remote: "eu", now: start + .seconds(2), nowMs: 2_100) == [.ping(2_100), .connect(attempt: 2)])
    #expect(state.phase == .up)
    #expect(state.retry(now: start + .milliseconds(2_300)) == [.connect(attempt: 3)])
    #expect(state.failed(attempt: 2, reason: "timeout").isEmpty)
    let actions = state.connected(attempt: 3, now: start + .seconds(3), nowMs: 3_100)
    guard case .disconnect? = actions.first else { return #expect(Bool(false), "\(actions)") }
    #expect(actions.dropFirst() == [.announceUp, .ping(3_100)])
    #expect(state.failed(attempt: 1, reason: "lost").isEmpty)
    #expect(state.phase == .up)
  }

  /// The path comes back just before the silence is too long.
  @Test func attemptsBesideAConnectionOutliveIt() {
    var state = LinkState(heartbeatTimeout: .seconds(5), isResentSoon: false)
    _ = state.start(now: start)
    _ = state.connected(attempt: 1, now: start, nowMs: 100)
    #expect(state.tick(remote: "eu", now: start + .seconds(4), nowMs: 4_100).last == .connect(attempt: 2))
    let actions = state.tick(remote: "eu", now: start + .seconds(5), nowMs: 5_100)
    #expect(actions == [.disconnect(reason: "no answer from eu for 5 s"), .retry(failures: 0)])
    #expect(state.connected(attempt: 2, now: start + .seconds(5), nowMs: 5_200) == [.announceUp, .ping(5_200)])
  }

  @Test func aSlowAnswerLeavesEverythingAsItIs() {
    var state = LinkState(heartbeatTimeout: .seconds(5), isResentSoon: false)
    _ = state.start(now: start)
    _ = state.connected(attempt: 1, now: start, nowMs: 100)
    #expect(state.tick(remote: "eu", now: start + .seconds(1), nowMs: 1_100).last == .connect(attempt: 2))
    state.answered(number: 1_100, remoteClockMs: nil, now: start + .milliseconds(1_200))
    #expect(state.connected(attempt: 2, now: start + .milliseconds(1_300), nowMs: 1_400).isEmpty)
    #expect(state.retry(now: start + .milliseconds(1_400)).isEmpty)
    #expect(state.tick(remote: "eu", now: start + .seconds(2), nowMs: 2_100) == [.ping(2_100)])
    #expect(state.failed(attempt: 1, reason: "lost").first == .disconnect(reason: "lost"))
  }

  @Test func attemptsUnderWayAreBounded() {
    var state = LinkState(heartbeatTimeout: .seconds(5))
    _ = state.start(now: start)
    for _ in 0..<100 { _ = state.retry(now: start) }
    #expect(state.retry(now: start) == [.retry(failures: 0)])
    #expect(!state.isCurrent(attempt: 21))
    _ = state.failed(attempt: 1, reason: "timeout")
    #expect(state.retry(now: start) == [.connect(attempt: 21)])
  }

  @Test func whatAnEarlierAttemptSaysCountsForNothing() {
    var state = up()
    #expect(state.addressChanged().last == .connect(attempt: 2))
    #expect(state.failed(attempt: 1, reason: "late").isEmpty)
    #expect(state.connected(attempt: 1, now: start, nowMs: 0).isEmpty)
    #expect(state.phase == .connecting)
    #expect(state.stop().count == 1)
    #expect(state.connected(attempt: 2, now: start, nowMs: 0).isEmpty)
  }
}

import Catalog
import EventLoops
import TestSupport
import Testing

@testable import GeoReplication

@Suite(.oneCore) struct PacerStateTests {
  private struct Stream {
    var namespace: NamespaceName
    var entry = 1000
    /// Nil for an endless backlog.
    var publishesEveryMs: Int?
    var compression = 1
    var readMs = 1
    var backlog = 0
    var ticket: PacerState.Ticket?
    var read: (endsMs: Int, bytes: Int)?
    var askedMs = 0
    var longestWaitMs = 0
    var wire = 0
  }

  private let a: NamespaceName
  private let b: NamespaceName

  init() throws { (a, b) = (try NamespaceName("t/a"), try NamespaceName("t/b")) }

  /// Runs ten seconds, and grants only after a request or at the time that the pacer asks for.
  private func run(_ rates: BandwidthRates, _ streams: [Stream]) -> [Stream] {
    var (pacer, streams) = (PacerState(), streams)
    var timer: NIODeadline?
    pacer.apply(rates, now: .distantPast)
    for ms in 0..<10_000 {
      let now = NIODeadline.distantPast + .milliseconds(Int64(ms))
      for index in streams.indices {
        var stream = streams[index]
        if let every = stream.publishesEveryMs {
          if ms % every == 0 { stream.backlog += stream.entry }
        } else {
          stream.backlog = 1 << 30
        }
        if let read = stream.read, read.endsMs == ms, let ticket = stream.ticket {
          pacer.wrote(read.bytes / stream.compression, in: stream.namespace, during: ticket, now: now)
          pacer.end(ticket)
          stream.wire += read.bytes / stream.compression
          stream.backlog -= read.bytes
          (stream.read, stream.ticket, timer) = (nil, nil, now)
        }
        if stream.ticket == nil, stream.backlog > 0 {
          stream.ticket = pacer.request(backlog: stream.backlog, in: stream.namespace)
          (stream.askedMs, timer) = (ms, now)
        }
        streams[index] = stream
      }
      guard let due = timer, due <= now else { continue }
      while let turn = pacer.grantNext(now: now), let index = streams.firstIndex(where: { $0.ticket == turn.ticket }) {
        let stream = streams[index]
        streams[index].read = (ms + stream.readMs, max(1, turn.bytes / stream.entry) * stream.entry)
        streams[index].longestWaitMs = max(stream.longestWaitMs, ms - stream.askedMs)
      }
      timer = pacer.nextGrant(now: now)
    }
    return streams
  }

  private func isAbout(_ megabytes: Double, _ streams: some Sequence<Stream>) -> Bool {
    abs(Double(streams.reduce(0) { $0 + $1.wire }) / 1e6 - megabytes) < 0.35
  }

  @Test(arguments: [(1, 1), (5, 1), (1, 30)])
  func weightsDivideWireBytesWhateverTheNumberOfTopics(compression: Int, readMs: Int) {
    let heavy = Stream(namespace: a, compression: compression, readMs: readMs)
    let result = run(.init(link: 1e6, weights: [a: 3]), [heavy] + Array(repeating: Stream(namespace: b), count: 4))
    #expect(isAbout(7.5, result[..<1]) && isAbout(2.5, result[1...]), "\(result.map(\.wire))")
  }

  @Test func aNamespaceLimitLeavesTheRestToOthers() {
    let result = run(
      .init(link: 1e6, namespaces: [a: 1e5], weights: [a: 9]), [Stream(namespace: a), Stream(namespace: b)])
    #expect(isAbout(1, result[..<1]) && isAbout(9, result[1...]))
  }

  @Test func hugeEntriesPassAndDoNotDelayALiveTopic() {
    let result = run(
      .init(link: 1e6), [Stream(namespace: a, entry: 4_000_000), Stream(namespace: a, publishesEveryMs: 10)])
    #expect(result.map(\.wire) == [12_000_000, 1_000_000] && result[1].longestWaitMs == 0)
  }

  @Test func liveTopicsDoNotExceedTheirWeight() {
    let live = Array(repeating: Stream(namespace: a, entry: 5000, publishesEveryMs: 100), count: 16)
    let result = run(.init(link: 1e6), [Stream(namespace: b)] + live)
    #expect(isAbout(5, result[..<1]) && isAbout(10, result), "\(result.map(\.wire))")
  }

  @Test func manyModerateBacklogsDoNotCountAsCaughtUp() {
    let backlogs = Array(repeating: Stream(namespace: a, publishesEveryMs: 10_000, backlog: 150_000), count: 20)
    let result = run(.init(link: 1e6), backlogs + [Stream(namespace: a, publishesEveryMs: 10)])
    #expect(result[20].longestWaitMs < 500)
  }

  @Test func stuckReadsDelayOthersOnlyBriefly() {
    let stuck = Array(repeating: Stream(namespace: a, readMs: 60_000), count: 6)
    #expect(isAbout(9, run(.init(link: 1e6), stuck + [Stream(namespace: a)])))
  }

  @Test func removingTheLimitForgivesDebtAndSkipsWithdrawnRequests() {
    var pacer = PacerState()
    let now = NIODeadline.distantPast
    pacer.apply(.init(link: 1000), now: now)
    pacer.wrote(1 << 20, in: a, during: nil, now: now)
    let tickets = (0..<2).map { _ in pacer.request(backlog: 1 << 20, in: a) }
    let refused = pacer.grantNext(now: now)
    #expect(refused == nil && pacer.cause(in: a) == .link)
    pacer.end(tickets[0])
    pacer.apply(.init(), now: now)
    let (granted, timer) = (pacer.grantNext(now: now), pacer.nextGrant(now: now))
    #expect(granted?.ticket == tickets[1] && timer == nil)
  }
}

import EventLoops
import TestSupport
import Testing

@testable import Topics

@Suite(.oneCore) struct PacedReceiptsTests {
  private let start = NIODeadline.uptimeNanoseconds(100_000_000_000)

  @Test(arguments: [0, -3_600_000, 1_700_000_000_000] as [Int64])
  func aStreamThatIsCaughtUpIsNeverHeld(originClockMs: Int64) {
    var deadlines = ReceiptDeadlines()
    for ms: Int64 in [0, 1, 2, 50, 51, 900, 60_000, 60_001, 60_400] {
      let now = start + .milliseconds(ms)
      let due = deadlines.next(storedAtMs: originClockMs + ms, now: now)
      #expect(due <= now)
    }
  }

  @Test func aBacklogAdvancesAtLeastTwiceAsFastAsItWasStored() {
    var deadlines = ReceiptDeadlines()
    var now = start
    for step: Int64 in 0...600 { now = max(now, deadlines.next(storedAtMs: step * 100, now: now)) }
    #expect(now - start == .seconds(29))
    for storedAtMs in [Int64.min, .max] {
      let due = deadlines.next(storedAtMs: storedAtMs, now: now)
      #expect(due <= now + ReceiptDeadlines.longestHold)
    }
  }

  @Test func receiptsLeaveInOrderAtThePaceOrAtTheirDeadline() throws {
    let world = World()
    let loop = world.makeLoop()
    let counts = try world.run(on: loop) { () -> [Int] in
      let sent = NIOLockedValueBox<[UInt64]>([])
      let port = SessionPort(
        eventLoop: loop, sessionLoop: loop, connection: 1, queueBudget: PublishQueueBudget(publishBufferSize: 0),
        probe: { true }, receive: { replies in sent.withLockedValue { $0 += replies.map(\.producerID) } })
      let pacer = BackgroundPacer(minimumBytesPerSecond: 1000)
      func publish(forMs time: Int) async throws -> Int {
        for _ in 0..<time / 10 {
          try await pause(for: TimeAmount.milliseconds(10))
          pacer.published(100, from: .now(), to: .now())
        }
        return sent.withLockedValue { $0.count }
      }
      var counts = [try await publish(forMs: 120)]
      let receipts = PacedReceipts(to: port, pacer: pacer)
      for number: UInt64 in 0..<100 {
        let reply = PublishReply(producerID: number, life: 0, outcome: .closedByBroker)
        receipts.send(reply, for: 100, storedAtMs: Int64(number) * 60_000, now: .now())
      }
      counts.append(try await publish(forMs: 250))
      counts.append(try await publish(forMs: 260))
      #expect(sent.withLockedValue { $0 } == Array(0..<100))
      return counts
    }
    // The first receipt of a stream is not held, and the others take 100 ms each.
    #expect(counts == [0, 4, 100])
  }
}

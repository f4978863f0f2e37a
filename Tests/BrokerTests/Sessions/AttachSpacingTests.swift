import EventLoops
import Testing

@testable import Broker

struct AttachSpacingTests {
  private let start = NIODeadline.now()
  private let gap = AttachSpacing.gap

  @Test(arguments: [AttachSpacing.Reply.attach, .close]) func repliesOfOneKindNeverWait(reply: AttachSpacing.Reply) {
    var spacing = AttachSpacing()
    #expect((0..<4).map { _ in spacing.postpone(reply, at: start) } == [nil, nil, nil, nil])
  }

  @Test func aCloseWaitsForTheLastAttachment() {
    var spacing = AttachSpacing()
    let second = start + .milliseconds(300)
    #expect(spacing.postpone(.attach, at: start) == nil)
    #expect(spacing.postpone(.close, at: start) == start + gap)
    // A waiting close must not hold back the other coordinators, or lookups that keep failing would starve them.
    #expect(spacing.postpone(.attach, at: second) == nil)
    #expect(spacing.postpone(.close, at: start + gap) == second + gap)
    #expect(spacing.postpone(.close, at: second + gap) == nil)
  }

  @Test func aStreamOfAttachmentsHoldsACloseForAtMostTwoGaps() throws {
    var spacing = AttachSpacing()
    var (attachments, closed): ([NIODeadline], NIODeadline?) = ([], nil)
    for now in (0..<20).map({ start + .milliseconds(250 * $0) }) where closed == nil {
      if spacing.postpone(.attach, at: now) == nil { attachments.append(now) }
      if spacing.postpone(.close, at: now) == nil { closed = now }
    }
    let (last, close) = (try #require(attachments.last), try #require(closed))
    #expect(attachments.count == 4 && close == last + gap)
    #expect(spacing.postpone(.attach, at: close + gap) == nil)
  }

  @Test func anAttachmentWaitsUntilTheClientHasHadTimeToClose() {
    var spacing = AttachSpacing()
    #expect(spacing.postpone(.close, at: start) == nil)
    #expect(spacing.postpone(.attach, at: start) == start + gap)
    #expect(spacing.postpone(.attach, at: start + gap) == nil)
  }
}

import TestSupport
import Testing

@testable import Bookie

@Suite(.oneCore) struct MailboxTests {
  @Test func handsOverEachElementOnceAndThenEnds() {
    let mailbox = Mailbox<Int>()
    var batch: [Int] = []
    func take() -> [Int]? {
      defer { batch.removeAll(keepingCapacity: true) }
      return mailbox.take(into: &batch) ? batch : nil
    }
    mailbox.push(1)
    mailbox.push(2)
    #expect(take() == [1, 2])
    #expect(take() == [])
    mailbox.push(3)
    mailbox.close()
    #expect(take() == [3])
    #expect(take() == nil)
  }
}

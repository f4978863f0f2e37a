import EventLoops
import Statistics
import TestSupport
import Testing

@testable import Region

@Suite(.oneCore) struct AbandonmentWatchTests {
  private func part(_ id: String, _ topic: String, messages: Int = 1, in namespace: String = "a/b")
    -> AbandonedTransaction
  {
    AbandonedTransaction(id: id, region: "eu", namespace: namespace, topic: topic, messages: messages)
  }

  @Test func aTransactionIsAbandonedWhenNoneOfItsTopicsGetsMessages() {
    var watch = AbandonmentWatch()
    let start = NIODeadline.now()
    func found(at seconds: Int64, messages: Int) -> [String]? {
      let open = [part("0:1", "a"), part("0:2", "a"), part("0:2", "b", messages: messages)]
      return watch.abandoned(among: open, now: start + .seconds(seconds))?.map(\.id)
    }
    #expect(found(at: 0, messages: 1) == nil)
    #expect(found(at: 39, messages: 2) == nil)
    #expect(found(at: 40, messages: 2) == ["0:1"])
    #expect(found(at: 79, messages: 2) == ["0:1", "0:2"])
    #expect(watch.abandoned(among: [], now: start + .seconds(80)) == nil)
    #expect(found(at: 81, messages: 2) == nil)
  }

  @Test func oneNamespaceDoesNotHideAnother() {
    let listed = AbandonedTransaction.listed((0..<50).map { part("0:\($0)", "a") } + [part("1:1", "z", in: "z/z")])
    #expect(listed?.count == 20 && listed?[1].id == "1:1")
  }
}

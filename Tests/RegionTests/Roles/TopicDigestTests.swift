import Catalog
import TestSupport
import Testing

@testable import Region
@testable import Topics

@Suite(.oneCore) struct TopicDigestTests {
  @Test(arguments: [10, 1000]) func onlyTopicsWithSomethingToReportAreKept(count: Int) throws {
    var digest = TopicDigest()
    for number in 0..<count {
      var inventory = TopicInventory(
        name: try TopicName("a/b/t\(number)"), keepsMessages: number % 2 == 0,
        unservedCursors: number == 3 ? ["ap"] : [], inboundGaps: [])
      inventory.uncopied = [("eu", 2)]
      digest.add(inventory)
    }
    let sums = try #require(digest.namespaces[try NamespaceName("a/b")])
    #expect(digest.notable.map(\.name.localName) == ["t3"])
    #expect(sums.count.topics == count && sums.count.unkept == count / 2)
    // The survey counts the subscriptions of the notable topic from its inventory.
    #expect(sums.uncopied == ["eu": 2 * (count - 1)])
  }
}

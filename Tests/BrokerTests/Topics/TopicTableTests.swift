import Catalog
import TestSupport
import Testing

@testable import Broker

@Suite(.oneCore) struct TopicTableTests {
  @Test func aNamespaceHasOnlyItsOwnTopics() throws {
    let names = try ["a/x/1", "a/x/2", "a/y/1"].map { try TopicName("persistent://\($0)") }
    var table = TopicTable<Int>()
    for (index, name) in names.enumerated() { table[name] = index }
    table[names[1]]? += 10
    #expect(table.part(of: names[0].namespace) == [names[0]: 0, names[1]: 11])
    #expect(table.count == 3 && Set(table.keys) == Set(names) && table.values.sorted() == [0, 2, 11])
    #expect(table[names[2]].take() == 2)
    #expect(table[names[2]] == nil && table.part(of: names[2].namespace).isEmpty && table.count == 2)
  }
}

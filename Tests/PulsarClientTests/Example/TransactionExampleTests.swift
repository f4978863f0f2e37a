import Foundation
import PulsarClient
import TestSupport
import Testing

/// The example of docs/concepts/transactions.md, in the same words.
private func example(client: PulsarClient, orders: Consumer, invoices: Producer) async throws {
  guard let order = try await orders.receive(timeout: .seconds(10)) else { return }
  try await client.withTransaction(timeout: .seconds(60)) { transaction in
    try await invoices.send(Message(order.payload), in: transaction)
    try await orders.acknowledge(order, in: transaction)
  }
}

@Suite(.oneCore) struct TransactionExampleTests {
  @Test func theExampleOfTheManualIsTheOneThatIsCompiled() throws {
    let file = URL(fileURLWithPath: #filePath)
    let path = file.deletingLastPathComponent().appendingPathComponent("../../../docs/concepts/transactions.md")
    let page = try String(contentsOf: path, encoding: .utf8)
    let block = try #require(page.components(separatedBy: "```swift\n").dropFirst().first)
    let shown = try #require(block.components(separatedBy: "\n```").first)
    let body = shown.split(separator: "\n").map { "  \($0)\n" }.joined()
    #expect(try String(contentsOf: file, encoding: .utf8).contains("async throws {\n\(body)}\n"))
  }
}

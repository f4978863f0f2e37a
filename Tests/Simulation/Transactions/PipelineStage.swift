import Catalog
import EventLoops
import PulsarWire

/// Consumes, transforms and produces in transactions. Confined to its clerk's loop.
final class PipelineStage: @unchecked Sendable {
  enum Acknowledgement: CaseIterable {
    case individual, cumulative
    /// Each message of a batch has its own transaction.
    case batchIndex
  }

  let consumer: PostingConsumer
  var isPaused: Bool = false
  private let clerk: Clerk
  private let books: Books
  private let output: TopicName
  private let kind: Acknowledgement

  init(from input: TopicName, to output: TopicName, _ clerk: Clerk, _ books: Books) {
    (self.clerk, self.books, self.output) = (clerk, books, output)
    kind = books.stage.workload.pick(Acknowledgement.allCases)
    consumer = PostingConsumer(Bank.subscription, of: input, isShared: kind != .cumulative, clerk.client, books)
    clerk.client.persist { [self] in
      while true { await process(try await consumer.receive()) }
    }
  }

  private func process(_ delivery: PostingConsumer.Delivery) async {
    while isPaused { await clerk.client.backOff() }
    let entry: MessageIDData = MessageIDData(ledgerID: delivery.id.ledgerID, entryID: delivery.id.entryID)
    var isDone: Bool = true
    if kind == .batchIndex, delivery.batchSize > 1 {
      for (index, posting) in delivery.messages {
        var id: MessageIDData = entry
        (id.batchSize, id.ackSet) = (Int32(delivery.batchSize), [(1 << delivery.batchSize - 1) & ~(1 << index)])
        if await !transform([posting], id) { isDone = false }
      }
    } else if !delivery.messages.isEmpty {
      isDone = await transform(delivery.messages.map(\.posting), entry)
    }
    guard !isDone else { return }
    consumer.close()
    await clerk.client.backOff()
  }

  /// Returns false if the application must ask for redelivery.
  private func transform(_ inputs: [Posting], _ id: MessageIDData) async -> Bool {
    let dice: Dice = books.stage.workload
    // The next cumulative acknowledgement would cover the input of an abandoned transaction.
    let mishaps: [Deal.Ending] = kind == .cumulative ? [.abort] : [.abort, .abort, .abandon]
    let (ending, acknowledgesFirst): (Deal.Ending, Bool) = (
      dice.percent(12) ? dice.pick(mishaps) : .commit, dice.percent(50)
    )
    let deal: Deal = await clerk.transact("\(kind) \(inputs)", ending: ending) { deal in
      try await clerk.coordinators.add(consumer.topic, subscription: Bank.subscription, to: deal)
      if acknowledgesFirst { try await consumer.acknowledge(id, isCumulative: kind == .cumulative, in: deal) }
      try await clerk.send(inputs.map { books.add(to: output, in: deal, from: $0) })
      if !acknowledgesFirst { try await consumer.acknowledge(id, isCumulative: kind == .cumulative, in: deal) }
    }
    // By itself, a broker redelivers what an aborted transaction has acknowledged individually.
    return deal.answer == .committed || kind != .cumulative && deal.error == nil
  }
}

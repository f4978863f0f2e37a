import Catalog
import EventLoops
import PulsarClient
import PulsarWire

/// Runs one transaction that writes to each topic, stays open for a while, and writes to each again, as Flink does.
/// Confined to its client's loop.
struct TransactionClient {
  let client: LibraryClient
  let judge: Judge

  func run(on topics: [TopicName], holding time: TimeAmount, commits: Bool) async throws {
    let coordinator = UInt64(client.stage.workload.number(0...3))
    let id: TransactionID = try await request(
      .open(coordinator: coordinator, timeoutMs: UInt64(time.nanoseconds / 1_000_000) + 20_000))
    let transaction = PromisedTransaction()
    let senders: [TopicSender] = topics.map { TopicSender("writer-\(id)", of: $0, schema: nil, client, judge) }
    do {
      defer { for sender in senders { sender.close() } }
      try await request(.addTopics(id, topics.map(\.description)))
      for _ in 0..<2 {
        for (topic, sender) in zip(topics, senders) {
          guard await sender.send([judge.add(to: topic, schema: nil, in: transaction)], in: id) else {
            throw Violation(sender.lastError)
          }
        }
        try await pause(for: TimeAmount.nanoseconds(time.nanoseconds / 2))
      }
      transaction.wasAskedToCommit = commits
    } catch {
      client.stage.note("TXN \(id) fails: \(error)")
    }
    await end(transaction, id)
    client.stage.note("TXN \(id) with \(transaction.messages) is told: \(transaction.answer?.rawValue ?? "nothing")")
    if transaction.answer == .committed {
      client.stage.tally.note(topics.contains(Mix.foreignTopic) ? "commits over namespaces" : "commits")
    }
    judge.whenReplicated(transaction.messages) { transaction.isSettled = true }
  }

  /// After an error other than these two, the outcome stays unknown.
  private func end(_ transaction: PromisedTransaction, _ id: TransactionID) async {
    do {
      try await request(.end(id, commits: transaction.wasAskedToCommit))
      transaction.answer = transaction.wasAskedToCommit ? .committed : .aborted
    } catch PulsarClientError.broker(.transactionNotFound, _) {
      transaction.answer = .aborted
    } catch PulsarClientError.broker(.invalidTxnStatus, _) where transaction.wasAskedToCommit {
      // Flink takes it for a successful commit.
      transaction.answer = .committed
    } catch {
      client.stage.note("TXN \(id) does not end: \(error)")
    }
  }

  /// Like the library, it tries again only after a lost connection or at the wrong broker.
  @discardableResult
  private func request(_ command: TransactionCommand) async throws -> TransactionID {
    let end: NIODeadline = client.stage.now + .seconds(30)
    while true {
      var isFinal: Bool = false
      do {
        let connection: PulsarConnection = try await client.connect(toCoordinator: command.id.coordinator)
        guard let response = try await connection.ask(command).transactionResponse else {
          throw Violation("no response")
        }
        guard response.hasError else {
          return TransactionID(coordinator: response.txnidMostBits, number: response.txnidLeastBits)
        }
        isFinal = response.error != .transactionCoordinatorNotFound
        throw PulsarClientError.broker(response.error, response.message)
      } catch {
        if isFinal || client.stage.now > end { throw error }
        await client.backOff()
      }
    }
  }
}

import Catalog
import EventLoops
import PulsarClient
import PulsarWire

/// The Java library's handlers for the transaction coordinators. Confined to its client's loop.
///
/// It looks them up at its configured region. A connection stays until it fails, also after a failover.
final class LibraryCoordinators: @unchecked Sendable {
  private static let count: UInt64 = 4

  let client: LibraryClient
  private let books: Books
  private var connections: [UInt64: PulsarConnection] = [:]
  private var turn: UInt64 = 0

  init(_ client: LibraryClient, _ books: Books) { (self.client, self.books) = (client, books) }

  func open(_ deal: Deal, timeoutMs: UInt64) async throws {
    turn = (turn + 1) % Self.count
    let (id, region): (TransactionID, String) = try await request(.open(coordinator: turn, timeoutMs: timeoutMs), deal)
    if let other = books.deals.first(where: { $0.id == id }) {
      books.witness.report("R18, IDs", "\(region) issues the ID of \(other) again")
    }
    (deal.id, deal.coordinator) = (id, region)
    books.note(deal, "opened in \(region) for \(timeoutMs) ms")
  }

  func add(_ topic: TopicName, subscription: String? = nil, to deal: Deal) async throws {
    guard let id = deal.id else { throw Violation("\(deal) is not open") }
    let command: TransactionCommand =
      subscription.map { .addSubscriptions(id, [.init(topic: "\(topic)", name: $0)]) } ?? .addTopics(id, ["\(topic)"])
    try await request(command, deal)
    books.note(deal, "has added \(topic.localName) \(subscription ?? "")")
  }

  /// The application repeats the request until it knows the outcome.
  func end(_ deal: Deal, _ ending: Deal.Ending) async {
    (deal.ending, deal.isHeld) = (ending, false)
    books.note(deal, "\(ending)")
    guard let id = deal.id else { return deal.answer = .aborted }
    while ending != .abandon, deal.answer == nil {
      do {
        try await request(.end(id, commits: ending == .commit), deal)
        deal.answer = ending == .commit ? .committed : .aborted
      } catch PulsarClientError.broker(.transactionNotFound, _) {
        deal.answer = .aborted
      } catch PulsarClientError.broker(.invalidTxnStatus, _) {
        // Flink takes it for a successful commit.
        deal.answer = ending == .commit ? .committed : .aborted
      } catch {
        await client.backOff()
      }
    }
    guard let answer = deal.answer else { return }
    books.note(deal, "is told: \(answer)")
    books.stage.tally.note(transaction: answer == .committed ? .commit : .abort)
    if answer == .committed, deal.postings.contains(where: { $0.receipt?.region.name != deal.coordinator }) {
      books.stage.tally.note(transaction: .delegation)
    }
  }

  /// Like the library, it tries again only after a lost connection or at the wrong broker.
  @discardableResult
  private func request(_ command: TransactionCommand, _ deal: Deal) async throws -> (TransactionID, region: String) {
    var attempts: Int = 0
    while true {
      var isFinal: Bool = false
      do {
        let connection: PulsarConnection = try await connection(to: command.id.coordinator)
        let answer: ProtoBaseCommand = try await connection.ask(command)
        guard let response = answer.transactionResponse else { throw Violation("the answer is \(answer.type)") }
        if response.txnidMostBits != command.id.coordinator {
          books.witness.report("R18, IDs", "\(connection.address) answers \(command) for another coordinator")
        }
        guard response.hasError else {
          let id: TransactionID = TransactionID(coordinator: response.txnidMostBits, number: response.txnidLeastBits)
          return (id, books.witness.region(of: connection)?.name ?? "")
        }
        isFinal = response.error != .transactionCoordinatorNotFound
        throw PulsarClientError.broker(response.error, "\(connection.address.host): \(response.message)")
      } catch {
        (deal.error, attempts) = ("\(error)", attempts + 1)
        books.note(deal, "\(command) fails: \(error)")
        if !isFinal { connections[command.id.coordinator] = nil }
        if isFinal || attempts == 4 { throw error }
        await client.backOff()
      }
    }
  }

  private func connection(to coordinator: UInt64) async throws -> PulsarConnection {
    if let known = connections[coordinator] { return known }
    let connection: PulsarConnection = try await client.connect(toCoordinator: coordinator)
    connections[coordinator] = connection
    return connection
  }
}

extension PulsarConnection {
  func ask(_ command: TransactionCommand) async throws -> ProtoBaseCommand {
    let id: UInt64 = makeID()
    return try await ask(command.request(id: id), id)
  }
}

extension LibraryClient {
  func connect(toCoordinator coordinator: UInt64) async throws -> PulsarConnection {
    let topic: TopicName = try TopicName("persistent://pulsar/system/transaction_coordinator_assign")
    let connection: PulsarConnection = try await lookUp(topic.partition(Int(coordinator)), at: nil)
    let answer: ProtoCommandTcClientConnectResponse = try await connection.ask(.connect(coordinator: coordinator))
      .tcClientConnectResponse
    guard !answer.hasError else { throw PulsarClientError.broker(answer.error, answer.message) }
    return connection
  }

  func backOff() async {
    // Nothing cancels the tasks of a simulated application.
    try? await pause(for: TimeAmount.milliseconds(300))
  }
}

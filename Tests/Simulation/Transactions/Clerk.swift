import Catalog
import EventLoops
import PulsarWire

/// A Java process that runs one transaction at a time. Confined to its client's loop.
final class Clerk: @unchecked Sendable {
  typealias Job = @Sendable () async -> Void

  let client: LibraryClient
  let coordinators: LibraryCoordinators
  private let books: Books
  private var producers: [TopicName: PostingProducer] = [:]
  private var jobs: [Job] = []
  private var scheduled: Int = 0
  /// Those that it has left to time out.
  private var abandoned: [Deal] = []

  init(_ client: LibraryClient, _ books: Books) {
    (self.client, self.books, coordinators) = (client, books, LibraryCoordinators(client, books))
  }

  private var dice: Dice { books.stage.workload }

  var isIdle: Bool { jobs.isEmpty && scheduled == 0 }

  /// From anywhere. A clerk that is far behind drops the job, unless it is required.
  func assign(after delay: TimeAmount = .zero, isRequired: Bool = false, _ job: @escaping Job) {
    scheduled += 1
    client.execute(after: delay) { [self] in
      scheduled -= 1
      guard isRequired || jobs.count < 2 else { return }
      jobs.append(job)
      guard jobs.count == 1 else { return }
      client.machine.run { [self] in
        while let next = jobs.first {
          await next()
          jobs.removeFirst()
        }
      }
    }
  }

  /// From anywhere.
  func abortAbandoned() {
    for deal in abandoned { assign(isRequired: true) { await self.coordinators.end(deal, .abort) } }
    abandoned = []
  }

  /// Runs a transaction. It aborts one whose body fails.
  /// - Parameter ending: nil leaves it open.
  @discardableResult
  func transact(_ purpose: String, ending: Deal.Ending?, _ body: (Deal) async throws -> Void) async -> Deal {
    let deal: Deal = books.open(purpose)
    do {
      try await coordinators.open(deal, timeoutMs: ending == nil ? 10_800_000 : ending == .abandon ? 2000 : 10_000)
      try await body(deal)
      if ending == .abandon { abandoned.append(deal) }
      if let ending { await coordinators.end(deal, ending) }
    } catch {
      deal.error = "\(error)"
      books.note(deal, "fails: \(error)")
      await coordinators.end(deal, .abort)
    }
    return deal
  }

  /// Sends one entry. The library adds a topic to the transaction before its first message.
  func send(_ postings: [Posting]) async throws {
    let topic: TopicName = postings[0].topic
    if let deal = postings[0].deal, deal.postings.first(where: { $0.topic == topic }) === postings[0] {
      try await coordinators.add(topic, to: deal)
    }
    try await producer(of: topic).send(postings)
  }

  func sendPlain(_ count: Int, to topic: TopicName) async {
    await books.stage.logger(client.machine.name).attempt("send a plain message") {
      try await send((0..<count).map { _ in books.add(to: topic, in: nil) })
    }
  }

  /// Moves money from one account to the others. What is not to be committed does not add up.
  func transfer() async {
    let ending: Deal.Ending = dice.pick([.commit, .commit, .commit, .commit, .abort, .abandon])
    let accounts: [TopicName] = dice.pick(dice.number(2...3), of: Bank.accounts)
    let firstIDs: [UInt64] = accounts.map { producer(of: $0).nextID }
    let deal: Deal = await transact("transfer", ending: ending) { deal in
      let amount: Int = dice.number(1...100)
      let debit: Int = ending == .commit ? -amount * (accounts.count - 1) : 1_000_000
      for account in accounts {
        try await send([books.add(to: account, amount: account == accounts[0] ? debit : amount, in: deal)])
      }
      // The applications and checks of the story then meet records and aborted messages too.
      if ending == .abort { try await send([books.add(to: books.witness.topic(0), amount: debit, in: deal)]) }
    }
    // An application that numbers its own messages repeats those of an aborted transaction.
    if ending == .abort, deal.error == nil {
      for (account, id) in zip(accounts, firstIDs) { producer(of: account).nextID = id }
    } else if dice.percent(30) {
      await sendPlain(1, to: accounts[0])
    }
  }

  private func producer(of topic: TopicName) -> PostingProducer {
    let producer: PostingProducer = producers[topic] ?? PostingProducer(client.machine.name, of: topic, client, books)
    producers[topic] = producer
    return producer
  }
}

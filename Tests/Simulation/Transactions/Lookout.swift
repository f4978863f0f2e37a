import Broker
import Catalog
import EventLoops
import PulsarWire
import Subscriptions
import TopicLog
import Topics
import Transactions

/// Follows the bank's topics in every region. A standby serves no readers, so it reads through the filter that they would use.
final class Lookout: @unchecked Sendable {
  /// One load of a topic. The next is read from its start again, because it must hide the same messages.
  private final class Load {
    let topic: Topic
    var last: Position?
    var isBusy: Bool = false
    var hasCheckedExport: Bool = false

    init(_ topic: Topic) { self.topic = topic }
  }

  private struct State {
    var parts: [TransactionPart]
    var hasPendingAcknowledgements: Bool
    var backlog: Int
  }

  private let books: Books
  private var loads: [String: Load] = [:]
  /// By the life of a region.
  private var states: [Int: [TopicName: State]] = [:]
  /// The lives whose coordinators have been seen without work, and what the others last said.
  private var idleCoordinators: Set<Int> = []
  private var coordinatorWork: [Int: String] = [:]

  init(_ books: Books) { self.books = books }

  /// Reads what has become visible in the loaded topics.
  func look(in regions: [RegionLife]) {
    for region in regions {
      for broker in region.brokers {
        for topic in broker.topics.sorted(by: { $0.name.localName < $1.name.localName })
        where Bank.topics.contains(topic.name) {
          let key: String = "\(broker.name) \(topic.name.localName)"
          let load: Load = loads[key].flatMap { $0.topic === topic ? $0 : nil } ?? Load(topic)
          loads[key] = load
          guard !load.isBusy else { continue }
          load.isBusy = true
          books.stage.after(.zero, on: topic.eventLoop) { self.read(load, in: region) }
        }
      }
    }
  }

  /// Loads the topics, as a reader would.
  func load(in regions: [RegionLife]) {
    for host in regions.flatMap(\.brokers) {
      guard let broker = host.core?.broker else { continue }
      // Outside the broker's loops, `loadedTopic` would note a use by the real clock, and the topic would never be idle.
      let loaded: [TopicName] = host.topics.map(\.name)
      for name in Bank.topics where !loaded.contains(name) {
        // Only the owner succeeds.
        host.machine?.run { _ = try? await broker.topics.loadIfExists(name) }
      }
    }
  }

  /// The first transaction that a topic has not decided, apart from the checkpoint that is held open.
  func undecided(in regions: [RegionLife]) -> String? {
    for region in regions {
      for name in Bank.topics {
        guard let state = states[region.number]?[name] else { continue }
        for part in state.parts {
          let deal: Deal? = books.deals.first { $0.id == part.id }
          if deal?.isHeld == true { continue }
          return "\(region.name) has not decided \(deal?.description ?? "\(part.id)") on \(name.localName): \(part)"
        }
        if state.hasPendingAcknowledgements {
          return "\(name.localName) has pending acknowledgements in \(region.name)"
        }
      }
    }
    return nil
  }

  func backlog(in regions: [RegionLife]) -> String? {
    for region in regions {
      for name in Bank.topics {
        guard let count = states[region.number]?[name]?.backlog, count > 0 else { continue }
        return "the pipeline has a backlog of \(count) on \(name.localName) in \(region.name)"
      }
    }
    return nil
  }

  /// Asks the coordinators, and returns an earlier answer. A transaction whose ID never reached its client has no topics.
  func busyCoordinator(in regions: [RegionLife]) -> String? {
    guard let region = regions.first(where: { !idleCoordinators.contains($0.number) }) else { return nil }
    if let broker = region.brokers[0].core?.broker {
      region.brokers[0].machine?.run { [self] in
        do {
          let open: [CoordinatorView.Open] = try await broker.transactions.views().flatMap(\.open)
            .filter { !$0.topics.isEmpty && $0.status != .delegated }
          coordinatorWork[region.number] = "\(open)"
          if open.isEmpty { idleCoordinators.insert(region.number) }
        } catch {
          coordinatorWork[region.number] = "\(error)"
        }
      }
    }
    return "a coordinator of \(region.name) does not finish: \(coordinatorWork[region.number] ?? "no answer")"
  }

  private func read(_ load: Load, in region: RegionLife) {
    let (topic, log): (Topic, TopicLog) = (load.topic, load.topic.log)
    states[region.number, default: [:]][topic.name] = State(
      parts: topic.transactions.parts,
      hasPendingAcknowledgements: topic.subscriptions[Bank.subscription]?.pendingAcknowledgements?.isEmpty == false,
      backlog: Int(log.cursors[Bank.subscription]?.backlogEntries ?? 0))
    if !load.hasCheckedExport, let id = topic.inventory.inheritedTransactions.map(\.id).min(),
      let part = topic.transactions.parts.first(where: { "\($0.id)" == id })
    {
      load.hasCheckedExport = true
      let check = VoidExportCheck(topic: topic, part: part, witness: books.witness)
      Task(on: topic.eventLoop) { await check.run() }
    }
    if topic.name == Bank.sink { checkExpiry(of: log, in: region) }
    let from: Position = load.last.map { Position(ledgerID: $0.ledgerID, entryID: $0.entryID + 1) } ?? .earliest
    guard log.entryCount(from: from, through: log.lastVisible) > 0 else { return load.isBusy = false }
    log.readVisible(from: from, maxEntries: 1000, maxBytes: 1 << 20, readAhead: false) { [self] result in
      load.isBusy = false
      guard case .success(let entries) = result else { return }
      for entry in entries {
        load.last = entry.position
        checkCount(of: entry, in: topic, of: region)
        guard !entry.isMarker else { continue }
        for posting in books.postings(in: entry.payload) { books.shown(posting, at: entry.position, in: region) }
      }
    }
  }

  /// Backlogs must leave out exactly the records, after every kind of load.
  private func checkCount(of entry: LogEntry, in topic: Topic, of region: RegionLife) {
    // A hidden message was replaced with a marker of type 0.
    let type: Int32? = try? MessageMetadataView(EntryHeader.parse(entry.payload).metadata).markerType
    let before: Position = topic.log.position(before: entry.position) ?? .earliest
    let count: Int64 = topic.log.messageCount(after: before, through: entry.position)
    guard count != (type == nil || type == 0 ? 1 : 0) else { return }
    books.witness.report(
      "R18, records",
      "\(entry.position) of \(topic.name.localName) counts as \(count) in the backlogs of \(region.name)")
  }

  private func checkExpiry(of log: TopicLog, in region: RegionLife) {
    guard let cursor = log.cursors[Bank.archive], let deal = books.deals.last(where: \.isHeld),
      let receipt = deal.postings.first?.receipt, receipt.region === region, let position = receipt.position,
      cursor.markDelete >= position, !books.witness.isSplit, !deal.metForcedFailover,
      !books.stage.excuse(deal.name, by: .wrongClock, if: books.clockErrorMs >= 10_000)
    else { return }
    books.witness.report("R18, expiry", "a subscription in \(region.name) has passed \(position) of the open \(deal)")
  }
}

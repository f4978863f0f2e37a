import AdminAPI
import Broker
import Bytes
import Catalog
import EventLoops
import Inputs
import PulsarWire
import Statistics
import Transactions

/// Finds and aborts the region's transactions for operators, on any broker.
struct TransactionAdmin: Sendable {
  /// The most topics whose owners are asked for one list.
  static let examinedTopics: Int = 1000

  let services: AdminServices

  var isEnabled: Bool { services.sources.member?.transactions.isEnabled == true }

  var broker: Broker {
    get throws {
      guard let member = services.sources.member else {
        throw AdminFailure(503, "This server has no transaction coordinators")
      }
      return member
    }
  }

  /// Reads `0:17`, or Pulsar's `(0,17)`.
  static func id(_ text: String) throws -> TransactionID {
    let isPulsars: Bool = text.hasPrefix("(") && text.hasSuffix(")")
    let halves: [Substring] = (isPulsars ? text.dropFirst().dropLast() : text[...])
      .split(separator: isPulsars ? "," : ":", omittingEmptySubsequences: false)
    guard halves.count == 2, let coordinator = UInt64(halves[0]), let number = UInt64(halves[1]) else {
      throw AdminFailure(400, "Invalid transaction ID \(text.shown): expected COORDINATOR:NUMBER, such as 0:17")
    }
    return TransactionID(coordinator: coordinator, number: number)
  }

  static func coordinator(_ number: some BinaryInteger) throws -> Int {
    guard number >= 0, number < TransactionLimits.coordinators else {
      throw AdminFailure(
        404, "Transaction coordinator \(number) not found: expected 0 to \(TransactionLimits.coordinators - 1)")
    }
    return Int(number)
  }

  func list(_ listing: TransactionListing) async throws -> TransactionList {
    guard let member = services.sources.member else { return TransactionList(isEnabled: false) }
    let views: [CoordinatorView] = try await member.transactions.views()
    var list: TransactionList = TransactionList(isEnabled: isEnabled, transactions: listing.rows(of: views))
    let crossed: [NamespaceName] = member.transactions.crossedNamespaces(in: views)
    if !crossed.isEmpty { list.crossedNamespaces = crossed.map(\.description) }
    let omitted: Int = views.reduce(0) { $0 + $1.openCount - $1.open.count + $1.undecidedCount - $1.undecided.count }
    if omitted > 0 { list.problems.append("The newest \(omitted) transactions were not examined.") }
    if await !addHeldTopics(to: &list.transactions) {
      list.problems.append("Some topics were not examined, so more of them may be held back.")
    }
    return list
  }

  /// Also one that has ended, while its outcome is kept.
  func show(_ id: TransactionID) async throws -> TransactionSummary {
    var rows: [TransactionSummary] = [try await summary(of: id)]
    if rows[0].ageSeconds != nil { _ = await addHeldTopics(to: &rows) }
    return rows[0]
  }

  /// Returns the transaction as it is afterwards.
  func abort(_ id: TransactionID) async throws -> TransactionSummary {
    // A coordinator confirms the abort of an unknown ID, which would hide a typing error.
    let before: TransactionSummary = try await summary(of: id)
    guard before.state != TransactionOutcome.committed.rawValue else {
      throw AdminFailure(409, "Cannot abort transaction \(id): it is committed")
    }
    do {
      try await broker.transactions.abort(id)
    } catch let error as TransactionError {
      throw AdminFailure(error.kind == .notFound ? 404 : 409, "Cannot abort transaction \(id): \(error)")
    }
    // The abort has succeeded, so a failed look must not fail the call.
    return (try? await summary(of: id)) ?? TransactionSummary(id: id.description, state: "aborted")
  }

  /// Aborts the open transactions of a role, except for those that it commits meanwhile.
  func abortAll(of role: Name) async throws -> RoleAbortResult {
    let transactions: RegionTransactions = try broker.transactions
    let ids: [TransactionID] = try await transactions.views(limit: Int(Int32.max)).flatMap(\.open)
      .filter { Name($0.terms.role) == role && [.open, .adopted, .delegated].contains($0.status) }.map(\.id)
    // As the role itself: an operator's abort could make a commit void.
    let caller: TransactionCaller = TransactionCaller(role: role.text)
    let results: [Bool] = try await Set(ids).sorted().concurrentMap(atOnce: 256) { id in
      do {
        _ = try await transactions.handle(.end(id, commits: false), coordinator: Int(id.coordinator), by: caller)
        return true
      } catch let error as TransactionError {
        guard error.kind == .invalidStatus else { throw AdminFailure(409, "Cannot abort transaction \(id): \(error)") }
        return false
      }
    }
    return RoleAbortResult(aborted: results.count { $0 })
  }

  func stats(of topic: TopicName, includesParts: Bool) async throws -> TopicStats {
    var options: StatsOptions = StatsOptions()
    (options.excludePublishers, options.excludeConsumers, options.subscriptionBacklogSize) = (true, true, false)
    options.includesTransactionParts = includesParts
    return try await services.broker.statistics.topicStats(topic, options)
  }

  private func summary(of id: TransactionID) async throws -> TransactionSummary {
    let coordinator: Int = try Self.coordinator(id.coordinator)
    let listing: TransactionListing = TransactionListing(nowMs: WallClock.nowMs())
    let found = try await broker.transactions.find(id)
    if let open = found.open { return listing.summary(of: open) }
    let view: CoordinatorView = try await broker.transactions.view(of: coordinator)
    if let row = listing.summary(of: view.undecided.filter { $0.id == id }) { return row }
    guard let outcome = found.outcome else {
      let omitted: Int = view.undecidedCount - view.undecided.count
      throw AdminFailure(
        404,
        "Transaction \(id) not found: "
          + (omitted > 0
            ? "the newest \(omitted) undecided transactions were not examined"
            : "this region has never seen it, or no longer keeps its outcome"))
    }
    var row: TransactionSummary = TransactionSummary(id: id.description, state: outcome.rawValue)
    let void: [VoidTransaction] = view.void.filter { $0.id == id }
    (row.origin, row.cause) = (void.first?.region, void.first?.cause.rawValue)
    (row.topics, row.holdsBack) = (void.flatMap(\.topics).map(\.description), [])
    return row
  }

  /// Whether all their topics were examined. Those of the oldest transactions come first.
  private func addHeldTopics(to rows: inout [TransactionSummary]) async -> Bool {
    var seen: Set<String> = []
    let topics: [String] = rows.flatMap(\.topics).filter { seen.insert($0).inserted }
    let answers: [TopicTransactionStatus?] = await Array(topics.prefix(Self.examinedTopics)).concurrentMap(atOnce: 32) {
      do {
        return try await stats(of: TopicName($0), includesParts: false).transactions ?? TopicTransactionStatus()
      } catch {
        return (error as? BrokerError)?.kind == .topicNotFound ? TopicTransactionStatus() : nil
      }
    }
    let statuses: [String: TopicTransactionStatus] = zip(topics, answers).reduce(into: [:]) { $0[$1.0] = $1.1 }
    TransactionListing.addHeldTopics(to: &rows, from: statuses)
    return statuses.count == topics.count
  }
}

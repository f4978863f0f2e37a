import Bookie
import EventLoops
import Ledgers

/// The console's list of the region's bookies, with the state of auto-recovery.
struct ConsoleBookieRoutes: Sendable {
  private struct Recovery: Encodable {
    let enabled: Bool
    let auditor: String?
    let underReplicatedLedgers, unrecoverableLedgers, ledgersInRepair: Int
    let disabledSinceMs, lastBookieCheckMs, lastContentCheckMs: Int64?

    init(_ status: AutoRecoveryStatus) {
      (enabled, disabledSinceMs, auditor) = (status.isEnabled, status.disabledSinceMs, status.auditor)
      (underReplicatedLedgers, unrecoverableLedgers) = (status.underReplicatedLedgers, status.unrecoverableLedgers)
      ledgersInRepair = status.ledgersInRepair.count
      (lastBookieCheckMs, lastContentCheckMs) = (status.lastBookieCheckMs, status.lastContentCheckMs)
    }
  }

  private struct Answer: Encodable {
    var region: String
    var asOfMs: Int64
    var writeQuorum: Int
    var problem: String?
    var bookies: [ConsoleBookieRow] = []
    var recovery: Recovery?
    var recoveryProblem: String?
  }

  private static let timeout: TimeAmount = .seconds(2)

  private let services: AdminServices
  private let down: Question<[ConsoleBookieRow]>
  /// It reads a record for each under-replicated ledger, and there are many after the loss of a bookie.
  private let recovery: PolledSource<Recovery>

  init(services: AdminServices) {
    self.services = services
    down = Question(on: services.loop, limit: Self.timeout) {
      let operations: LedgerOperator = LedgerOperator(client: try Self.client(services))
      let ids: [String] = try await operations.unavailableBookies()
      let racks: [String: (rack: String?, group: String?, hostname: String?)] =
        ids.isEmpty ? [:] : try await operations.assignedRacks()
      return ids.map { ConsoleBookieRow(down: $0, rack: racks[$0]?.rack, group: racks[$0]?.group) }
    }
    recovery = PolledSource(on: services.loop, timeout: Self.timeout, maximumAge: .seconds(30)) {
      Recovery(try await LedgerOperator(client: Self.client(services)).autoRecoveryStatus())
    }
  }

  func register(_ routes: inout RouteBuilder) {
    let list: PolledSource<Answer> = PolledSource(on: services.loop, timeout: .seconds(10)) { try await gather() }
    routes.get("\(ConsoleRoutes.base)/bookies", needs: .observe) { _ in try .json(await list.value().get()) }
  }

  private func gather() async throws -> Answer {
    let client: LedgerClient = try Self.client(services)
    let pendingRecovery: EventLoopFuture<Recovery> = recovery.value()
    var answer: Answer = Answer(
      region: services.localCluster, asOfMs: WallClock.nowMs(), writeQuorum: services.configuration.writeQuorum)
    do { answer.bookies = try await down.answer().get() } catch {
      answer.problem = "Failed to read the bookies from the metadata store, so the list may be incomplete: \(error)"
    }
    // The search for bookies that are down has refreshed the registrations.
    let registered: [BookieInfo] = client.registeredBookies
    answer.bookies.removeAll { row in registered.contains { $0.id == row.id } }
    let pings: [EventLoopFuture<TimeAmount?>] = try registered.map {
      try LedgerOperator(client: client).ping($0.id, timeout: Self.timeout)
    }
    for (info, ping) in zip(registered, pings) {
      let time: TimeAmount? = try await ping.get()
      let local: Bookie? = services.sources.storage?.bookies.first { $0.bookieID == info.id && $0.isRunning }
      answer.bookies.append(ConsoleBookieRow(info, responseTime: time, local: local))
    }
    answer.bookies.sort { $0.id < $1.id }
    do { answer.recovery = try await pendingRecovery.get() } catch {
      answer.recoveryProblem = "Failed to read the state of auto-recovery: \(error)"
    }
    return answer
  }

  private static func client(_ services: AdminServices) throws -> LedgerClient {
    guard let client: LedgerClient = services.sources.storage?.ledgers else {
      throw AdminFailure(503, "This process has no ledger client")
    }
    return client
  }
}

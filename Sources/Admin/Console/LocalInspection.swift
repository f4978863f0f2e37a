import Catalog
import EventLoops
import Ledgers
import Members
import MeshHealth
import MetadataStore
import Ownership
import Statistics

/// Inspects this broker's region for the doctor's checks. Requests to other brokers use this broker's own credentials.
struct LocalInspection: RegionInspection {
  private static let timeout: TimeAmount = .seconds(3)

  private let services: AdminServices
  private let health: HealthCheck
  private let publishedSettings: Question<[String: [String: String]]>
  private let autoRecovery: Question<Doctor.Recovery>
  private let transactions: Question<TransactionList>
  private let memberList: Question<MemberList>
  private let stores: CachedAnswer<[ObjectStoreCheck]>

  init(_ services: AdminServices, health: HealthCheck) {
    (self.services, self.health) = (services, health)
    publishedSettings = Question(on: services.loop, limit: Self.timeout) {
      try await RegionKeys.publishedSettings(in: services.metadata)
    }
    transactions = Question(on: services.loop, limit: Self.timeout) {
      try await TransactionAdmin(services: services).list(
        TransactionListing(minimumAgeSeconds: TransactionChecks.heldBackSeconds, nowMs: WallClock.nowMs()))
    }
    memberList = Question(on: services.loop, limit: .seconds(5)) {
      try await MemberRoutes(services: services).ask { try await $0.list() }
    }
    stores = MeshRoutes(services: services).objectStoreChecks()
    autoRecovery = Question(on: services.loop, limit: Self.timeout) {
      guard let client = services.sources.storage?.ledgers else {
        throw AdminFailure(503, "This process has no ledger client")
      }
      let operations: LedgerOperator = LedgerOperator(client: client)
      let status: AutoRecoveryStatus = try await operations.autoRecoveryStatus()
      let orphaned: Int = try await OrphanSearch(operations: operations).countWithMessages()
      return Doctor.Recovery(
        underReplicatedLedgers: status.underReplicatedLedgers, unrecoverableLedgers: status.unrecoverableLedgers,
        isEnabled: status.isEnabled, auditor: status.auditor, orphanedLedgers: orphaned,
        isPlacementCheckPending: status.isPlacementCheckPending)
    }
  }

  var brokers: [String] { services.brokerNames }
  var owners: [String: String] { services.owners.reduce(into: [:]) { $0[$1.bundle.description] = $1.broker ?? "" } }

  func check(broker: String) async throws -> BrokerCheck {
    var check: BrokerCheck = try await MeshRoutes(services: services).mesh.check(broker: broker)
    guard services.ownership == nil else { return check }
    check.version = services.configuration.version
    check.health = await health.health().text
    return check
  }

  func settings() async throws -> [String: [String: String]] {
    let running: [String] = brokers
    return try await publishedSettings.answer().get().filter { running.contains($0.key) }
  }

  func members() async throws -> MemberList { try await memberList.answer().get() }

  func oldTransactions() async throws -> TransactionList { try await transactions.answer().get() }

  func objectStores() async throws -> [ObjectStoreCheck] { try await stores.value() }

  func recovery() async throws -> Doctor.Recovery { try await autoRecovery.answer().get() }
}

import Catalog
import Ownership
import Transactions

/// Which broker runs each coordinator, as far as this one knows. The fencing of its log makes a wrong view safe.
struct CoordinatorOwners: Sendable {
  let context: BrokerContext

  /// Nil for this broker.
  func owner(of coordinator: Int) throws -> BrokerSession? {
    guard (0..<TransactionLimits.coordinators).contains(coordinator) else {
      throw TransactionError(
        .coordinatorNotFound,
        "Transaction coordinator \(coordinator) does not exist: expected 0 to \(TransactionLimits.coordinators - 1)")
    }
    guard !context.configuration.isWitness else {
      throw TransactionError(
        .notAllowed, "Region \(context.policies.localCluster) is a witness, and has no transactions")
    }
    guard let ownership = context.ownership else { return nil }
    let session: BrokerSession.ID = try ownership.requireSession()
    let map: RegionMap = ownership.watch.map
    let owners: [BrokerSession] = CoordinatorPlacement.owners(
      of: TransactionLimits.coordinators, among: map.brokers, draining: map.rules.draining)
    guard !owners.isEmpty else { throw Self.moving(coordinator) }
    return owners[coordinator].id == session ? nil : owners[coordinator]
  }

  func isOwn(_ coordinator: Int) -> Bool {
    do { return try owner(of: coordinator) == nil } catch { return false }
  }

  func require(_ coordinator: Int) throws {
    guard try owner(of: coordinator) == nil else { throw Self.moving(coordinator) }
  }

  static func moving(_ coordinator: Int) -> BrokerError {
    .notReady("Transaction coordinator \(coordinator) is moving to another broker: try again")
  }
}

import Catalog
import Ownership
import PulsarWire
import Transactions

/// The region's transaction coordinators, whichever brokers run them. Thread-safe.
package final class RegionTransactions: Sendable {
  private let context: BrokerContext

  init(context: BrokerContext) { self.context = context }

  /// Whether clients may use transactions.
  package var isEnabled: Bool { context.configuration.transactionCoordinatorEnabled }

  /// Throws a ``TransactionError``, which is final, or a ``BrokerError``, after which the request may be repeated.
  package func handle(_ request: CoordinatorRequest, coordinator: Int, by caller: TransactionCaller) async throws
    -> TransactionID
  {
    throw BrokerError.notReady("Transaction coordinator \(coordinator) is not running")
  }

  /// The broker that runs a coordinator; nil for this one.
  package func owner(ofCoordinator coordinator: Int) async throws -> BrokerSession? { nil }

  /// Aborts a transaction for an operator.
  package func abort(_ id: TransactionID) async throws {
    throw BrokerError.notReady("Transaction coordinator \(id.coordinator) is not running")
  }
}

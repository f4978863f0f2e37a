import Catalog
import EventLoops
import Statistics

/// The backup service, which is in a higher module, as the rest of a broker sees it.
package protocol BackupHost: AnyObject, Sendable {
  /// Carries out another broker's call. The call and its answer are JSON.
  func answer(_ call: String) async throws -> String
  func statuses() async -> [BackupStatus]
}

/// Connects a broker to its backup service, if it has one. Thread-safe.
package final class BackupPort: Sendable {
  private struct Reference: Sendable {
    weak var host: (any BackupHost)?
  }

  private let reference: NIOLockedValueBox<Reference> = NIOLockedValueBox(Reference())

  package func attach(_ host: any BackupHost) { reference.withLockedValue { $0.host = host } }

  /// One status for each namespace with a backup policy. Any broker can tell, even without a leader.
  package func statuses() async -> [BackupStatus] { await reference.withLockedValue { $0.host }?.statuses() ?? [] }

  package func answer(_ call: String) async throws -> String {
    guard let host = reference.withLockedValue({ $0.host }) else {
      throw BrokerError.notReady("The broker is not running the backup service")
    }
    return try await host.answer(call)
  }
}

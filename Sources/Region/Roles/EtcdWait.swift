import EventLoops
import FoundationEssentials
import Inputs
import MetadataStore
import Telemetry

/// Repeats a server's start until etcd answers, if `MERIDIAN_WAIT_FOR_ETCD` is true. Kubernetes starts all pods at once,
/// and would report the exits as a crash loop.
package enum EtcdWait {
  private static let variable: String = "MERIDIAN_WAIT_FOR_ETCD"

  package static func repeating<Server>(
    environment: [String: String] = ProcessInfo.processInfo.environment, interval: Duration = .seconds(1),
    logger: Logger, isStopping: () -> Bool, _ start: () async throws -> Server
  ) async throws -> Server {
    let choice: String = String((environment[variable] ?? "").trimmed)
    let waits: Bool = try !choice.isEmpty && InputError.naming(variable, choice, BooleanText.read)
    while true {
      do {
        return try await start()
      } catch MetadataError.storage(let reason) where waits && reason.hasPrefix(MetadataError.unusableCluster) {
        guard !isStopping() else { throw MetadataError.storage(reason) }
        logger.warning("waiting for etcd", metadata: ["error": "\(reason)"])
        try await pause(for: interval)
      }
    }
  }
}

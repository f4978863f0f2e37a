import EventLoops
import Ownership
import Telemetry
import Transport

/// A Pulsar port of the proxy. It refuses TCP connections while the region is closed, because `AutoClusterFailover` and load
/// balancers test nothing else.
package struct ClientPort: Sendable {
  private let follower: Task<Void, Never>

  /// Throws if the region is open and `bind` fails.
  package init(
    following watch: RegionWatch, on loop: any EventLoop, logger: Logger,
    bind: @escaping @Sendable () async throws -> Listener
  ) async throws {
    let first: Listener? = watch.map.isClosedToClients ? nil : try await bind()
    if first == nil { logger.warning("not listening for Pulsar clients while the region is closed") }
    follower = Task(on: loop) {
      var listener: Listener? = first
      while !Task.isCancelled {
        let seen: Int = watch.changes.count
        if watch.map.isClosedToClients {
          // A proxy can start before the broker that closes the region.
          await listener.take()?.close().settled()
        } else if listener == nil {
          do { listener = try await bind() } catch {
            logger.error("failed to open a client port", metadata: ["reason": "\(error)"])
          }
        }
        await watch.changes.wait(since: seen, until: .now() + .seconds(listener == nil ? 1 : 3600))
      }
      await listener?.close().settled()
    }
  }

  package func close() async {
    follower.cancel()
    await follower.value
  }
}

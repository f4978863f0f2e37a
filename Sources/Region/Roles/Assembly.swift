import EventLoops
import Telemetry

/// The parts of a process that have been started. They stop in the opposite order, also when a later part fails to start.
package final class Assembly: Sendable {
  private let parts = NIOLockedValueBox<[(name: String, stop: @Sendable () async throws -> Void)]>([])
  private let logger: Logger

  private init(_ logger: Logger) { self.logger = logger }

  /// Lets `body` start parts. If it throws, those that it has added are stopped.
  package static func start<Process>(_ logger: Logger, _ body: (Assembly) async throws -> Process) async throws
    -> Process
  {
    let assembly = Assembly(logger)
    do {
      return try await body(assembly)
    } catch {
      await assembly.stop()
      throw error
    }
  }

  package func add(_ name: String, stop: @escaping @Sendable () async throws -> Void) {
    parts.withLockedValue { $0.append((name, stop)) }
  }

  /// Stops every part once. A failure is logged, and does not keep the others running.
  package func stop() async {
    while let part = parts.withLockedValue({ $0.popLast() }) {
      await logger.attempt("stop \(part.name)", part.stop)
    }
  }
}

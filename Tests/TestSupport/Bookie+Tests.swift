import Bookie
import EventLoops
import MetadataStore
import Telemetry

extension Bookie {
  /// Starts a bookie. In ``VirtualTime`` its storage has no threads: it works on the loop, and its disk takes 200 µs.
  public static func startInTest(
    configuration: BookieConfiguration, metadata: any MetadataStore, group: any EventLoopGroup, logger: Logger
  ) async throws -> Bookie {
    var configuration = configuration
    configuration.environment.hasThreads = VirtualProcess.current == nil
    let bookie = try await start(configuration: configuration, metadata: metadata, group: group, logger: logger)
    if let process = VirtualProcess.current {
      let (steps, others) = (StorageSteps(bookie, on: process.next()), process.afterTurn)
      process.afterTurn = {
        others?()
        steps.look()
      }
    }
    return bookie
  }
}

/// Stands for the threads of a bookie's storage. Confined to its world.
private final class StorageSteps: @unchecked Sendable {
  private static let latency = TimeAmount.microseconds(200)

  private weak var bookie: Bookie?
  private weak var loop: (any EventLoop)?
  private var next = NIODeadline.distantFuture

  init(_ bookie: Bookie, on loop: any EventLoop) {
    self.bookie = bookie
    self.loop = loop
    step(at: .now())
  }

  func look() {
    if bookie?.hasStorageWork == true { step(at: .now() + Self.latency) }
  }

  private func step(at time: NIODeadline) {
    guard time < next else { return }
    next = time
    loop?.scheduleTask(deadline: time) { [self] in
      guard next == time else { return }
      next = .distantFuture
      if let due = bookie?.stepStorage() { step(at: max(due, .now() + Self.latency)) }
    }
  }
}

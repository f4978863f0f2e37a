import Backup
import Bytes
import EventLoops
import ObjectStore
import SimulatedStore

/// The bucket of one life of a region. It survives the region, and has a correct clock.
final class Vault: @unchecked Sendable {
  typealias Objects = [String: (bytes: ByteBuffer, modifiedMs: Int64)]

  enum Outage: String, CaseIterable { case hangingBucket, refusingBucket, lostBucketAnswers }

  private static let key: String = "meridian-backup-key:" + String(repeating: "A", count: 43) + "="

  /// Is called before and after a broker's write takes effect.
  var onWrite: (BrokerHost) -> Void = { _ in }
  private let stage: Stage
  private var store: SimulatedObjectStore = .init()
  private var outage: (kind: Outage, end: NIODeadline)?

  init(_ stage: Stage, objects: Objects = [:]) {
    self.stage = stage
    (store.pageSize, store.nowMs) = (50, { stage.nowMs })
    store.state.withLockedValue { $0.objects = objects }
  }

  var objects: Objects { store.state.withLockedValue(\.objects) }

  /// As a command opens it.
  func bucket() throws -> BackupBucket { BackupBucket(store: store, prefix: "", keys: try BackupKeys(text: Self.key)) }

  func access(from broker: BrokerHost) -> BackupAccess {
    let hooked: SimulatedObjectStore = store.hooked { [self] request, isDone in
      if request == .put { onWrite(broker) }
      try await pause(for: stage.network.milliseconds(1...20))
      while suffers(.hangingBucket) { try await pause(for: TimeAmount.milliseconds(100)) }
      if suffers(isDone ? .lostBucketAnswers : .refusingBucket) {
        throw ObjectStoreError(.unavailable, "the bucket is down")
      }
    }
    return BackupAccess(openStore: { _ in hooked }, readKeyFile: { _ in Self.key })
  }

  func begin(_ kind: Outage, for time: TimeAmount, in region: String) {
    stage.tally.note(kind.rawValue)
    stage.note("FAULT \(kind) for \(time.nanoseconds / 1_000_000) ms: \(region)")
    outage = (kind, stage.now + time)
  }

  private func suffers(_ kind: Outage) -> Bool { outage.map { $0.kind == kind && stage.now < $0.end } ?? false }
}

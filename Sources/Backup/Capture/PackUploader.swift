import EventLoops

/// Fills the packs of one round, and uploads each as soon as it is full. Thread-safe.
///
/// Packs count against the broker's memory for reads. They get smaller when that is scarce, so a store that hangs leaves
/// room for consumers.
final class PackUploader: Sendable {
  private struct State {
    var pack: PackBuilder = PackBuilder()
    var uploads: [Task<PackReference, any Error>] = []
    var uploaded: [PackReference] = []
    var failure: (any Error)?
  }

  private static let mostUploads: Int = 3
  private static let smallestPack: Int = 256 << 10

  private let store: SeriesStore
  private let base: Int64?
  private let memory: CaptureMemory
  private let loop: any EventLoop
  private let turn: ConcurrencyLimit = ConcurrencyLimit(1)
  private let state: NIOLockedValueBox<State> = NIOLockedValueBox(State())

  init(to store: SeriesStore, base: Int64?, memory: CaptureMemory, on loop: any EventLoop) {
    (self.store, self.base, self.memory, self.loop) = (store, base, memory, loop)
  }

  deinit {
    let left: State = state.withLockedValue { $0 }
    memory.shared.common.charge(-left.pack.size)
    for upload in left.uploads { upload.cancel() }
  }

  /// Throws if an upload has failed, which fails the whole round.
  func check() throws {
    try Task.checkCancellation()
    if let failure = state.withLockedValue({ $0.failure }) { throw failure }
  }

  func add(_ fill: (inout PackBuilder) -> Void) async throws {
    try await turn.withSlot {
      try check()
      let (before, size): (Int, Int) = state.withLockedValue { state in
        let before: Int = state.pack.size
        fill(&state.pack)
        return (before, state.pack.size)
      }
      memory.shared.common.charge(size - before)
      // Open packs must never use up the budget, because the reads that would fill them wait for it.
      let isExhausted: Bool = memory.shared.bytesInUse >= memory.shared.limit
      guard isExhausted || size >= min(PackBuilder.targetSize, max(Self.smallestPack, 4 * memory.spare)) else { return }
      upload()
      try await awaitUploads(leaving: 2 * memory.spare >= size ? Self.mostUploads - 1 : 0)
    }
  }

  /// The packs, in the order in which they were filled.
  func finish() async throws -> [PackReference] {
    try check()
    upload()
    try await awaitUploads(leaving: 0)
    return state.withLockedValue { $0.uploaded }
  }

  private func upload() {
    let pack: PackBuilder = state.withLockedValue { exchange(&$0.pack, with: PackBuilder()) }
    guard !pack.isEmpty else { return }
    memory.inFlight.common.charge(pack.size)
    let upload: Task<PackReference, any Error> = Task(on: loop) { [store, base, memory] in
      defer { memory.charge(-pack.size) }
      return try await store.write(pack, base: base)
    }
    state.withLockedValue { $0.uploads.append(upload) }
  }

  private func awaitUploads(leaving count: Int) async throws {
    while let upload = state.withLockedValue({ $0.uploads.count > count ? $0.uploads.removeFirst() : nil }) {
      do {
        let pack: PackReference = try await withTaskCancellationHandler(
          operation: { try await upload.value }, onCancel: { upload.cancel() })
        state.withLockedValue { $0.uploaded.append(pack) }
      } catch {
        state.withLockedValue { $0.failure = error }
        throw error
      }
    }
  }
}

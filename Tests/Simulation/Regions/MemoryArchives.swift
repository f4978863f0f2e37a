import EventLoops
import Offload
import SimulatedStore
import TopicLog

/// The real offloader, on a region's object store in memory.
struct MemoryArchives: LedgerArchives {
  private let archive: ObjectArchive

  init(of region: RegionLife, on machine: Machine) {
    let store: SimulatedObjectStore = region.objects.hooked { [stage = region.stage] request, isDone in
      try await pause(for: stage.milliseconds(1...10))
      if isDone, case .read = request { stage.tally.note(.offload) }
    }
    archive = OffloadEngine(incarnation: UInt64(region.number), on: machine.process).archive(
      in: store, store: store.name)
  }

  func destination(of topic: String) -> any LedgerArchive { archive }
  func archive(holding ledger: ArchivedLedger) -> any LedgerArchive { archive }
}

import EventLoops
import Offload
import SimulatedStore
import TopicLog

/// The real offloader, on a region's object store in memory.
struct MemoryArchives: LedgerArchives {
  private let archive: ObjectArchive

  init(of region: RegionLife, on machine: Machine) {
    var store: SimulatedObjectStore = region.objects.hooked { [stage = region.stage] request, isDone in
      try await pause(for: stage.network.milliseconds(1...10))
      while StoreFault.hangingStore.strikes(in: region) { try await pause(for: TimeAmount.milliseconds(100)) }
      if isDone, case .read = request { stage.tally.note(.offload) }
    }
    store.isPageEndless = { StoreFault.endlessListing.strikes(in: region) }
    archive = OffloadEngine(incarnation: UInt64(region.number), on: machine.process).archive(
      in: store, store: store.name)
  }

  func destination(of topic: String) -> any LedgerArchive { archive }
  func archive(holding ledger: ArchivedLedger) -> any LedgerArchive { archive }

  func list() async -> ArchiveListing {
    var listing: ArchiveListing = ArchiveListing()
    do { listing.copies = try await archive.copies() } catch { listing.failures["\(Mix.namespace)"] = "\(error)" }
    return listing
  }
}

import EventLoops

/// A copy of a region's disks and metadata. Taking and restoring it each restart the region, and advance the time.
struct RegionBackup {
  private let region: RegionLife
  private let restorers: [() -> Void]
  private let firstLaterRecord: Int

  init(_ region: RegionLife) throws {
    var restorers: [() -> Void] = []
    try Self.restart(region) { restorers = region.bookies.map { $0.disk.backUp() } + [region.metadata.backUp()] }
    (self.region, self.restorers, firstLaterRecord) = (region, restorers, region.history.records.count)
  }

  func restore(whileDown: () -> Void) throws {
    region.stage.note("FAULT \(region.name) is restored from a backup")
    try Self.restart(region) {
      for restore in restorers { restore() }
      for record in region.history.records[firstLaterRecord...] {
        record.positions[region.number] = nil
        record.consumed.remove(region.number)
      }
      whileDown()
    }
  }

  private static func restart(_ region: RegionLife, whileDown: () -> Void) throws {
    region.application?.machine.crash()
    for broker in region.brokers { broker.crash(for: .milliseconds(2200)) }
    for bookie in region.bookies { bookie.crash(for: .milliseconds(2100)) }
    // The leases expire.
    region.stage.world.advanceTime(by: .seconds(2))
    whileDown()
    let application = Application(region)
    region.application = application
    try region.stage.run(atMost: .seconds(30)) { application.isReady ? nil : "\(region.name) does not restart" }
  }
}

import Bookie
import EventLoops

/// A real bookie on a simulated disk, started again whenever it ends.
final class BookieHost: @unchecked Sendable {
  let name: String
  let disk: SimulatedDisk
  /// How long the disk takes for what it is given.
  var latency = TimeAmount.microseconds(500)
  /// It does not start while an ``Outage`` lasts.
  var outages: Int = 0
  /// While it is, the disk does nothing, and the process runs on.
  var isFrozen: Bool = false
  private(set) var machine: Machine?
  private let region: RegionLife

  init(_ name: String, _ region: RegionLife) {
    self.name = name
    self.region = region
    disk = SimulatedDisk(region.stage.network, region.stage.tally)
  }

  private var stage: Stage { region.stage }

  func start() {
    guard !region.isLost else { return }
    guard outages == 0 else { return stage.after(.milliseconds(250)) { self.start() } }
    let machine = Machine(name, in: region.name, region.internet)
    self.machine = machine
    machine.tap = { [self] in region.history.arrived($0, at: name, in: region) }
    machine.run { [self] in
      do {
        let bookie = try await Bookie.start(
          configuration: configuration, metadata: MetadataClient(region.metadata, machine), group: machine.process,
          logger: stage.logger(name))
        drive(bookie, machine)
      } catch {
        stage.note("\(name) does not start: \(error)")
        crash(for: .milliseconds(500))
      }
    }
  }

  /// What was not synced may be lost or torn.
  func crash(for time: TimeAmount, losesPower: Bool = false) {
    guard let machine, !machine.isDead else { return }
    machine.crash(losesPower: losesPower)
    disk.kill()
    stage.after(time) { [self] in
      disk.crash()
      start()
    }
  }

  /// Stands for the storage's threads: they work when the loop may have given them something, and when they asked to.
  private func drive(_ bookie: Bookie, _ machine: Machine) {
    var next = NIODeadline.distantFuture
    func wake(at time: NIODeadline) {
      guard time < next else { return }
      next = time
      stage.after(time - stage.now) { [self] in
        guard next == time else { return }
        next = .distantFuture
        guard !machine.process.isStopped else { return }
        guard !isFrozen else { return wake(at: stage.now + .milliseconds(250)) }
        if let due = bookie.stepStorage() { wake(at: max(due, stage.now + latency)) }
      }
    }
    machine.process.afterTurn = { [self] in
      if bookie.hasStorageWork || next == .distantFuture { wake(at: stage.now + latency) }
    }
  }

  private var configuration: BookieConfiguration {
    var bookie = BookieConfiguration(
      bookieID: name, host: name, port: 3181, journalDirectories: ["/j"], ledgerDirectories: ["/l"])
    bookie.journalMaxGroupBytes = 16 << 10
    bookie.journalPreallocation = 8 << 10
    bookie.journalMaxFileSize = 256 << 10
    bookie.journalMarkerDelay = .seconds(1)
    // On every second bookie, most entries bypass the journal.
    bookie.journalBypassThreshold = name.utf8.last?.isMultiple(of: 2) == true ? 64 : 0
    bookie.writeCacheSize = 16 << 10
    bookie.flushInterval = .seconds(4)
    bookie.diskCheckInterval = .seconds(3)
    bookie.scrubInterval = .zero
    bookie.registrationTTL = .milliseconds(1500)
    bookie.failureAction = { [self] sentence in
      stage.note("\(name) ends: \(sentence)")
      crash(for: .milliseconds(300))
    }
    bookie.environment = StorageEnvironment(
      files: disk, now: { .now() }, wallClock: WallClock.nowMs, random: { self.stage.network.next() | 1 },
      hasThreads: false)
    return bookie
  }
}

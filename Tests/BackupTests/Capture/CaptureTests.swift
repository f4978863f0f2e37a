import Bytes
import Catalog
import EventLoops
import Ledgers
import LogModel
import TestSupport
import Testing
import Topics

@testable import Backup

@Suite(.oneCore, .virtualTime) struct CaptureTests {
  private let middle = Position(ledgerID: 3, entryID: 4)
  private let end = Position(ledgerID: 5, entryID: 9)

  private func order(base: Int64, isRunning: Bool, series: String = "a") throws -> CaptureOrder {
    CaptureOrder(namespace: try NamespaceName("a/b"), series: series, round: 1, base: base, isBaseRunning: isRunning)
  }

  /// In base 1, and half way through base 7.
  private func copying() throws -> BackupProgress {
    var progress = BackupProgress(id: 11, position: end)
    (progress.series, progress.base) = (try order(base: 1, isRunning: false).seriesKey, 1)
    (progress.state, progress.schemas) = (5, -7)
    progress.copy = .init(base: 7, after: middle, through: end)
    return progress
  }

  private func reconciled(_ progress: BackupProgress, _ order: CaptureOrder) -> BackupProgress {
    var progress = progress
    order.reconcile(&progress)
    return progress
  }

  @Test func progressIsReadBackFromItsProperties() throws {
    var (progress, properties) = (try copying(), ["later.release": Int64(1)])
    progress.write(into: &properties)
    #expect(BackupProgress(properties, position: end) == progress)
    progress.interrupt(.diskSpace)
    progress.omitsUndecided = true
    progress.write(into: &properties)
    #expect(BackupProgress(properties, position: end) == progress)
    #expect(properties["later.release"] == 1)
  }

  @Test func aCopyContinuesEvenAfterTheOrderOfADeposedLeader() throws {
    for order in [try order(base: 7, isRunning: true), try order(base: 1, isRunning: false)] {
      #expect(try reconciled(copying(), order) == copying())
    }
  }

  @Test func aLostCommitOfACompleteBaseMakesNoHole() throws {
    let progress = try reconciled(copying(), order(base: 7, isRunning: false))
    #expect(progress.base == 7 && progress.copy == nil && progress.interruption == nil)
  }

  @Test func historyThatNoBaseHasMakesAHole() throws {
    let complete = try order(base: 9, isRunning: false)
    #expect(try reconciled(copying(), complete).interruption == .changedHistory)
    #expect(reconciled(BackupProgress(id: 1, position: .earliest), complete).interruption == nil)
    let restarted = try reconciled(copying(), order(base: 9, isRunning: true))
    #expect(restarted.copy == nil && restarted.interruption == nil)
  }

  @Test func anotherSeriesStartsAfresh() throws {
    let first = try order(base: 1, isRunning: true, series: "b")
    var expected = BackupProgress(id: 11, position: end)
    expected.series = first.seriesKey
    #expect(try reconciled(copying(), first) == expected)
    #expect(first.lacksBase(BackupStanding(series: try copying().series, base: 1)))
  }

  @Test func aTopicThatSkippedBeforeItsFirstRoundReportsTheHole() throws {
    var progress = BackupProgress(id: 1, position: end)
    progress.interrupt(.backlogLimit)
    #expect(try reconciled(progress, order(base: 7, isRunning: true)).interruption == .backlogLimit)
  }

  @Test func aStalledBackupMayUseTheRoomOfTheFullestBookie() {
    func gibibytes(free: [Int64], limit: Double? = nil) -> Double? {
      let bookies = free.map { free in
        var bookie = BookieInfo(id: "b", host: "h", port: 1, freeDiskBytes: free << 30, totalDiskBytes: 100 << 30)
        bookie.diskUsageLimit = limit
        return bookie
      }
      return BacklogRelief.diskAllowance(of: bookies).map { (Double($0) / Double(1 << 30)).rounded() }
    }
    #expect(gibibytes(free: [80, 30]) == 23)
    #expect(gibibytes(free: [80, 30], limit: 0.8) == 8)
    #expect(gibibytes(free: [6]) == 0)
    #expect(gibibytes(free: []) == nil)
  }

  @Test(arguments: [1, 50]) func aStoreThatHangsTakesABoundedPartOfTheMemoryBudget(namespaces: Int) async throws {
    let series = try WrittenSeries()
    let hanging = series.objects.hooked { _, _ in try await pause(for: TimeAmount.seconds(3600)) }
    let store = BackupBucket(store: hanging, prefix: "vault", keys: series.store.bucket.keys).series("abc123")
    let (memory, loop) = (MemoryBudget(limit: 8 << 20), MultiThreadedEventLoopGroup.singleton.any())
    let entry = WrittenSeries.entry(0, [UInt8](repeating: 7, count: 64 << 10))
    let share = CaptureMemory(of: memory)
    var writers: [Task<Void, any Error>] = []
    for _ in 0..<namespaces {
      writers.append(
        Task(on: loop) { [topic = series.topic] in
          let packs = PackUploader(to: store, base: nil, memory: share, on: loop)
          for _ in 0..<200 {
            await share.reserve(64 << 10)
            defer { share.charge(-(64 << 10)) }
            try await packs.add { $0.add([entry], of: topic, after: .earliest, through: entry.position) }
          }
        })
      try await pause(for: TimeAmount.seconds(1))
    }
    #expect(memory.bytesInUse > 0 && !memory.isTight)
    for writer in writers { writer.cancel() }
    for writer in writers { await #expect(throws: CancellationError.self) { try await writer.value } }
    try await pause(for: TimeAmount.seconds(1))
    #expect(memory.bytesInUse == 0 && share.inFlight.bytesInUse == 0)
  }
}

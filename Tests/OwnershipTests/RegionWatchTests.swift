import Catalog
import EventLoops
import MetadataStore
import Telemetry
import TestSupport
import Testing

@testable import Ownership

@Suite(.oneCore) struct RegionWatchTests {
  private struct Failure: Error {}

  private static let key: String = RegionKeys.sessions + "broker"

  /// Gives the broker a session, which replaces its previous one.
  private static func begin(_ id: String, version: Int, in watch: RegionWatch) throws {
    let address = BrokerAddress(serviceURL: "", serviceURLTLS: "", webServiceURL: "", webServiceURLTLS: "")
    let session = BrokerSession(id: id, broker: "broker", process: "p", listeners: BrokerListeners(own: address))
    let number = MetadataVersion(rawValue: numericCast(version))
    try watch.apply(key, MetadataRecord(key: key, value: PolicyJSON.encode(session), version: number), number)
  }

  @Test func aWaitEndsWithTheSessionAndCancelsItsWork() async throws {
    let directory = try TemporaryDirectory()
    defer { directory.remove() }
    let metadata = try await RocksDBStore.open(path: directory.file("metadata"))
    let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
    let watch = RegionWatch(metadata, on: MultiThreadedEventLoopGroup.singleton.next(), logger: logger)
    try Self.begin("first", version: 1, in: watch)

    let answer: Int = try await watch.during("first") { 7 }
    #expect(answer == 7)
    let fail: @Sendable () async throws -> Void = { throw Failure() }
    await #expect(throws: Failure.self) { try await watch.during("first", fail) }

    let (ends, end) = AsyncStream<Bool>.makeStream()
    let hang: @Sendable () async throws -> Void = {
      try Self.begin("second", version: 2, in: watch)
      await pauseUnlessCancelled(for: .seconds(3600))
      end.yield(Task.isCancelled)
    }
    await #expect(throws: SessionEnded.self) { try await watch.during("first", hang) }
    let wasCancelled: Bool? = await ends.first { _ in true }
    #expect(wasCancelled == true)

    // Nothing is started for a session that is over.
    await #expect(throws: SessionEnded.self) { try await watch.during("first", fail) }
    try await metadata.close()
  }
}

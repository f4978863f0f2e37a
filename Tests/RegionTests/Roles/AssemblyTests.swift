@testable import Catalog
import EventLoops
import Telemetry
import TestSupport
import Testing
import Transport

@testable import Region

@Suite(.oneCore) struct AssemblyTests {
  private let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }

  @Test func aLateFailureStopsEarlierPartsBackwards() async {
    let stopped = NIOLockedValueBox<[Int]>([])
    await #expect(throws: RegionError("late")) {
      try await Assembly.start(logger) { parts in
        parts.add("one") { stopped.withLockedValue { $0.append(1) } }
        parts.add("two") { throw RegionError("stubborn") }
        parts.add("three") { stopped.withLockedValue { $0.append(3) } }
        throw RegionError("late")
      }
    }
    #expect(stopped.withLockedValue { $0 } == [3, 1])
  }

  @Test func aRegionThatCannotStartGivesEverythingBack() async throws {
    try await TemporaryDirectory.with { directory in
      let group = MultiThreadedEventLoopGroup.singleton
      let rival = try await Listener.bind(host: "127.0.0.1", port: freePort(), group: group) { _ in nil }
      var configuration = StandaloneConfiguration()
      configuration.dataDirectory = directory.file("data")
      configuration.bindAddress = "127.0.0.1"
      configuration.webServicePort = try await freePort()
      configuration.brokerServicePort = try await freePort()
      configuration.brokerServicePortTls = rival.port
      await #expect(throws: BrokerError.self) {
        try await Standalone.start(configuration, group: group, logger: logger)
      }
      await rival.close().settled()
      try await Standalone.start(configuration, group: group, logger: logger).shutdown()
    }
  }
}

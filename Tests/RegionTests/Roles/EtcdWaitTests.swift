import MetadataStore
import Telemetry
import TestSupport
import Testing

@testable import Region

@Suite(.oneCore) struct EtcdWaitTests {
  /// The number of starts, of which the third succeeds.
  private func starts(_ choice: String, failure: String = "Cannot use the etcd cluster (a:1)", isStopping: Bool = false)
    async -> Int
  {
    var count = 0
    try? await EtcdWait.repeating(
      environment: ["MERIDIAN_WAIT_FOR_ETCD": choice], interval: .milliseconds(1),
      logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }, isStopping: { isStopping }
    ) {
      count += 1
      if count < 3 { throw MetadataError.storage(failure) }
    }
    return count
  }

  @Test func aServerWaitsOnlyForEtcdAndOnlyIfAsked() async {
    #expect(await starts("true") == 3)
    #expect(await starts("") == 1)
    #expect(await starts("true", failure: "Invalid metadata store address") == 1)
    #expect(await starts("true", isStopping: true) == 1)
    #expect(await starts("perhaps") == 0)
  }
}

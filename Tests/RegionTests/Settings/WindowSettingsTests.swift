import Inputs
import TestSupport
import Testing

@testable import Region

@Suite(.oneCore) struct WindowSettingsTests {
  private func read(_ text: String) throws -> StandaloneConfiguration {
    let configuration = try StandaloneConfiguration(
      ConfigurationFile(SettingsFile.read(text, "us.conf"), from: "us.conf", role: .standalone), .standalone)
    try configuration.validate()
    return configuration
  }

  @Test func windowsAreConfigurable() throws {
    let replication = try read(
      "replicationStreamWindowMaxBytes=200000\nreplicationStreamWindowMinBytes=100000\nreplicationTargetQueueDelayMillis=20"
    ).replication
    #expect(replication.replicator.window.minimum == 100_000 && replication.replicator.window.maximum == 200_000)
    #expect(replication.queueDelayMillis == 20)
  }

  @Test(arguments: [
    "replicationStreamWindowMaxBytes=100000", "replicationStreamWindowMinBytes=0",
    "replicationTargetQueueDelayMillis=751",
  ])
  func anInvalidValueIsRefusedByName(line: String) {
    let error = #expect(throws: (any Error).self) { try read(line) }
    #expect(String(describing: error).contains(line.prefix { $0 != "=" }))
  }
}

import Catalog
import MetadataStore
import Telemetry
import TestSupport
import Testing

@testable import Region

@Suite(.oneCore) struct DynamicSettingsTests {
  private func file(_ values: [String: String]) throws -> StandaloneConfiguration {
    try StandaloneConfiguration(ConfigurationFile(values, from: "b.conf", role: .broker), .broker)
  }

  @Test func everyValueMeansWhatItMeansInAFile() throws {
    let texts = ["0", "-1", " 7 ", "1e12", "nan", "\(Int.max)", "TRUE", "false", "partitioned", "Shared", "\u{0}"]
    for name in DynamicSettings.names {
      let show = try #require(StandaloneConfiguration.settings.first { $0.name == name }?.show, "\(name)")
      for text in texts {
        let (dynamic, skipped) = DynamicSettings.overriding(StandaloneConfiguration(), with: [name: text])
        let fromFile = try? file([name: text])
        #expect(skipped.isEmpty == (fromFile?.fileWarnings.isEmpty == true), "\(name)=\(text)")
        #expect(show(dynamic) == show(fromFile ?? StandaloneConfiguration()), "\(name)=\(text)")
      }
    }
  }

  @Test func badStoredValuesAreSkippedAndCanBeDeleted() async throws {
    try await TemporaryDirectory.with { directory in
      let logger = Logger(label: "test")
      let store = try await RocksDBStore.open(path: directory.file("metadata"), logger: logger)
      let stored: [String: [UInt8]] = [
        "maxProducersPerTopic": [0xff], "maxConsumersPerTopic": [0x37], "clusterName": [0x78], "future": [],
      ]
      for (name, value) in stored { try await store.put(DynamicConfiguration.prefix + name, value) }
      let base = try file(["maxProducersPerTopic": "3", "maxConsumersPerTopic": "4"])
      let dynamic = try await DynamicConfiguration(over: base, metadata: store, logger: logger)
      #expect(dynamic.current.settings == base.settings.merging(["maxConsumersPerTopic": "7"]) { $1 })

      for name in stored.keys { try await dynamic.remove(name) }
      #expect(dynamic.current.settings == base.settings)
      for (name, value) in [("clusterName", "x"), ("maxProducersPerTopic", "x"), ("subscriptionTypesEnabled", " ")] {
        await #expect(throws: PolicyError.self) { try await dynamic.set(name, to: value) }
      }
      await #expect(throws: PolicyError.self) { try await dynamic.remove("future") }
      #expect(try await dynamic.storedValues().isEmpty)
      try await store.close()
    }
  }
}

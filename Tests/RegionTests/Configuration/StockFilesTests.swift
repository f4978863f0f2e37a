import TestSupport
@testable import Region
import Foundation
import Testing

/// The keys of Pulsar's and BookKeeper's own files, with the values there, are in a table that the tests in Python use as well.
@Suite(.oneCore) struct StockFilesTests {
  private static let lines: [[String]] = {
    let table = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appendingPathComponent(
      "../../Interop/stock-keys.tsv")
    let text = (try? String(contentsOf: table, encoding: .utf8)) ?? ""
    return text.split(separator: "\n").map {
      $0.split(separator: "\t", omittingEmptySubsequences: false).map(String.init)
    }
  }()

  private static func file(_ name: String) throws -> [String: String] {
    let column = try #require(lines.first?.firstIndex(of: name))
    var settings: [String: String] = [:]
    for line in lines.dropFirst() where line[column] != "-" { settings[line[0]] = line[column] }
    return settings
  }

  @Test func everyKeyIsKnownToEveryRole() {
    #expect(Self.lines.count > 800)
    let unknown = Self.lines.dropFirst().map { $0[0] }.filter { key in
      ProcessRole.allCases.contains { KeyClassification.use(of: key, by: $0) == nil }
    }
    #expect(unknown == [])
  }

  @Test func pulsarsFilesSetUpARegionAndABroker() throws {
    let region = try StandaloneConfiguration(
      ConfigurationFile(Self.file("standalone.conf"), from: "standalone.conf", role: .standalone), .standalone)
    try region.validate()
    #expect(
      region.broker.defaults.persistence.bookkeeperEnsemble == 1 && region.broker.managedLedgerCacheSize == 256 << 20)
    #expect(region.broker.backlogQuotaDefaultLimitBytes == 10 << 30 && !region.broker.forceDeleteNamespaceAllowed)
    #expect(region.storage.bookie.diskUsageThreshold == 0.99 && region.storage.bookie.flushInterval == .seconds(60))
    #expect(region.keysWithoutMeaning.contains("loadManagerClassName"))
    #expect(!region.keysWithoutMeaning.contains("webServicePort"))

    let broker = try StandaloneConfiguration(
      ConfigurationFile(Self.file("broker.conf"), from: "broker.conf", role: .broker), .broker)
    try broker.validateBroker()
    #expect(broker.fileWarnings == [])
    let warned = region.fileWarnings.map { String($0.prefix { $0 != " " }) }
    #expect(warned == ["journalSyncData", "statusFilePath", "webSocketServiceEnabled"])
    #expect(
      broker.broker.defaults.persistence.bookkeeperWriteQuorum == 2
        && broker.metadataStoreSessionTimeout == .seconds(30))
  }

  @Test(arguments: ["bookkeeper.conf", "bk_server.conf"])
  func bookKeepersFilesSetUpABookie(name: String) throws {
    var bookie = try BookieProcessConfiguration(ConfigurationFile(Self.file(name), from: name, role: .bookie))
    bookie.metadataStoreURL = "etcd://127.0.0.1:2379"
    try bookie.validate()
    #expect(bookie.fileWarnings == [])
    #expect(bookie.metricsPort == (name == "bookkeeper.conf" ? 8000 : nil))
    #expect(bookie.bookie.port == 3181 && bookie.httpServerPort == nil && bookie.bookie.journalDirectories.count == 1)
  }
}

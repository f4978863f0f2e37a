import FoundationEssentials
import PulsarWire
import TestSupport
import Testing

@Suite(.oneCore) struct ClientLibraryTests {
  @Test func everyRowIsFoundByAVersion() {
    let rows: [String: String] = [
      "Pulsar-Java-v5.0.1": "Java 3.3 or later", "Pulsar-Java-v3.10.0-shop": "Java 3.3 or later",
      "Pulsar-Java-v3.2.4": "Java 3.2", "2.10.6": "Earlier Java",
      "Pulsar-CPP-v4.2.0": "C++ 3.2 or later, Python, Node.js", "Pulsar-CPP-v3.1.0": "Earlier C++",
      "Pulsar Go v0.20.0": "Go 0.19 or later", "Pulsar Go v0.14.0": "Earlier Go", "Pulsar Go (devel)": "Earlier Go",
      "pulsar-rs-v6.9.1": "Rust", "2.0.1-incubating": "Rust", "Meridian-Swift": "Swift", "": "Other clients",
    ]
    for (version, name) in rows { #expect(ClientLibrary(version: version).name == name) }
    #expect(Set(rows.values) == Set(ClientLibrary.all.map(\.name)))
    #expect(ClientFamily.allCases.allSatisfy { ClientLibrary(latest: $0).family == $0 })
  }

  @Test func theManualHasTheTable() throws {
    let proxies: [ClientLibrary.ProxyChoice: String] = [
      .answeringAddress: "Yes", .serviceURL: "With a public address", .unknown: "Not verified",
    ]
    let needs: [ClientLibrary.Recovery: String] = [
      .provider: "The printed provider", .hostList: "A URL with all regions", .oneAddress: "One address",
    ]
    let expected: [String] = ClientLibrary.all.map { row in
      let move: String = row.migration == .unsupported ? "A lookup" : "`TOPIC_MIGRATED`"
      return "| \(row.name) | \(move) | \(proxies[row.proxyChoice] ?? "") | \(needs[row.recovery] ?? "") |"
    }
    let root: String = #filePath.split(separator: "/").dropLast(3).joined(separator: "/")
    let page: Data = try #require(FileManager.default.contents(atPath: "/\(root)/docs/guides/failover-clients.md"))
    let lines: [String] = String(decoding: page, as: UTF8.self).split(separator: "\n").map(String.init)
    let table: [String] = Array(lines.drop { !$0.hasPrefix("| Library |") }.dropFirst(2).prefix { $0.hasPrefix("|") })
    #expect(table == expected)
  }
}

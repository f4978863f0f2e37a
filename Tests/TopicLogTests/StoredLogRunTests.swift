import MetadataStore
import TestSupport
import Testing
import TopicLog

@Suite(.oneCore) struct StoredLogRunTests {
  private let store = MemoryMetadata()

  private func fingerprints(through: String? = nil) async throws -> [String: UInt64] {
    let run = try await StoredLogRun(in: "t/n/persistent/", after: "", through: through, size: 10, from: store)
    return run.logs.reduce(into: [:]) { $0[$1.name] = $1.fingerprint }
  }

  private func put(_ names: String...) async throws {
    for name in names {
      try await store.put("/topics/t/n/persistent/\(name)", [1])
      try await store.put("/cursors/t/n/persistent/\(name)/c", [2])
    }
  }

  @Test func everyChangeOfALogChangesOnlyItsFingerprint() async throws {
    try await put("a", "a-b", "b")
    let first = try await fingerprints()
    var seen = Set(first.values)
    #expect(seen.count == 3)
    let changes: [(String, [UInt8]?)] = [
      ("/cursors/t/n/persistent/a/c", [2, 0]), ("/cursors/t/n/persistent/a/d", []),
      ("/cursors/t/n/persistent/a/c", nil),
      ("/topics/t/n/persistent/a", [3]),
    ]
    for (key, value) in changes {
      try await store.update(key) { _ in value }
      let now = try await fingerprints()
      #expect(seen.insert(try #require(now["a"])).inserted)
      #expect(now["a-b"] == first["a-b"] && now["b"] == first["b"])
    }
  }

  @Test func aLogWhoseCursorsSortBeyondTheRunHasNoFingerprint() async throws {
    try await put("a", "a-b", "a-c", "b")
    let all = try await fingerprints()
    #expect(try await fingerprints(through: "a-b") == all.filter { $0.key == "a-b" })
    #expect(try await fingerprints(through: "a") == all.filter { $0.key == "a" })
    let cut = try await StoredLogRun(in: "t/n/persistent/", after: "a", through: nil, size: 1, from: store)
    #expect(cut.cut == "a-b" && cut.logs.map(\.fingerprint) == [all["a-b"]])
  }
}

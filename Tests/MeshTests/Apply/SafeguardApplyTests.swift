import Catalog
import Mesh
import MeshOperations
import TestSupport
import Testing

@Suite(.oneCore) struct SafeguardApplyTests {
  private static let both = "protection: { keep: 24h }, backup: { to: 's3://vault/b', keyFile: /k, maxBacklog: 2G }"
  private let mesh = StoringMesh()

  private func file(_ policies: String, more: String = "") -> String {
    StoringMesh.file("a/b: { policies: { \(policies) }, \(more) }")
  }

  @Test func eachRegionGetsItsOwn() async throws {
    let text = file(Self.both, more: "overrides: { eu: { policies: { backup: off } } }")
    try await mesh.apply(text)
    let backup = BackupPolicy(
      to: BackupLocation("s3://vault/b"), keyFile: "/k", keepMs: 2_592_000_000, maxBacklogBytes: 2 << 30)
    #expect([mesh.us, mesh.eu].map { $0.state.namespaces["a/b"]?.backup } == [backup, nil])
    #expect(mesh.eu.state.namespaces["a/b"]?.protection?.keepSeconds == 86_400)
    mesh.us.state.namespaces["a/b"]?.backup?.series = "chosen"
    #expect(try await mesh.plan(text).steps == [])
  }

  @Test func onlyOffRemovesThem() async throws {
    try await mesh.apply(file(Self.both))
    let pruning = try await mesh.plan(file(""))
    #expect(pruning.steps == [] && pruning.unmanaged.count == 4)
    let off = file("protection: off, backup: off")
    #expect(try await mesh.plan(off).findings.count { $0.severity == .warning } == 4)
    try await mesh.apply(off, prunes: false)
    #expect(mesh.us.state.namespaces["a/b"]?.backup == nil && mesh.us.state.namespaces["a/b"]?.protection == nil)
  }

  @Test(arguments: [("1h", 4), ("31d", 0)]) func aShorterTimeIsAWarning(keep: String, warnings: Int) async throws {
    try await mesh.apply(file(Self.both))
    let text = file("protection: { keep: \(keep) }, backup: { to: 's3://vault/b', keyFile: /k, keep: \(keep) }")
    #expect(try await mesh.plan(text).findings.count { $0.severity == .warning } == warnings)
  }

  @Test func protectionComesFirstAndTheStoreHoldsNothingBack() async throws {
    try await mesh.apply(file(""))
    let steps = try await mesh.plan(file("messageTTL: 1h, " + Self.both)).steps.map { $0.split(separator: " ")[2] }
    #expect(steps == ["protection", "protection", "messageTTL", "messageTTL", "backup", "backup"])
  }

  @Test func protectionEndsAfterTheRetentionThatReplacesIt() async throws {
    try await mesh.apply(file(Self.both))
    let steps = try await mesh.plan(file("protection: off", more: "retentionTime: 7d")).steps
    #expect(steps.map { $0.split(separator: " ")[2] } == ["retention", "retention", "protection", "protection"])
  }

  @Test(arguments: [
    ("protection: on", "{ keep: 24h }"), ("protection: { keep: 24 }", "`keep` needs a unit"),
    ("protection: { keep: 1h, keepSeconds: 5 }", "remove one of them"), ("protection: { keep: 0s }", "expected 1 to"),
    ("backup: { to: 's3://vault' }", "keyFile: PATH"), ("backup: { to: vault, keyFile: /k }", "invalid backup URL"),
    ("backup: { to: 's3://vault', keyFile: k }", "not an absolute path"),
    ("backup: { to: 's3://vault', keyFile: /k, series: x }", "unknown key `series`"),
  ])
  func aWrongValueIsRefused(policy: String, expected: String) {
    let error = #expect(throws: TopologyError.self) { try TopologyFile.parse(applying: file(policy), file: "f") }
    #expect(error?.description.contains(expected) == true, "\(error?.description ?? "")")
  }
}

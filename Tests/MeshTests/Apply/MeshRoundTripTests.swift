import Catalog
import FoundationEssentials
import MeshOperations
import TestSupport
import Testing

@Suite(.oneCore) struct MeshRoundTripTests {
  private static let seeds: Range<UInt64> = {
    let environment = ProcessInfo.processInfo.environment
    let first = environment["MERIDIAN_SEED"].flatMap { UInt64($0) } ?? 0
    return first..<first + (environment["MERIDIAN_FILE_SEEDS"].flatMap { UInt64($0) } ?? 16)
  }()

  private func randomMesh(_ seed: UInt64) async throws -> StoringMesh {
    let mesh = StoringMesh()
    try await mesh.apply(StoringMesh.file("a/b: {}"))
    var random = RandomMesh(state: seed)
    try random.fill(mesh, namespace: "a/b")
    return mesh
  }

  @Test(arguments: seeds) func anExportRebuildsTheSameRecords(seed: UInt64) async throws {
    let original = try await randomMesh(seed)
    let export = try await original.export()
    let (text, copy) = (export.lines.joined(separator: "\n"), StoringMesh())
    #expect(export.notes == [])
    #expect(try await original.plan(text).steps == [])
    try await copy.apply(text)
    for (one, other) in [(original.us.state, copy.us.state), (original.eu.state, copy.eu.state)] {
      #expect(one.namespaces == other.namespaces)
      #expect(one.topics == other.topics)
      #expect(one.tenants == other.tenants && one.enforced == other.enforced)
    }
    #expect(try await copy.export().lines == export.lines)
  }

  @Test(arguments: seeds) func pruningTurnsOneMeshIntoAnother(seed: UInt64) async throws {
    let wanted = try await randomMesh(seed)
    let mesh = try await randomMesh(~seed)
    let text = try await wanted.export().lines.joined(separator: "\n")
    try await mesh.apply(text)
    #expect(try await mesh.plan(text).steps == [])
    for (one, other) in [(wanted.us.state, mesh.us.state), (wanted.eu.state, mesh.eu.state)] {
      #expect(one.namespaces["a/b"]?.authPolicies == other.namespaces["a/b"]?.authPolicies)
      #expect(one.namespaces["a/b"]?.properties == other.namespaces["a/b"]?.properties)
    }
  }
}

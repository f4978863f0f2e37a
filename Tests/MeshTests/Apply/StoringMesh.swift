import EventLoops
import Mesh
import MeshOperations

/// Two regions in memory, which files call `us` and `eu`.
struct StoringMesh {
  var us = StoringRegion("us")
  var eu = StoringRegion("eu")
  var purpose: ApplyPurpose = .apply

  static func file(_ namespaces: String, tenant: String = "", links: String = "[{ between: [us, eu] }]") -> String {
    "regions: { us: {}, eu: {} }\nlinks: \(links)\ntenants: { a: { \(tenant) } }\nnamespaces: { \(namespaces) }"
  }

  func plan(_ text: String, prunes: Bool = true) async throws -> ApplyPlan { try await operation(text, prunes).plan() }

  func apply(_ text: String, prunes: Bool = true, allowsLoss: Bool = false) async throws {
    var operation = try await operation(text, prunes)
    operation.allowsLoss = allowsLoss
    try await operation.run { _ in }
  }

  func export() async throws -> MeshExport { try await MeshExport(reading: members(), parse: TopologyFile.spec) }

  private func members() async throws -> MeshMembers {
    try await MeshMembers(
      connecting: [("us", us.endpoint), ("eu", eu.endpoint)], group: MultiThreadedEventLoopGroup.singleton)
  }

  private func operation(_ text: String, _ prunes: Bool) async throws -> ApplyOperation {
    let members = try await members()
    var operation = ApplyOperation(
      try TopologyFile.parse(applying: text, file: "f").spec(naming: members.clusterName), in: members)
    (operation.prunes, operation.backlogTimeout) = (prunes, .zero)
    operation.purpose = purpose
    return operation
  }
}

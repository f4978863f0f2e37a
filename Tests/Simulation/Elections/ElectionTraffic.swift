import Catalog
import EventLoops

/// Checks that a quiet mesh does no more for many namespaces than for one.
struct ElectionTraffic {
  private static let count: Int = 6

  let mesh: TopicSimulation
  let admin: StoryOperator
  let electorate: Electorate
  let votes: VoteHistory

  func check() throws {
    let before: Int = try measure()
    let namespaces: [NamespaceName] = try (0..<Self.count).map { try NamespaceName("sim/extra-\($0)") }
    for namespace in namespaces {
      for region in admin.members {
        let body: String = #"{"replication_clusters":\#(admin.members)}"#
        try admin.send("PUT", "/admin/v2/namespaces/\(namespace)", body: body, in: region)
      }
    }
    try electorate.enable(namespaces, active: admin.active ?? admin.members[0], allowsLoss: true)
    try mesh.stage.wait(.seconds(2))
    let writes: Int = votes.writes
    let after: Int = try measure()
    // One more renewal can fall into the second measurement.
    if before == 0 || after > before * 3 / 2 {
      throw Violation("\(Self.count) more namespaces raise the witness's traffic from \(before) to \(after) bytes")
    }
    if votes.writes != writes { throw Violation("the voters of a quiet mesh write \(votes.writes - writes) votes") }
  }

  /// The bytes to and from the witness, whose links carry no messages.
  private func measure() throws -> Int {
    let internet: Internet = mesh.regions[0].internet
    var total: Int = 0
    internet.onWrite = { from, to, bytes in if from == MeshShape.witness || to == MeshShape.witness { total += bytes } }
    defer { internet.onWrite = nil }
    try mesh.stage.wait(.seconds(4))
    return total
  }
}

import Catalog
import EventLoops
import GeoReplication

/// Without faults, a message enters each region once, over the direct link if there is one, and the lag shows the path.
///
/// Links are encrypted, so the check publishes a message that is larger than any other write, and watches the network.
struct SteadyState {
  private static let size: Int = 7000

  private let mesh: TopicSimulation
  private let steps: RelayOperator

  init(_ mesh: TopicSimulation, _ steps: RelayOperator) { (self.mesh, self.steps) = (mesh, steps) }

  func check(from origin: RegionLife) throws {
    mesh.history.padding = Self.size
    defer { origin.internet.onWrite = nil }
    var fault = ""
    // Links may still be reconnecting after the last fault.
    for _ in 0..<5 {
      var senders: [String: [String]] = [:]
      origin.internet.onWrite = { from, to, bytes in
        if from != to { senders[to, default: []] += repeatElement(from, count: bytes / Self.size) }
      }
      try steps.publish(in: origin, padding: Self.size)
      try steps.settle()
      guard let found = mesh.regions.compactMap({ judge(senders[$0.name] ?? [], from: origin, to: $0.name) }).first
      else { return mesh.stage.tally.note("steady states checked") }
      fault = found
      try steps.wait(.seconds(2))
    }
    throw Violation(fault)
  }

  private func judge(_ senders: [String], from origin: RegionLife, to region: String) -> String? {
    let fault = "In steady state, \(region) gets a message of \(origin.name) from \(senders)"
    guard region != origin.name else { return senders.isEmpty ? nil : fault }
    guard let topology = origin.read(NamespacePolicies.self, PolicyKey.namespaces + "sim/plain")?.relay,
      !topology.isLinked(origin.name, region)
    else { return senders == [origin.name] ? nil : fault }
    guard senders.count == 1, topology.isLinked(senders[0], region) else { return fault }
    let via = origin.owner()?.lag?.links.first { $0.to == region }?.via ?? []
    return via.last == senders[0] ? nil : "R7: \(fault), but the lag shows the path \(via)"
  }
}

import Catalog
import Failover
import Verification

/// Reads the other regions' copies before a refill deletes the target's, which may be the only intact one. Changes nothing.
struct SourceCheck {
  let request: RefillRequest
  let proposal: RefillRequest.Proposal

  func run(progress: (RefillCoordinator.Progress) -> Void) async throws {
    let topics: [RefillPlan.Copies] = proposal.plan.topics.filter { $0.target?.isUnused == false }
    guard proposal.plan.replaces, !topics.isEmpty else { return }
    var bytes: Int64 = topics.flatMap(\.sources.values).reduce(0) { $0 &+ $1.bytes }
    // A low rate protects the links, which carry no messages yet.
    let limit: Int = Int(proposal.plan.order.bytesPerSecond)
    let rate: Int = limit == 0 ? Int.max : max(limit, Verifier.defaultBytesPerSecond)
    var readers: [(region: RegionClient, reader: ReadThrough)] = []
    for region in proposal.regions where topics.contains(where: { $0.sources[region.name] != nil }) {
      let site: VerifyRegion = try await VerifyRegion(
        asking: region.client, { _ in region }, about: request.namespace, topic: request.topic, maximumTopics: .max)
      readers.append((region, ReadThrough(region.name, site, bytesPerSecond: rate)))
    }
    for (index, topic) in topics.enumerated() {
      for (region, reader) in readers where topic.sources[region.name] != nil {
        try await read(topic.name, in: region, with: reader) { count in
          bytes = max(0, bytes &- Int64(count))
          progress(.init(reading: topics.count - index, of: topics.count, bytes: bytes))
        }
      }
    }
  }

  private func read(_ topic: TopicName, in region: RegionClient, with reader: ReadThrough, progress: (Int) -> Void)
    async throws
  {
    do {
      guard let end = try await reader.read(topic, progress: progress) else { return }
      try await region.readTransactions(of: topic, after: end, in: region.name)
    } catch {
      try Task.checkCancellation()
      let target: String = proposal.plan.order.region
      throw MeshError(lines: [
        "--replace could lose messages of \(topic): the source \(region.name) cannot read its copy: \(error)",
        "The copy in \(target) was not deleted. Repair \(region.name), and repeat the command.",
        "\(UnreadableCopy.remedy(for: topic, in: region.name)).",
      ])
    }
  }
}

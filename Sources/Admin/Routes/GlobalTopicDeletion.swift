import AdminAPI
import Broker
import Catalog

extension AdminServices {
  /// Answers the DELETE of a topic or a partitioned topic with `allRegions=true`.
  func deleteInAllRegions(_ topic: TopicName, isPartitioned: Bool, force: Bool) async throws -> AdminResponse {
    guard let broker = sources.member else {
      throw BrokerError(.unsupported, "This server does not replicate topics: omit the allRegions parameter")
    }
    let progress = try await broker.globalDeleter.deleteInAllRegions(topic, isPartitioned: isPartitioned, force: force)
    var regions = [TopicDeletionReport.Region(region: localCluster, state: .init(progress.deletion.local))]
    for target in progress.deletion.targets {
      let reason = target.outcome == nil ? progress.reasons[target.region] : nil
      regions.append(.init(region: target.region, state: .init(target.outcome), reason: reason))
    }
    return try .json(TopicDeletionReport(topic: topic.description, regions: regions))
  }
}

extension TopicDeletionReport.State {
  fileprivate init(_ outcome: GlobalDeletionProgress.Outcome?) {
    switch outcome {
    case nil: self = .pending
    case .deleted?: self = .deleted
    case .recreated?: self = .recreated
    case .notReplicated?: self = .notReplicated
    case .protected?: self = .protected
    case .unsupported?: self = .unsupported
    }
  }
}

import Catalog
import Statistics

/// `…/{topic}/compaction`: starts topic compaction and reports its status.
struct CompactionRoutes {
  var services: AdminServices
  var domain: TopicDomain

  func register(_ routes: inout RouteBuilder, _ one: String) {
    let services: AdminServices = services
    let domain: TopicDomain = domain
    routes.put("\(one)/compaction", needs: .administer) { request in
      guard domain == .persistent else {
        throw AdminFailure(405, "Compaction on a non-persistent topic is not allowed")
      }
      // A partition that is being compacted does not keep the others from starting.
      var conflict: BrokerError?
      try await services.forEachPart(of: try request.topic(domain)) { part in
        do {
          try await services.broker.operations.compactTopic(part)
        } catch let error as BrokerError where error.kind == .conflict {
          conflict = error
        }
      }
      if let conflict { throw conflict }
      return .noContent
    }
    routes.get("\(one)/compaction", needs: .administer) { request in
      var partitions: [CompactionStatus] = []
      if domain == .persistent {
        try await services.forEachPart(of: try request.topic(domain)) {
          partitions.append(try await services.broker.operations.compactionStatus(of: $0))
        }
      }
      return try .json(CompactionStatus(ofPartitions: partitions))
    }
  }
}

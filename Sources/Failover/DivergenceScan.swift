import Catalog
import EventLoops

/// Some topics of a namespace, for which a region is asked about a forced failover.
package struct DivergenceRequest: Codable, Hashable, Sendable {
  package static let maximumTopics: Int = 500

  /// The epoch of the forced failover. A region in another epoch refuses.
  package var epoch: Int
  package var topics: [TopicName]
  /// The cuts of those topics, for a lost region; nil asks the active region for them.
  package var cuts: [FailoverCut]?
  /// True to ask the active region for its verdicts too.
  package var wantsVerdicts: Bool?

  package init(epoch: Int, topics: [TopicName], cuts: [FailoverCut]? = nil) {
    (self.epoch, self.topics, self.cuts) = (epoch, topics, cuts)
  }
}

/// What a region has found in a few seconds.
package struct DivergenceAnswer: Codable, Hashable, Sendable {
  package var cuts: [FailoverCut] = []
  package var divergence: [TopicDivergence] = []
  /// The topics to ask for again.
  package var unfinished: [TopicName] = []
  /// Why, if it was not for lack of time.
  package var problems: [String] = []
  /// Nil unless they were asked for, and the region has transactions.
  package var verdicts: TransactionVerdicts?

  package init() {}
}

/// One region, as a ``DivergenceScan`` sees it.
package protocol DivergenceSite: Sendable {
  /// Nil if the region's release answers only for whole namespaces.
  func answer(_ request: DivergenceRequest, in namespace: NamespaceName) async throws -> DivergenceAnswer?
}

/// Finds the divergence of a lost region in batches, so that no request grows with the namespace.
package struct DivergenceScan: Sendable {
  /// How long a batch may go without finishing a topic.
  package var patience: TimeAmount = .seconds(30)
  /// Gets the number of topics that have been checked.
  package var onProgress: @Sendable (Int) -> Void = { _ in }

  private let namespace: NamespaceName
  private let epoch: Int
  private let active: any DivergenceSite
  private let lost: any DivergenceSite
  private let lister: any RefillSite

  /// - Parameters:
  ///   - lost: must be fenced.
  ///   - lister: lists the topics of the lost region.
  package init(
    _ namespace: NamespaceName, epoch: Int, active: any DivergenceSite, lost: any DivergenceSite, lister: any RefillSite
  ) {
    (self.namespace, self.epoch, self.active, self.lost, self.lister) = (namespace, epoch, active, lost, lister)
  }

  /// Nil if a region's release cannot answer in batches.
  package func run() async throws -> [TopicDivergence]? {
    guard try await check([]) != nil else { return nil }
    var found: [TopicDivergence] = []
    var page: [TopicName] = []
    var checked: Int = 0
    repeat {
      page = try await lister.refillTopics(in: namespace, after: page.last).stored
      for start in stride(from: 0, to: page.count, by: DivergenceRequest.maximumTopics) {
        let batch: [TopicName] = Array(page[start...].prefix(DivergenceRequest.maximumTopics))
        guard let more = try await check(batch) else { return nil }
        found += more
        checked += batch.count
        onProgress(checked)
      }
    } while page.count == RefillListing.pageSize
    return found.sorted { $0.topic < $1.topic }
  }

  private func check(_ topics: [TopicName]) async throws -> [TopicDivergence]? {
    guard let cuts = try await finish(DivergenceRequest(epoch: epoch, topics: topics), in: active)?.cuts else {
      return nil
    }
    return try await finish(DivergenceRequest(epoch: epoch, topics: topics, cuts: cuts), in: lost)?.divergence
  }

  private func finish(_ first: DivergenceRequest, in site: any DivergenceSite) async throws -> DivergenceAnswer? {
    var request: DivergenceRequest = first
    var all: DivergenceAnswer = DivergenceAnswer()
    var movedAt: NIODeadline = .now()
    while let answer = try await site.answer(request, in: namespace) {
      all.cuts += answer.cuts
      all.divergence += answer.divergence
      guard let next = answer.unfinished.first else { return all }
      if answer.unfinished.count < request.topics.count {
        movedAt = .now()
      } else if .now() >= movedAt + patience {
        throw FailoverError(.timedOut, "timed out checking \(answer.problems.first ?? next.description)")
      } else {
        try await pause(for: .milliseconds(100))
      }
      request.topics = answer.unfinished
    }
    return nil
  }
}

import Catalog

/// What a region is asked in order to start or continue shared message IDs. The names are on the wire: keep them.
package enum SeriesCall: Codable, Sendable {
  /// What the owner of a topic does.
  package enum Job: Codable, Sendable {
    /// Loads the topic only if its metadata is incomplete.
    case tally
    case tail(scan: TailScan)
    case digest(scan: DigestScan)
    /// Prepares the shared IDs of the stored messages.
    case index
  }

  package static let maximumTopics: Int = 250

  /// From now on, the region records whatever makes it differ from the others.
  case enrol(attempt: Int64, regions: [String])
  case standing(attempt: Int64)
  case list(after: TopicName?)
  /// A region that is in another epoch does nothing. Without topics, its brokers apply the stored policies.
  case work(job: Job, topics: [TopicName], epoch: Int)
}

/// What a region has done for a ``SeriesCall`` in a few seconds.
package struct SeriesAnswer: Codable, Sendable {
  package struct Result: Codable, Sendable {
    package let topic: TopicName
    package var tally: TopicTally?
    package var tail: TailScan?
    package var digest: DigestScan?
    /// True if the job has made progress, and must be repeated.
    package var isPartial: Bool?
    /// True if the history needs more index rows than a topic may have.
    package var isTooFragmented: Bool?

    package init(of topic: TopicName) { self.topic = topic }
  }

  /// Why the region differs from the others; nil if it does not.
  package var mark: SeriesMark?
  package var listing: RefillListing?
  /// The missing topics must be asked for again.
  package var results: [Result] = []
  /// Why some are missing, if it was not for lack of time.
  package var problem: String?

  package init() {}
}

import Catalog

/// Collects samples, and merges those of a namespace that have nothing to report. The length of the list, and so the cost of
/// a lag report, then depends on the topics that are behind and not on those that are loaded.
struct SampleList: Sendable {
  private(set) var samples: [ReplicatorSample] = []
  /// The place of each namespace's merged sample.
  private var merged: [NamespaceName: Int] = [:]

  mutating func add(_ sample: ReplicatorSample) {
    guard sample.isUneventful else { return samples.append(sample) }
    guard let place = merged[sample.topic.namespace] else {
      merged[sample.topic.namespace] = samples.count
      return samples.append(sample)
    }
    samples[place].absorb(sample)
  }
}

extension ReplicatorSample {
  fileprivate var isUneventful: Bool {
    lag == LagState.Figures.none && !isBlocked && !isPaused && via.isEmpty && gaps.count == 0 && gaps.records.isEmpty
  }

  /// The name, phase and reason stay: among topics that are equally far behind, a report shows the first.
  fileprivate mutating func absorb(_ other: ReplicatorSample) {
    topics += other.topics
    inFlightBytes += other.inFlightBytes
    windowBytes += other.windowBytes
    resent += other.resent
    sentMessagesPerSecond += other.sentMessagesPerSecond
    sentBytesPerSecond += other.sentBytesPerSecond
    enteredMessagesPerSecond += other.enteredMessagesPerSecond
    enteredBytesPerSecond += other.enteredBytesPerSecond
  }
}

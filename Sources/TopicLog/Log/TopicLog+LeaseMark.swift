import EventLoops
import MetadataStore

/// The required feature that keeps a release without automatic failover from serving a topic without a lease.
extension TopicLog {
  /// Whether a topic's stored record has the feature.
  package static func needsLease(_ stored: MetadataRecord) -> Bool {
    (try? TopicRecord(stored, of: stored.key))?.needsLease == true
  }

  /// Whether the stored record may have the feature. On the loop.
  package var hasLeaseMark: Bool { record.needsLease || record.savedNeedsLease != false }

  /// Saves the feature or its removal, if that is a change.
  /// - Parameter isNeeded: called on the loop, so that the last of several calls decides.
  package func saveLeaseMark(_ isNeeded: @escaping @Sendable () -> Bool) async throws {
    try await eventLoop.run {
      let wanted: Bool = isNeeded()
      guard wanted != record.needsLease || wanted != record.savedNeedsLease else { return }
      guard endReason == nil, !isClosing else { throw TopicLogError.closed(topic: name) }
      record.needsLease = wanted
      try await record.save()
    }
  }
}

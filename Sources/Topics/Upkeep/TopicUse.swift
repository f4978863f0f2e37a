/// The answer to another region that wants to delete its copy of a topic as inactive.
package struct TopicUse: Codable, Hashable, Sendable {
  /// Why this region needs the topic; nil if it does not.
  package var need: String?
  /// Whether this region keeps its copy until the other one releases it, because it has no replicator to ask with.
  package var wantsRelease: Bool

  package init(need: String? = nil, wantsRelease: Bool = false) {
    (self.need, self.wantsRelease) = (need, wantsRelease)
  }
}

import Catalog
/// Decides which broker serves a topic. The broker asks before it loads one and when a client looks one up.
public protocol Ownership: Sendable {
  /// The owner of `topic`; nil if it is this broker.
  func remoteOwner(of topic: TopicName) async throws -> BrokerAddress?
  /// Throws unless this broker owns `topic` now, by the word of the metadata store and not of a cache.
  func confirm(_ topic: TopicName) async throws
}

/// The only broker of its region owns everything.
public struct SoleOwnership: Ownership {
  /// The rule needs nothing to know.
  public init() {}
  /// Always nil: this broker owns `topic`.
  public func remoteOwner(of topic: TopicName) async throws -> BrokerAddress? { nil }

  /// Nobody can take anything from it.
  public func confirm(_ topic: TopicName) {}
}

extension Broker {
  /// Unloads the topics that another broker has claimed, after a time in which this one was not the owner. They would show an old
  /// state until something is written to them.
  public func checkOwnership() async {
    for name in policies.namespaces().flatMap(directory.names(in:)) where name.isPersistent {
      do {
        try await existingTopic(name).log.checkOwnership()
      } catch {
        await directory.remove(name) { await $0.close() }
      }
    }
  }
}

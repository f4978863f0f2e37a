import Catalog
import Election
import EventLoops
import MetadataStore

/// Writes the votes of one elector, each on condition that nobody else has written it since the elector started. Thread-safe.
///
/// A former elector therefore cannot overwrite a vote of its successor. Its write can still arrive first, but it acts on
/// a write only if it still has the seat, and the successor acts only after ``fence(_:)``.
final class VoteWriter: Sendable {
  private typealias Key = (version: MetadataVersion, exists: Bool)

  private static let writesAtOnce: Int = 64

  private let metadata: any MetadataStore
  private let votes: StoredVotes
  private let keys: NIOLockedValueBox<[NamespaceName: Key]>

  init(over entries: [NamespaceName: StoredVotes.Entry], metadata: any MetadataStore, votes: StoredVotes) {
    (self.metadata, self.votes) = (metadata, votes)
    keys = NIOLockedValueBox(entries.mapValues { ($0.version, true) })
  }

  /// Returns when the changes are durable, and the broker's votes have them. Nil deletes a vote. One call at a time.
  func write(_ changes: [NamespaceName: NamespaceVote?]) async throws {
    _ = try await changes.sorted { $0.key < $1.key }.concurrentMap(atOnce: Self.writesAtOnce) {
      try await self.write($0.value, of: $0.key)
    }
  }

  /// Writes the loaded votes again, so that a former elector's write that is still on its way fails.
  ///
  /// That write could store a win or a resignation after this elector has made a promise that should have delayed it. No
  /// promise is made for a lost or absent vote.
  func fence(_ entries: [NamespaceName: StoredVotes.Entry]) async throws {
    try await write(entries.filter { !$0.value.vote.isLost }.mapValues { $0.vote })
  }

  /// Whether somebody else has written the vote. It is meaningless during a write.
  func isOvertaken(in namespace: NamespaceName) -> Bool {
    guard let seen = votes.version(of: namespace) else { return false }
    return keys.withLockedValue { $0[namespace] }.map { $0.version < seen } ?? true
  }

  private func write(_ vote: NamespaceVote?, of namespace: NamespaceName) async throws {
    let key: String = VoteKeys.key(of: namespace)
    let present: MetadataVersion? = keys.withLockedValue { $0[namespace] }.flatMap { $0.exists ? $0.version : nil }
    let version: MetadataVersion
    if let vote {
      version = try await metadata.put(key, VoteCoding.encode(vote), expected: present.map { .exactly($0) } ?? .absent)
    } else {
      guard let present else { return }
      try await metadata.delete(key, expected: .exactly(present))
      version = present
    }
    keys.withLockedValue { $0[namespace] = (version, vote != nil) }
    votes.apply(vote, of: namespace, version: version)
  }
}

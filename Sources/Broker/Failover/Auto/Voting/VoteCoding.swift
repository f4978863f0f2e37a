import Catalog
import Election

/// The stored form of a vote: JSON.
package enum VoteCoding {
  static func encode(_ vote: NamespaceVote) throws -> [UInt8] { try PolicyJSON.encode(vote) }

  static func decode(_ bytes: [UInt8], of voter: String) throws(PolicyError) -> NamespaceVote {
    let vote: NamespaceVote = try PolicyJSON.decode(NamespaceVote.self, from: bytes, what: "vote")
    guard vote.isWellFormed || vote.isLost && vote.mandate.isWellFormed, vote.mandate.policy.voters.contains(voter)
    else {
      throw PolicyError(.badRequest, "Invalid vote: expected a consistent record with \(voter) among three voters")
    }
    return vote
  }

  /// Stands in for a vote of which nothing is known. It needs a lease.
  static func unreadable(of voter: String) -> NamespaceVote {
    let policy: ElectionPolicy = ElectionPolicy(regions: [voter], witness: nil)
    return NamespaceVote(lost: NamespaceMandate(holder: voter, policy: policy, home: NamespaceHome()))
  }

  /// What a backup keeps of a stored vote; nil for nothing.
  ///
  /// A restored vote would take back later promises. Without any record, the region would serve without a lease.
  package static func forBackup(_ bytes: [UInt8]) throws -> [UInt8]? {
    guard let vote = try? PolicyJSON.decode(NamespaceVote.self, from: bytes, what: "vote") else { return bytes }
    return vote.mandate.isDisabled ? nil : try encode(NamespaceVote(lost: vote.mandate))
  }
}

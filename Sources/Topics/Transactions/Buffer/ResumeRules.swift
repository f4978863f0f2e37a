/// Whether a topic may accept messages for a transaction of an earlier failover epoch, once it is adopted.
struct ResumeRules: Sendable {
  enum Verdict: Hashable, Sendable {
    case allowed
    case unknown(reason: String)
    case refused(reason: String)

    var reason: String? {
      switch self {
      case .allowed: nil
      case .unknown(let reason), .refused(let reason): reason
      }
    }
  }

  /// As ``EpochTrail/lastUndrainedEpoch(of:_:)``.
  var lastUndrainedEpoch: Int
  /// The regions that get undecided transactions, and whether they support resumed ones; nil while that is not known.
  var peers: [(region: String, resumes: Bool?)]
  /// Whether the topic's policies have a synchronous quorum that is not in force yet.
  var awaitsQuorum: Bool = false

  func verdict(on part: OpenPart) -> Verdict {
    // A resent message could also arrive late from the lost region, and falsify the marker's count of entries.
    guard part.epoch >= lastUndrainedEpoch else { return .refused(reason: "a failover was forced or automatic") }
    guard part.begin != nil else { return .refused(reason: "a part of it is missing") }
    guard part.intents.isEmpty else { return .refused(reason: "it has acknowledgements") }
    guard part.marker == nil else { return .refused(reason: "it has ended") }
    if let peer = peers.first(where: { $0.resumes == false }) {
      return .refused(reason: "region \(peer.region) runs an earlier release")
    }
    if awaitsQuorum, part.begin?.isSynchronous == true { return .unknown(reason: "the quorum is not in force") }
    return peers.first { $0.resumes == nil }.map { .unknown(reason: "region \($0.region) has not answered") }
      ?? .allowed
  }
}

/// Numbers the elections of a namespace. A failed election uses up a term, but no epoch.
package typealias Term = Int64

/// The record of where a namespace is served, which the voters keep without looking into it.
package typealias ElectedHome = Codable & Comparable & Sendable

/// Orders the mandates of a namespace.
package struct MandateVersion: Codable, Hashable, Comparable, Sendable {
  package var term: Term
  package var revision: Int64 = 0

  package static func < (a: Self, b: Self) -> Bool { a.term == b.term ? a.revision < b.revision : a.term < b.term }
}

/// What the voters know about a namespace. Only the winner of a term writes the mandates of that term.
package struct Mandate<Home: ElectedHome>: Codable, Equatable, Sendable {
  /// The holder has been elected, but has not finished its failover.
  package struct Takeover: Codable, Hashable, Sendable {
    /// The region that served last.
    package var from: String
    /// How many winners before the holder did not finish. Each of them may have used an epoch.
    package var abandoned: Int64 = 0
    package var cause: ElectionCause
  }

  /// The holder has stopped serving for the rest of its term, so promises to it do not keep out this region.
  package struct Successor: Codable, Hashable, Sendable {
    package var region: String
    package var cause: ElectionCause
  }

  package internal(set) var version: MandateVersion
  package internal(set) var holder: String
  /// The regions that can be elected without losing acknowledged messages, in the policy's order.
  package internal(set) var eligible: [String]
  package internal(set) var policy: ElectionPolicy
  package internal(set) var home: Home
  /// Whether serving takes a lease. It outlasts the enforcing mode until a majority knows that the mode has ended.
  package internal(set) var needsLease: Bool
  package internal(set) var takeover: Takeover?
  package internal(set) var successor: Successor?
  package internal(set) var damping: Damping = Damping()

  /// The first mandate. No standby is eligible until it has caught up.
  /// - Parameter term: at least the highest term that a voter has promised for a namespace of this name.
  package init(holder: String, policy: ElectionPolicy, home: Home, after term: Term = 0) {
    version = MandateVersion(term: policy.term(after: min(max(term, 0), ElectionLimits.number), for: holder))
    (self.holder, self.policy, self.home) = (holder, policy, home)
    (eligible, needsLease) = ([holder], policy.mode == .enforcing)
  }

  package var eligibleStandbys: [String] { eligible.filter { $0 != holder } }

  package var isDisabled: Bool { policy.mode == .off && !needsLease }

  /// The mandate with which `region` turns elections off without a vote.
  package func overruled(by region: String, after term: Term) -> Mandate {
    var policy: ElectionPolicy = policy
    policy.mode = .off
    // It skips many terms, so that it also beats the elections that the region has missed.
    return Mandate(holder: region, policy: policy, home: home, after: term + (1 << 20))
  }

  func admits(_ candidate: String, for cause: ElectionCause) -> Bool {
    eligible.contains(candidate) || cause == .operatorAcceptsLoss && policy.regions.contains(candidate)
  }

  /// Whether electing `region` would move the clients.
  func isMove(to region: String) -> Bool { region != holder && region != takeover?.from }

  mutating func makeEligible(_ region: String) {
    eligible = policy.regions.filter { $0 == region || eligible.contains($0) }
  }

  /// The first mandate of the next holder.
  func won(by winner: String, in term: Term, for cause: ElectionCause) -> Mandate {
    var next: Mandate = self
    (next.version, next.holder, next.successor) = (MandateVersion(term: term), winner, nil)
    // The others lack what a winner that was not eligible has acknowledged, and the reverse.
    if !eligible.contains(winner) { next.eligible = [winner] }
    if isMove(to: winner), cause.isAutomatic { next.damping = damping.afterMove }
    if winner != holder {
      next.takeover = Takeover(
        from: takeover?.from ?? holder, abandoned: takeover.map { $0.abandoned + 1 } ?? 0, cause: cause)
    }
    return next
  }
}

/// What a voter keeps on disk for a namespace.
package struct StoredVote<Home: ElectedHome>: Codable, Equatable, Sendable {
  /// The voter supports no earlier term. A region sends this with its confirmations: see ``Permit/counts(_:promised:)``.
  package internal(set) var promised: Term
  package internal(set) var mandate: Mandate<Home>
  /// When this voter first saw the mandate's damping, by its wall clock.
  package internal(set) var dampedSinceMs: Int64?
}

extension StoredVote {
  /// Stands in for a vote that is gone. The voter may have promised any term, so none of its confirmations counts, and no
  /// elector takes this vote.
  /// - Parameter mandate: the latest one that the voter knows of.
  package init(lost mandate: Mandate<Home>) { self.init(promised: ElectionLimits.number * 2, mandate: mandate) }

  package var isLost: Bool { promised > ElectionLimits.number }
}

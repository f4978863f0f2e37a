import Catalog
import Election
import EventLoops
import Ownership

/// The leader's answer to ``BrokerRequest/loan(request:)``.
struct LentLeases: Codable, Sendable {
  var loan: Loan
  var silentVoters: [String]
}

/// Where a broker's permits come from: its own elector if it leads, or else loans from the leader. Thread-safe.
final class LeaseLoans: Sendable {
  private struct Borrowed {
    var borrower: LeaseBorrower = LeaseBorrower(run: Chance.number(in: UInt64(1)...(1 << 52)))
    var silentVoters: Set<String> = []
  }

  private static let timeout: TimeAmount = .seconds(4)

  private let context: BrokerContext
  private let peers: PeerClient
  private let elector: RegionElector
  private let borrowed: NIOLockedValueBox<Borrowed?> = NIOLockedValueBox(nil)

  init(context: BrokerContext, peers: PeerClient, elector: RegionElector) {
    (self.context, self.peers, self.elector) = (context, peers, elector)
  }

  /// Nil if the broker neither leads nor has asked for a loan since it did.
  var current: (leases: LeaseTable, silentVoters: Set<String>)? {
    let view: ElectorView? = elector.view
    return borrowed.withLockedValue { borrowed in
      guard let view else { return borrowed.map { ($0.borrower.table, $0.silentVoters) } }
      // Its own elector may withdraw what an earlier leader has lent.
      borrowed = nil
      return (view.leases, view.silentVoters)
    }
  }

  func lend(_ request: LoanRequest) throws -> LentLeases {
    guard context.ownership?.isLeader != false, let view = elector.view else {
      throw BrokerError.notReady("This broker does not lead its region")
    }
    return LentLeases(loan: view.leases.lend(request, at: .now()), silentVoters: view.silentVoters.sorted())
  }

  /// Afterwards ``current`` is no older than the call. One call at a time.
  func renew() async throws {
    if elector.view != nil { return }
    guard let ownership = context.ownership, let leader = ownership.watch.map.leader, !ownership.isLeader else {
      throw BrokerError.notReady("The region has no leader that runs its elections")
    }
    let request: LoanRequest = borrowed.withLockedValue { borrowed in
      var next: Borrowed = borrowed.take() ?? Borrowed()
      defer { borrowed = next }
      return next.borrower.request(at: .now())
    }
    let lent: LentLeases = try await withTimeout(Self.timeout, on: context.group.any()) { [peers] in
      try await peers.ask(leader, .loan(request: request))
    }
    try borrowed.withLockedValue { borrowed in
      guard borrowed?.borrower.receive(lent.loan) == true else {
        throw BrokerError.notReady("The leader's answer about leases is outdated or invalid")
      }
      borrowed?.silentVoters = Set(lent.silentVoters)
    }
  }
}

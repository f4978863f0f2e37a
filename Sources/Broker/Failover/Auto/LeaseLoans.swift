import Catalog
import Election
import EventLoops
import Ownership

/// The elector's answer to ``BrokerRequest/loan(request:)``.
struct LentLeases: Codable, Sendable {
  var loan: Loan
  var silentVoters: [String]
}

/// Where a broker's permits come from: its own elector if it runs one, or else loans from the broker that does. Thread-safe.
final class LeaseLoans: Sendable {
  private struct Borrowed {
    var borrower: LeaseBorrower = LeaseBorrower(run: Chance.number(in: UInt64(1)...(1 << 52)))
    var silentVoters: Set<String> = []
    /// The last view of its own elector. Until the next loan, it is as good as a loan of that moment.
    var former: ElectorView?
  }

  private static let timeout: TimeAmount = .seconds(4)

  private let context: BrokerContext
  private let peers: PeerClient
  private let elector: RegionElector
  private let borrowed: NIOLockedValueBox<Borrowed?> = NIOLockedValueBox(nil)

  init(context: BrokerContext, peers: PeerClient, elector: RegionElector) {
    (self.context, self.peers, self.elector) = (context, peers, elector)
  }

  /// Nil if the broker has neither run an elector nor asked for a loan.
  var current: (leases: LeaseTable, silentVoters: Set<String>)? {
    let view: ElectorView? = elector.view
    return borrowed.withLockedValue { borrowed in
      guard let view else {
        if let former = borrowed?.former { return (former.leases, former.silentVoters) }
        return borrowed.map { ($0.borrower.table, $0.silentVoters) }
      }
      // Its own elector may withdraw what an earlier one has lent.
      if borrowed?.former == nil { borrowed = Borrowed() }
      borrowed?.former = view
      return (view.leases, view.silentVoters)
    }
  }

  func lend(_ request: LoanRequest) throws -> LentLeases {
    guard let view = elector.view else {
      throw BrokerError.notReady("This broker does not run its region's elector")
    }
    return LentLeases(loan: view.leases.lend(request, at: .now()), silentVoters: view.silentVoters.sorted())
  }

  /// Afterwards ``current`` is no older than the call. One call at a time.
  func renew() async throws {
    if elector.view != nil { return }
    guard let holder = try await elector.otherHolder() else {
      throw BrokerError.notReady("The region's elector is starting")
    }
    let request: LoanRequest = borrowed.withLockedValue { borrowed in
      var next: Borrowed = borrowed.take() ?? Borrowed()
      defer { borrowed = next }
      return next.borrower.request(at: .now())
    }
    let lent: LentLeases = try await withTimeout(Self.timeout, on: context.group.any()) { [peers] in
      try await peers.ask(holder, .loan(request: request))
    }
    try borrowed.withLockedValue { borrowed in
      guard borrowed?.borrower.receive(lent.loan) == true else {
        throw BrokerError.notReady("The elector's answer about leases is outdated or invalid")
      }
      borrowed?.silentVoters = Set(lent.silentVoters)
      borrowed?.former = nil
    }
  }
}

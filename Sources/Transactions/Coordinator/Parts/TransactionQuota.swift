import Bytes
import EventLoops
import PulsarWire

/// Shares a coordinator's limit on unfinished transactions among roles.
///
/// Opening a transaction needs no grant, but adding a topic does. Empty transactions therefore give way when there is no room.
struct TransactionQuota: Sendable {
  enum Verdict: Hashable {
    case admitted
    /// There is room once this empty transaction is aborted.
    case displaces(TransactionID)
    case refused(String)
  }

  /// Another region can issue any role, and must not use up the limit of the local role of that name.
  private struct Account: Hashable, Sendable {
    let role: Name
    let issuer: String?

    init(_ terms: TransactionTerms) { (role, issuer) = (Name(terms.role), terms.issuer) }
  }

  private let settings: CoordinatorSettings
  private var held: Holdings<Account> = Holdings()
  private var empty: [Name: Set<TransactionID>] = [:]

  init(_ settings: CoordinatorSettings) { self.settings = settings }

  mutating func count(_ terms: TransactionTerms, by change: Int) { held[Account(terms)] += change }

  mutating func note(_ id: TransactionID, _ terms: TransactionTerms, isEmpty: Bool) {
    let owner: Name = Name(terms.ownerWithoutGrant(in: settings.region))
    if isEmpty { empty[owner, default: []].insert(id) } else { empty[owner]?.remove(id) }
    if empty[owner]?.isEmpty == true { empty[owner] = nil }
  }

  func verdict(on terms: TransactionTerms) -> Verdict {
    let count: Int = held[Account(terms)]
    guard count < settings.maximumOpenPerRole else {
      return .refused(
        "the role '\(terms.role)' has \(count) open transactions in coordinator \(settings.number); end some first")
    }
    // Without authentication, there is no other role to keep a reserve for.
    let share: FairShare = FairShare(limit: settings.maximumOpen)
    if share.admits(holding: terms.role.isEmpty ? 0 : count, of: held.total) { return .admitted }
    let most: Set<TransactionID> = empty.max { ($0.value.count, $0.key) < ($1.value.count, $1.key) }?.value ?? []
    if most.count > count, let oldest: TransactionID = most.min() { return .displaces(oldest) }
    let reserve: String = held.total < share.limit ? ", and keeps its remaining capacity for other roles" : ""
    return .refused(
      "transaction coordinator \(settings.number) has \(held.total) open transactions\(reserve); end some first")
  }
}

extension TransactionTerms {
  /// Whom an empty transaction counts against. Other regions can invent any number of roles, so theirs count as one.
  func ownerWithoutGrant(in region: String) -> String { issuer == region ? role : "" }
}

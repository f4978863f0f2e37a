import Catalog
import PulsarWire

/// Serves an END: it finds whoever decides about the transaction, in this region or in another.
struct EndRouter: Sendable {
  private static let listLifetimeMs: Int64 = 1000

  /// The namespaces in which a transaction that nobody here knows may be.
  private var listed: (namespaces: [NamespaceName], atMs: Int64)?
  private var listing: Attempt = Attempt()

  mutating func take(_ namespaces: [NamespaceName]?, nowMs: Int64) {
    listing.end(nowMs: nowMs)
    if let namespaces { listed = (namespaces, nowMs) }
  }

  /// Nil while the request must wait.
  mutating func serve(
    _ request: inout ParkedRequest, commits: Bool, at moment: Moment, own: inout OwnTransactions,
    replicas: inout Replicas, in journal: inout CoordinatorJournal
  ) -> RegionAnswer? {
    let id: TransactionID = request.id
    let key: TransactionKey = TransactionKey(id)
    if case .overtaken(let namespace) = request.source {
      return serve(&request, in: namespace, commits: commits, at: moment, own: &own, replicas: &replicas, in: &journal)
    }
    var delegated: [NamespaceName] = []
    if let transaction = own[key] {
      let isConcerned: Bool =
        request.namespace.map { transaction.shares.isEmpty || transaction.share(in: $0) != nil } ?? true
      if isConcerned, let refusal = request.refusal(by: transaction) { return refusal }
      if let delegation = transaction.delegation {
        delegated = Array(delegation.epochs.keys)
      } else if isConcerned, !transaction.mayBeDelegated || request.namespace != nil {
        // The client need not wait for replication to this standby.
        if !transaction.awaited.isEmpty,
          transaction.namespaces.allSatisfy({ replicas.isCommittedElsewhere(id, in: $0) })
        {
          return .ended(.committed)
        }
        own.update(key) { $0.wish(commits: commits, in: &journal) }
        return nil
      }
    } else if let outcome = journal.outcomes[key],
      request.namespace.map({ moment.standing($0).hasEverHadActiveRegion }) ?? true
    {
      // The outcome does not say which namespaces it concerns, so only a region that may need it is told.
      return .ended(outcome)
    }
    if let namespace = request.namespace {
      return serve(&request, in: namespace, commits: commits, at: moment, own: &own, replicas: &replicas, in: &journal)
    }

    var namespaces: Set<NamespaceName> = Set(
      delegated + replicas.namespaces(of: id) + journal.outcomes.namespaces(of: id))
    namespaces.formUnion(own.all(of: id).compactMap(\.key.namespace))
    if delegated.isEmpty {
      let askedAtMs: Int64 = request.expiresAtMs - CoordinatorSettings.parkingMs
      guard let listed, listed.atMs >= askedAtMs - Self.listLifetimeMs else {
        if listing.begin(nowMs: moment.nowMs) { journal.emit(.listNamespaces) }
        return nil
      }
      // A namespace that has failed over to this region may have parts that are not reported yet.
      let isUnknown: Bool = namespaces.isEmpty
      namespaces.formUnion(listed.namespaces.filter { isUnknown || moment.standing($0).activeRegion == moment.region })
    }
    var answers: [RegionAnswer] = []
    for namespace in namespaces.sorted() {
      let answer: RegionAnswer? = serve(
        &request, in: namespace, commits: commits, at: moment, own: &own, replicas: &replicas, in: &journal)
      if let answer { answers.append(answer) }
    }
    guard answers.count == namespaces.count else { return nil }
    if let refusal = answers.first(where: { if case .refused = $0 { true } else { false } }) { return refusal }
    let known: [RegionAnswer] = answers.filter { $0 != .unknown }
    let isEmpty: Bool = own[key]?.mayBeDelegated == true
    if isEmpty, known.isEmpty {
      own.update(key) { $0.wish(commits: commits, in: &journal) }
      return nil
    }
    if isEmpty || !delegated.isEmpty { own.drop(key, in: &journal) }
    // Success means that it holds in every namespace.
    return known.first { ($0 == .ended(.committed)) != commits } ?? known.first ?? .unknown
  }

  private func serve(
    _ request: inout ParkedRequest, in namespace: NamespaceName, commits: Bool, at moment: Moment,
    own: inout OwnTransactions, replicas: inout Replicas, in journal: inout CoordinatorJournal
  ) -> RegionAnswer? {
    let id: TransactionID = request.id
    let key: TransactionKey = TransactionKey(id, in: namespace)
    let standing: NamespaceStanding = moment.standing(namespace)
    let isStandby: Bool = standing.activeRegion ?? moment.region != moment.region
    // A standby may have lost a transaction that the active region has committed.
    if let outcome = journal.outcomes[key], outcome != .void || !isStandby { return .ended(outcome) }
    if let adopted = own[key], adopted.awaited.isEmpty {
      if let refusal = request.refusal(by: adopted) { return refusal }
      own.update(key) { $0.wish(commits: commits, in: &journal) }
      return nil
    }
    if case .region(_, _, let epoch) = request.source, standing.epoch < epoch { return nil }
    let parts: [TransactionPart]? = replicas.parts(of: id, in: namespace)
    if standing.isFrozen { return nil }
    let decider: String? = standing.activeRegion ?? parts?.first?.region ?? own[TransactionKey(id)]?.delegation?.region
    if let decider, decider != moment.region {
      guard !request.isFromRegion else { return .unavailable(reason: "region \(decider) decides about \(namespace)") }
      return request.forward(
        .end(id, commits: commits, by: request.caller), to: decider, about: namespace, at: moment, in: &journal)
    }
    guard parts == nil, replicas.knowsAll(in: namespace, at: moment, in: &journal) else { return nil }
    if standing.epoch > 0, journal.outcomes[key.denial] != .aborted {
      journal.log(.ended(key.denial, following: 0, .aborted, atMs: moment.nowMs), gating: id)
    }
    guard standing.hasSynchronousQuorum || !own.numbers.hasOwnTag(id.number) else { return .unknown }
    // A region that was left behind does not know its successor's transactions, and Flink would give up their data.
    return request.confirmsEpoch(of: namespace, at: moment, in: &journal) ? .unknown : nil
  }
}

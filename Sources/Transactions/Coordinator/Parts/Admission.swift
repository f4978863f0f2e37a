import Catalog
import PulsarWire

/// Serves an ADD: here, or by delegating the transaction to the region in which its namespaces are active.
enum Admission {
  /// Nil while the request must wait.
  static func serve(
    _ request: inout ParkedRequest, topics: [TopicName], terms: TransactionTerms?, at moment: Moment,
    own: inout OwnTransactions, in journal: inout CoordinatorJournal
  ) -> RegionAnswer? {
    let id: TransactionID = request.id
    let key: TransactionKey = TransactionKey(id)
    let ended: RegionAnswer = refused(.invalidStatus, "transaction \(id) has ended or timed out")
    guard topics.count <= TransactionLimits.participants else { return tooMany(id) }
    if case .region(_, let namespace, let epoch) = request.source, let terms {
      let standing: NamespaceStanding = moment.standing(namespace)
      if standing.epoch < epoch || standing.isFrozen { return nil }
      guard standing.activeRegion == moment.region else { return overtaken(id, namespace) }
      if own[key] == nil {
        // A region that was active meanwhile may have confirmed its abort.
        guard standing.epoch == epoch else { return overtaken(id, namespace) }
        let hasEnded: Bool = journal.outcomes.applying(to: TransactionKey(id, in: namespace)) != nil
        if hasEnded || terms.deadlineMs <= moment.nowMs { return ended }
        if let message = own.makeRoom(for: terms, in: &journal) { return refused(.notAllowed, message) }
        own.begin(key, terms, in: &journal)
      }
      guard let known = own[key], known.terms.role == terms.role, known.terms.timeoutMs == terms.timeoutMs,
        known.delegation == nil
      else { return overtaken(id, namespace) }
    }
    guard let transaction = own[key] else {
      let isKnown: Bool = journal.outcomes[key] != nil || !journal.outcomes.namespaces(of: id).isEmpty
      return isKnown ? ended : refused(.notFound, "transaction \(id) is not open in region \(moment.region)")
    }
    if let refusal = request.refusal(by: transaction) { return refusal }
    if request.hasJoined, transaction.isReachKnown, topics.allSatisfy({ transaction.isEnrolled($0) == true }) {
      return .added
    }
    if request.hasJoined, let error = transaction.lastRefusal,
      topics.contains(where: { transaction.isEnrolled($0) == nil })
    {
      return .refused(error)
    }
    if transaction.decision != nil || transaction.wish == false || transaction.terms.deadlineMs <= moment.nowMs {
      return ended
    }
    if let share = transaction.shares.first(where: \.isOvertaken) { return overtaken(id, share.namespace) }
    if request.hasJoined { return nil }
    if transaction.wish != nil { return ended }

    let groups: [(key: NamespaceName, value: [TopicName])] = Dictionary(grouping: Set(topics).sorted(), by: \.namespace)
      .sorted { $0.key < $1.key }
    let namespaces: [NamespaceName] = Set(transaction.namespaces + groups.map(\.key)).sorted()
    let crosses: Bool = namespaces.count > max(1, transaction.namespaces.count)
    if crosses, let strict = namespaces.first(where: { moment.standing($0).refusesOtherNamespaces }) {
      return refused(
        .notAllowed,
        "transaction \(id) cannot use \(strict) together with another namespace, because of its policy "
          + "singleNamespaceTransactions; abort it, and use one transaction for each namespace")
    }
    var home: String? = transaction.delegation?.region ?? (transaction.shares.isEmpty ? nil : moment.region)
    for (namespace, _) in groups where transaction.share(in: namespace) == nil {
      let standing: NamespaceStanding = moment.standing(namespace)
      if standing.isFrozen { return nil }
      // An enrolment whose record a crash has lost was judged in a failover.
      let part: TransactionKey = TransactionKey(id, in: namespace)
      if own[part] != nil || journal.outcomes[part] != nil { return ended }
      if transaction.delegation?.epochs[namespace] ?? standing.epoch != standing.epoch {
        return overtaken(id, namespace)
      }
      let region: String = standing.activeRegion ?? moment.region
      if let home, home != region {
        return refused(
          .notAllowed,
          "transaction \(id) runs in region \(home), but \(namespace) is written in region \(region); "
            + "use separate transactions, or make one region active for all their namespaces")
      }
      home = region
    }
    if crosses { journal.noteCrossing(of: namespaces, nowMs: moment.nowMs) }
    if let home, home != moment.region {
      return delegate(&request, transaction, groups, to: home, at: moment, own: &own, in: &journal)
    }

    let added: Int = groups.reduce(0) { $0 + $1.value.count { transaction.isEnrolled($0) == nil } }
    guard transaction.memberCount + added <= TransactionLimits.participants else { return tooMany(id) }
    own.update(key) { transaction in
      for (namespace, topics) in groups {
        let standing: NamespaceStanding = moment.standing(namespace)
        let share: OwnTransaction.Share? = transaction.share(in: namespace)
        transaction.join(
          topics.filter { transaction.isEnrolled($0) == nil }, epoch: share?.epoch ?? standing.epoch,
          isAtomic: share?.isAtomic ?? (standing.activeRegion != nil), in: &journal)
      }
    }
    request.hasJoined = true
    journal.touch(id)
    return nil
  }

  private static func delegate(
    _ request: inout ParkedRequest, _ transaction: OwnTransaction, _ groups: [(key: NamespaceName, value: [TopicName])],
    to region: String, at moment: Moment, own: inout OwnTransactions, in journal: inout CoordinatorJournal
  ) -> RegionAnswer? {
    let id: TransactionID = request.id
    let new: [NamespaceName] = groups.map(\.key).filter { transaction.delegation?.epochs[$0] == nil }
    guard (transaction.delegation?.epochs.count ?? 0) + new.count <= TransactionLimits.participants else {
      return tooMany(id)
    }
    if transaction.delegation == nil { journal.counters.delegated += 1 }
    own.update(transaction.key) {
      for namespace in new {
        $0.log(.delegated(id, namespace, region: region, epoch: moment.standing(namespace).epoch), in: &journal)
      }
    }
    let answers: [RegionAnswer?] = groups.map { namespace, topics in
      request.forward(
        .add(id, transaction.terms, topics: topics), to: region, about: namespace, at: moment, in: &journal)
    }
    return answers.first { $0 != .added } ?? .added
  }

  private static func refused(_ kind: TransactionError.Kind, _ message: String) -> RegionAnswer {
    .refused(TransactionError(kind, message))
  }

  private static func tooMany(_ id: TransactionID) -> RegionAnswer {
    refused(
      .notAllowed, "transaction \(id) would have more than \(TransactionLimits.participants) topics and partitions")
  }

  private static func overtaken(_ id: TransactionID, _ namespace: NamespaceName) -> RegionAnswer {
    refused(.notAllowed, "\(namespace) has failed over since transaction \(id) began; end it and open another")
  }
}

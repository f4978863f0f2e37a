import Catalog
import EventLoops
import PulsarWire
import Transactions

/// The part of a topic that continues transactions after a drained failover. On the topic's loop.
///
/// A transaction's first message of an epoch waits in the ``PublishThrottle`` while the topic asks the coordinator, which
/// orders a resume record once it has logged the adoption. After a load, the topic asks again.
struct TransactionResumption: Sendable {
  /// After this time, a waiting message is refused.
  static let timeout: TimeAmount = .seconds(25)

  private let topic: Topic

  init(_ topic: Topic) { self.topic = topic }

  /// Whether a client's run must wait for a resume record. If so, the coordinator is asked for one.
  @inline(never)
  func holds(_ run: PublishRun) -> Bool {
    var isHeld: Bool = false
    for id in run.transactions {
      switch verdict(on: id) {
      case .allowed?: topic.transactionDesk?.requestResume(of: id, topic)
      case .unknown?: break
      case .refused?, nil: continue
      }
      isHeld = true
    }
    return isHeld
  }

  /// Nil unless the transaction is of an earlier epoch, and has not been resumed in this one.
  func verdict(on id: TransactionID) -> ResumeRules.Verdict? {
    guard let desk: TransactionDesk = topic.transactionDesk, let part: OpenPart = desk.buffer.open[id], part.isAtomic,
      let home: NamespaceHome = topic.fence?.home, part.epoch < home.epoch, !desk.gate.isResumed(id, in: home.epoch)
    else { return nil }
    guard home.region == topic.localCluster else { return .refused(reason: "this region is not the only active one") }
    let peers: [String] = topic.sharedPolicies.value.plan.remoteClusters.filter(topic.peerHasTransactions).sorted()
    return ResumeRules(
      lastUndrainedEpoch: topic.lastUndrainedEpoch, peers: peers.map { ($0, topic.peerResumesTransactions($0)) },
      awaitsQuorum: topic.policies.replicationQuorum?.maxLagMs == 0 && topic.quorum?.isSynchronous != true
    ).verdict(on: part)
  }

  /// Throws unless the transaction is of this epoch, or has been resumed in it.
  func require(_ id: TransactionID) throws(TransactionError) {
    guard let verdict: ResumeRules.Verdict = verdict(on: id) else { return }
    let reason: String = verdict.reason ?? "its coordinator has not adopted it"
    throw TransactionError(
      .notAllowed,
      "Transaction \(id) began before a failover, and cannot continue because \(reason): end it, and open another")
  }
}

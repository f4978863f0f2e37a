import Bytes
import Catalog
import EventLoops
import PulsarWire
import Subscriptions
import TopicLog
import Transactions

/// Turns acknowledgements into intents. Those of one transaction and subscription that arrive together share an entry.
/// Confined to the topic's loop.
final class IntentWriter: @unchecked Sendable {
  /// An acknowledgement whose messages are held already.
  struct Request {
    let id: TransactionID
    let role: String
    let isAtomic: Bool
    let subscription: Subscription
    let resetToken: Int64
    var claim: AcknowledgementClaim
    var tickets: [UInt64]
    var completions: [((any Error)?) -> Void]
  }

  private struct Key: Hashable {
    let id: TransactionID
    let subscription: ObjectIdentifier
    let resetToken: Int64
  }

  private var waiting: [Request] = []
  private var indexes: [Key: Int] = [:]
  private var isWriting: Bool = false

  func write(_ request: Request, to topic: Topic) {
    let key: Key = Key(
      id: request.id, subscription: ObjectIdentifier(request.subscription), resetToken: request.resetToken)
    if let index: Int = indexes[key] {
      waiting[index].claim.formUnion(request.claim)
      waiting[index].tickets += request.tickets
      waiting[index].completions += request.completions
      return
    }
    indexes[key] = waiting.count
    waiting.append(request)
    guard !isWriting else { return }
    isWriting = true
    Task(on: topic.eventLoop) { [self] in
      while !waiting.isEmpty {
        let round: [Request] = waiting
        (waiting, indexes) = ([], [:])
        for request in round { await Self.append(request, to: topic) }
      }
      isWriting = false
    }
  }

  private static func append(_ request: Request, to topic: Topic) async {
    let subscription: Subscription = request.subscription
    var body: IntentBody = IntentBody(request.claim, resetToken: request.resetToken)
    if request.isAtomic, subscription.isReplicated, let replica: SubscriptionReplica = subscription.replica {
      do { body.progress = try await replica.progress(for: request.claim) } catch {
        return finish(request, BrokerError.notReady("Failed to prepare the acknowledgement: \(error)"))
      }
    }
    guard subscription.state == .open, subscription.resetToken == request.resetToken else {
      return finish(request, TransactionError(.conflict, "Subscription \(subscription.name) was reset or closed."))
    }
    let intent: TransactionRecord.Intent = TransactionRecord.Intent(
      subscription: Name(subscription.name), horizon: request.claim.horizon, body: body.encoded)
    topic.transactions.append(intent, of: request.id, role: request.role) { result in
      switch result {
      case .success: finish(request, nil)
      case .failure(let error): finish(request, error)
      }
    }
  }

  private static func finish(_ request: Request, _ error: (any Error)?) {
    let part: SubscriptionTransactions = request.subscription.requireTransactions()
    if error == nil {
      part.confirm(request.tickets, of: request.id)
    } else {
      part.withdraw(request.tickets, of: request.id)
    }
    for completion in request.completions { completion(error) }
  }
}

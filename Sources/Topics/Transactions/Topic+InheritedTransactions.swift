import Catalog
import Statistics

extension Topic {
  /// The open transactions of earlier epochs that hold consumers back, if this region is active. On the topic's loop.
  var inheritedTransactions: [AbandonedTransaction] {
    guard let desk: TransactionDesk = transactionDesk, let home: NamespaceHome = fence?.home,
      home.region == localCluster, home.transition == nil
    else { return [] }
    return desk.buffer.open.compactMap { id, part in
      guard part.epoch < home.epoch, part.messages > 0, part.marker == nil else { return nil }
      return AbandonedTransaction(
        id: "\(id)", region: localCluster, namespace: "\(name.namespace)", topic: "\(name)", messages: part.messages)
    }
  }
}

import Bytes
import Catalog
import PulsarWire
import Schemas

/// The replicator of a Pulsar cluster that was admitted to a namespace's `__change_events` topic.
package protocol PulsarPolicyFeed: AnyObject, Sendable {
  var cluster: String { get }
  var namespace: NamespaceName { get }

  /// Stores the event's policies with the replicator's permissions, unless later ones are known.
  func apply(_ event: PulsarPolicyEvent) async throws
}

/// A replicator factory that keeps global topic policies equal to those of Pulsar clusters.
package protocol PulsarPolicyReconciler: Sendable {
  /// The feed has connected, or has delivered events.
  func reconcilePolicies(with feed: any PulsarPolicyFeed)
}

extension PublishRun {
  /// Copies of the entries, each with the receipt that a Pulsar replicator expects, for a receiver that is not a topic.
  package func replicatedEntries(hasPositionReceipts: Bool) throws -> [(EntryHeader, SendReceiptCommand)] {
    try sends.map { send in
      let entry: EntryHeader = try EntryHeader.parse(ByteBuffer(bytes: bytes.subslice(send.body).readableBytesView))
      try entry.verifyChecksum()
      var receipt: SendReceiptCommand = SendReceiptCommand(
        producerID: producerID, sequenceID: send.sequenceID, messageID: MessageIDData(ledgerID: 0, entryID: 0),
        highestSequenceID: send.highestSequenceID)
      if hasPositionReceipts, send.isMarker {
        receipt.highestSequenceID = UInt64(bitPattern: .min)
      } else if hasPositionReceipts, let source = SourcePositions(of: try MessageMetadataView(entry.metadata)) {
        receipt.sequenceID = UInt64(source.expected.ledgerID)
        receipt.highestSequenceID = UInt64(source.expected.entryID)
      }
      return (entry, receipt)
    }
  }
}

import PulsarWire

/// Where a message was in the Pulsar cluster that replicates it, as its replicator says in a property.
///
/// An application that publishes a message again with the properties it had received leaves an older such property in
/// front. The replicator appends its own, but looks for the first when a receipt comes: it is answered with that one.
package struct SourcePositions: Hashable, Sendable {
  package static let property: String = MetadataRewriter.sourcePositionProperty

  /// Where the message is in the source.
  var actual: OriginPosition
  /// What its receipt has to say.
  var expected: OriginPosition

  /// Nil if the message has no position, or if there is no receipt that the source would take.
  init?(of metadata: MessageMetadataView) {
    guard let (first, last) = metadata.outerValues(of: Self.property),
      let actual = OriginPosition(sourceProperty: last),
      let expected = first == last ? actual : OriginPosition(sourceProperty: first)
    else { return nil }
    self.actual = actual
    self.expected = expected
  }
}

extension OriginPosition {
  /// Parses `ledger:entry`; nil for anything else, negative numbers included.
  init?(sourceProperty text: String) {
    let parts = text.split(separator: ":", omittingEmptySubsequences: false)
    guard parts.count == 2, let ledger = Int64(parts[0]), let entry = Int64(parts[1]), ledger >= 0, entry >= 0
    else { return nil }
    self.init(ledgerID: ledger, entryID: entry)
  }
}

/// The state of subscription replication, or of a relay, that is saved in one record with a cursor.
///
/// It is separate from the attachment because earlier releases must drop it: they move the cursor without updating it.
package struct CursorReplication: Hashable, Sendable {
  /// Opaque to the log.
  package var record: [UInt8]
  /// Entries after this position are not trimmed, even if they are acknowledged.
  package var pin: Position

  package init(record: [UInt8], pin: Position = .latest) {
    (self.record, self.pin) = (record, pin)
  }
}

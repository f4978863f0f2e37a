import Catalog
import PulsarWire

/// How a client is told that an entry was rejected, and what happens to the entries that it sent after that one.
///
/// A client that does not drop the rejected entry sends it again with everything after it. Later entries may therefore be
/// stored only if the client is expected to drop it.
struct RejectionReply: Equatable, Sendable {
  enum Sequel: Equatable, Sendable {
    /// The client drops the entry; later ones are stored.
    case proceed
    /// Later entries are discarded: the client reconnects by itself and resends them.
    case discard
    /// Later entries are discarded, and the producer is closed after the error so that it resends them.
    case closeAfterError
    /// Later entries are discarded, and the producer is closed instead of getting the error.
    case closeWithoutError
  }

  var code: ProtoServerError
  var sequenceID: UInt64
  var sequel: Sequel
}

extension RejectionReply {
  /// - Parameters:
  ///   - first: the sequence ID of the SEND.
  ///   - highest: its highest sequence ID; 0 if it has none.
  ///   - resends: whether this producer has sent a rejected entry again after reconnecting.
  init(_ error: BrokerError, first: UInt64, highest: UInt64, to family: ClientFamily, resends: Bool) {
    self.init(code: error.serverError, sequenceID: first, sequel: resends ? .closeAfterError : .proceed)
    guard error.rejectsEntry else {
      sequel = .discard
      return
    }
    switch family {
    case .cPlusPlus:
      // It fails a single entry only for this code. For any other, it closes the connection and resends.
      code = .checksumError
    case .java:
      // It ignores an error that does not have the last ID of a batch.
      sequenceID = max(first, highest)
      // If its own copy is intact, it resends all pending entries on the same connection.
      if error.kind == .checksum { sequel = .closeAfterError }
    case .go:
      // It cannot fail a single entry. After NotAllowedError it ignores the producer's receipts and CLOSE_PRODUCER, even
      // if it has just created the producer again. Any other code closes the connection that its other producers share.
      sequel = .closeWithoutError
    case .rust, .meridian, .other: break
    }
  }
}

extension BrokerError {
  /// Whether the fault is in the entry, as opposed to the state of the topic.
  var rejectsEntry: Bool { kind == .checksum || kind == .notAllowed }
}

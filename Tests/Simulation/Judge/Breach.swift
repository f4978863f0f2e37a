/// A promise that the product has not kept.
struct Breach: CustomStringConvertible {
  enum Kind: String {
    /// The subscription, the log, the compacted view, or a reader with a stored ID lacks a message.
    case subscription, log, table, storedID
    case duplicate, order, redelivery, schema, receipt, abortedShown, tornCommit
    /// A refill reported success, and left out a message.
    case refill
    /// Health reports a loss, although no data was damaged.
    case falseAlarm
    /// The remedies do not lead to OK.
    case remedy
    /// Health says OK, but clients are not served, before or after the loss of a region.
    case service
    /// One of the invariants that are checked continuously.
    case invariant
  }

  let kind: Kind
  let text: String
  /// What had damaged the messages that it is about or, if it names none, any region.
  let causes: [Action]

  var description: String {
    "\(kind)\(causes.isEmpty ? "" : " after \(causes.map(\.name).joined(separator: "+"))"): "
      + text.split(separator: "\n").joined(separator: " ")
  }
}

/// The failure of a ``Mix``.
struct Breaches: Error, CustomStringConvertible {
  let all: [Breach]

  var description: String { all.map(\.description).joined(separator: " | ") }
}

/// Names a transaction in every region. An ID is never reused.
public struct TransactionID: Codable, Hashable, Comparable, Sendable, BitwiseCopyable, CustomStringConvertible {
  /// The high half: the number of the coordinator. Clients route their requests by it.
  public var coordinator: UInt64
  /// The low half. Meridian never issues 0, so a command whose halves are both 0 has no transaction.
  public var number: UInt64

  /// An ID of its two halves.
  @inlinable
  public init(coordinator: UInt64, number: UInt64) {
    self.coordinator = coordinator
    self.number = number
  }

  /// By coordinator, and then by number.
  @inlinable
  public static func < (a: TransactionID, b: TransactionID) -> Bool {
    a.coordinator != b.coordinator ? a.coordinator < b.coordinator : a.number < b.number
  }

  /// `coordinator:number`.
  public var description: String { "\(coordinator):\(number)" }
}

/// The kinds of entries that brokers write for a transaction. The raw value is the entry's `marker_type`.
package enum TransactionMarkerType: Int32, Sendable {
  case commit = 21
  case abort = 22
  case begin = 1020
  case intent = 1021
}

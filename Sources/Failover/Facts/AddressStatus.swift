/// What a region has found by connecting to its own public address.
package struct AddressStatus: Codable, Hashable, Sendable {
  /// The hosts that have worked and now keep failing, each with the reason.
  package var failing: [String] = []
  /// The hosts that have never worked, as behind NAT.
  package var unchecked: [String] = []
  /// Whether the last connection to some host succeeded.
  package var works: Bool = false
  /// How long all hosts have been failing, if each of them has worked before.
  package var deadForMs: Int64?

  package init() {}
}

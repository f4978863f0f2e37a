/// Why a ledger could not be written to its object or read from it. The message names the object.
package struct OffloadError: Error, Hashable, CustomStringConvertible {
  package enum Kind: Hashable, Sendable {
    case missing
    case damaged
    /// The object has a format version that this release does not know.
    case unsupported
    /// The ledger does not match its description, or does not fit the store.
    case invalid
  }

  package let kind: Kind
  /// The store's name and the object's key.
  package let object: String
  package let reason: String

  package var description: String {
    switch kind {
    case .missing: "object \(object) is missing: \(reason)"
    case .damaged: "object \(object) is damaged: \(reason)"
    case .unsupported, .invalid: "object \(object): \(reason)"
    }
  }
}

/// An ``OffloadError`` from code that does not know the object's name.
struct FormatError: Error, Hashable {
  let kind: OffloadError.Kind
  let reason: String

  init(_ kind: OffloadError.Kind, _ reason: String) { (self.kind, self.reason) = (kind, reason) }
}

/// Why a backup cannot be used. A store that fails to answer throws `ObjectStoreError` instead.
package struct BackupError: Error, Hashable, CustomStringConvertible {
  package enum Kind: Hashable, Sendable {
    case missing, damaged, wrongKey
    /// A later release wrote it.
    case unsupported
    /// The request cannot be carried out with this backup.
    case invalid
  }

  package let kind: Kind
  package let description: String

  /// Whether an object is lost, whatever key or release reads it.
  package var isDamage: Bool { kind == .missing || kind == .damaged }

  package init(_ kind: Kind, _ description: String) { (self.kind, self.description) = (kind, description) }
}

/// What is wrong with an object, before its name is added.
struct FormatViolation: Error, CustomStringConvertible {
  let description: String
  let kind: BackupError.Kind

  init(_ description: String, kind: BackupError.Kind = .damaged) { (self.description, self.kind) = (description, kind) }
}

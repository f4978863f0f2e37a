/// How a new schema must relate to the schemas already registered.
public enum SchemaCompatibilityStrategy: String, PolicyWord, Hashable, Sendable {
  /// The broker's default.
  case undefined = "UNDEFINED"
  /// No change is accepted.
  case alwaysIncompatible = "ALWAYS_INCOMPATIBLE"
  /// Every change is accepted.
  case alwaysCompatible = "ALWAYS_COMPATIBLE"
  /// Consumers with the new schema read data of the latest one.
  case backward = "BACKWARD"
  /// Consumers with the latest schema read data of the new one.
  case forward = "FORWARD"
  /// Both.
  case full = "FULL"
  /// Consumers with the new schema read data of every earlier one.
  case backwardTransitive = "BACKWARD_TRANSITIVE"
  /// Consumers with any earlier schema read data of the new one.
  case forwardTransitive = "FORWARD_TRANSITIVE"
  /// Both, over all versions.
  case fullTransitive = "FULL_TRANSITIVE"

  /// What a namespace's older policy `schemaAutoUpdateCompatibilityStrategy` means; nil for a name that it does not know.
  package init?(autoUpdate name: String) {
    switch name {
    case "AutoUpdateDisabled": self = .alwaysIncompatible
    case "AlwaysCompatible": self = .alwaysCompatible
    case "Backward": self = .backward
    case "Forward": self = .forward
    case "Full": self = .full
    case "BackwardTransitive": self = .backwardTransitive
    case "ForwardTransitive": self = .forwardTransitive
    case "FullTransitive": self = .fullTransitive
    default: return nil
    }
  }
}

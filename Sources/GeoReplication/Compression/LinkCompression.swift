/// The value of the setting `linkCompression`.
package enum LinkCompression: Hashable, Sendable, LosslessStringConvertible {
  /// Level 1, unless the data does not compress or compression slows replication down.
  case auto
  case off
  case level(Int)

  package init?(_ text: String) {
    switch text.lowercased() {
    case "auto": self = .auto
    case "off": self = .off
    default:
      guard let level = Int(text), (1...19).contains(level) else { return nil }
      self = .level(level)
    }
  }

  package var description: String {
    switch self {
    case .auto: "auto"
    case .off: "off"
    case .level(let level): "\(level)"
    }
  }
}

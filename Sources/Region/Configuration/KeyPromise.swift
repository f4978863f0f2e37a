import Inputs

/// Keys of Pulsar and BookKeeper that promise something which Meridian does not do. A value that asks for it is refused or
/// warned about, so that nobody counts on it; the others are taken, and do nothing.
struct KeyPromise: Sendable {
  /// Which values ask for nothing.
  enum Harmless: Sendable {
    case no, yes, zero, positive
    /// Nothing at all.
    case empty
    /// One of these, or parts of them.
    case words([String])
    /// One or more of these classes, in any package.
    case javaClass([String])
  }

  let keys: [String]
  let harmless: Harmless
  /// What is missing here, and what to do instead.
  let reason: String

  init(_ keys: String..., only harmless: Harmless, _ reason: String) {
    self.keys = keys
    self.harmless = harmless
    self.reason = reason
  }

  /// What to write.
  var form: String {
    switch harmless {
    case .no: "false"
    case .yes: "true"
    case .zero: "0"
    case .positive: "a number above 0"
    case .empty: "an empty value"
    case .words(let words), .javaClass(let words): words.joined(separator: " or ")
    }
  }

  /// Throws what is missing if the text asks for it. The text may be a secret, and is not shown.
  func check(_ text: String) throws(InputError) {
    let isHarmless: Bool
    switch harmless {
    case .no: isHarmless = try !BooleanText.read(text)
    case .yes: isHarmless = try BooleanText.read(text)
    case .zero: isHarmless = Double(text).map { $0 <= 0 } ?? false
    case .positive: isHarmless = Double(text).map { $0 > 0 } ?? false
    case .empty: isHarmless = false
    case .javaClass(let names):
      isHarmless = ListText.read(text).allSatisfy { item in names.contains { ".\(item)".hasSuffix(".\($0)") } }
    case .words(let words): isHarmless = words.contains { $0.lowercased() == text.lowercased() }
    }
    guard isHarmless else { throw InputError(reason, write: form) }
  }
}

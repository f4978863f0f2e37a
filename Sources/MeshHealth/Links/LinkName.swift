/// A link as the command line writes it: `from:to`.
package struct LinkName: Hashable, Sendable, CustomStringConvertible {
  package let from: String
  package let to: String

  package var description: String { "\(from):\(to)" }
}

extension LinkName {
  /// Nil unless the text has two different names. An arrow in place of the colon is accepted too.
  package init?(_ text: String) { self.init(text, allowsLoop: false) }

  /// - Parameter allowsLoop: accepts `us:us`, which stands for a region's own history.
  package init?(_ text: String, allowsLoop: Bool) {
    let ends: [Substring] = text.split(separator: text.contains("→") ? "→" : ":", omittingEmptySubsequences: false)
    guard ends.count == 2, !ends.contains(""), allowsLoop || ends[0] != ends[1] else { return nil }
    self.init(from: String(ends[0]), to: String(ends[1]))
  }
}

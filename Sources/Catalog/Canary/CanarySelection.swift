/// The outbound links of a region whose canary is enabled.
package struct CanarySelection: Codable, Hashable, Sendable {
  /// Applies to every link that is not an exception, including links that are added later.
  package private(set) var allLinks: Bool = false
  /// The destinations that have the opposite setting, in order.
  package private(set) var exceptions: [String] = []

  package init() {}

  package var isEmpty: Bool { !allLinks && exceptions.isEmpty }

  package func includes(_ remote: String) -> Bool { allLinks != exceptions.contains(remote) }

  /// - Parameter remote: nil for all links.
  package mutating func set(_ isEnabled: Bool, to remote: String?) {
    guard let remote else { return (allLinks, exceptions) = (isEnabled, []) }
    forget(remote)
    if isEnabled != allLinks { exceptions = (exceptions + [remote]).sorted() }
  }

  mutating func forget(_ remote: String) { exceptions.removeAll { $0 == remote } }
}

import Catalog

/// What `--address`, or the key `address` of a mesh file, asks for.
package enum SharedAddressChoice: Hashable, Sendable {
  case off
  case use(SharedAddress)

  package init(_ text: String) throws(PolicyError) {
    if text.lowercased() == "off" { self = .off } else { self = .use(try SharedAddress(text)) }
  }

  package var address: SharedAddress? {
    guard case .use(let address) = self else { return nil }
    return address
  }

  /// As a step of a plan.
  func action(in regions: [String]) -> String {
    let list: String = regions.joined(separator: ", ")
    return address.map { "store the shared address \($0) in \(list)" } ?? "remove the shared address from \(list)"
  }
}

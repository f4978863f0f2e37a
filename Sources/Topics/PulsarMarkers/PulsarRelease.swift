/// The release of an Apache Pulsar cluster, from the server version in its handshake, such as `Pulsar Server4.0.8`.
package struct PulsarRelease: Sendable {
  private static let product: String = "Pulsar Server"

  /// Empty for the oldest releases, which send no number.
  private let numbers: [Int]

  /// Nil for another product.
  package init?(serverVersion: String) {
    guard serverVersion.hasPrefix(Self.product) else { return nil }
    let version: Substring = serverVersion.dropFirst(Self.product.count).drop { $0 == " " }
    numbers = version.prefix { $0 == "." || $0.isNumber }.split(separator: ".").prefix(3).map { Int($0) ?? 0 }
  }

  /// Whether an update for a missing subscription creates it at the latest position, and not at the earliest.
  package var createsCopiesAtEnd: Bool {
    let firstFixed: [Int] = numbers.starts(with: [2, 10]) ? [2, 10, 5] : numbers.first == 2 ? [2, 11, 2] : [3, 0, 2]
    return numbers.lexicographicallyPrecedes(firstFixed)
  }
}

import Catalog

/// The topics that a call on one bundle of a namespace means: those whose names' hashes lie in its range.
struct BundleRange: Hashable {
  let text: String
  private let lower: UInt32
  /// Behind the last hash, but for the last bundle, which has it.
  private let upper: UInt32

  /// The range that a path names, `0x00000000_0xffffffff` for instance. Throws 412 for what is none.
  init(_ request: AdminRequest) throws {
    text = try request.parameter("bundle")
    let bounds = text.split(separator: "_", omittingEmptySubsequences: false).map { bound in
      bound.hasPrefix("0x") && bound.utf8.count == 10 ? UInt32(bound.dropFirst(2), radix: 16) : nil
    }
    guard bounds.count == 2, let lower = bounds[0], let upper = bounds[1], lower < upper else {
      throw PolicyError(
        .preconditionFailed, "Invalid bundle range \"\(text)\": expected two bounds like 0x00000000_0xffffffff")
    }
    (self.lower, self.upper) = (lower, upper)
  }

  /// Whether every topic of the namespace is in it.
  var isWhole: Bool { lower == 0 && upper == .max }

  func contains(_ topic: TopicName) -> Bool {
    let hash = LookupRoutes.hash(topic.description)
    return hash >= lower && (hash < upper || upper == .max)
  }

  /// Throws 412 unless the range is the whole: what takes messages away must not reach beyond what was named.
  func requireWhole() throws {
    guard isWhole else {
      throw PolicyError(
        .preconditionFailed,
        "The namespace's topics are not divided into bundles: name 0x00000000_0xffffffff to mean all of them, not \(text)"
      )
    }
  }
}

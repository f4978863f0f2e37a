import Catalog

/// The limits toward one destination in bytes per second: those of the region, or one broker's part of them.
struct BandwidthRates: Sendable, Equatable {
  var link: Double?
  var namespaces: [NamespaceName: Double] = [:]
  /// A namespace that is not listed has the weight 1.
  var weights: [NamespaceName: Double] = [:]

  var isUnlimited: Bool { link == nil && namespaces.isEmpty }

  func applies(to name: NamespaceName) -> Bool { link != nil || namespaces[name] != nil }
  func weight(of name: NamespaceName) -> Double { weights[name] ?? 1 }
}

/// What one namespace sent from one broker to one destination recently.
struct BandwidthDemand: Codable, Sendable, Equatable {
  /// Bytes per second on the wire.
  var sent: Double = 0
  /// The part of `sent` that came from caught-up topics.
  var live: Double = 0
  /// Whether a stream had to wait, so that the namespace could use more.
  var wantsMore: Bool = false
}

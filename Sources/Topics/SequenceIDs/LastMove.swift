import Catalog

/// What this region is known to have received when it became active.
enum LastMove: Hashable, Sendable {
  /// It may lack acknowledged messages, or the namespace has no active region.
  case unknown
  /// It has every message that the previous active region acknowledged.
  case lossless(from: String)
  /// Every failover so far has drained all regions.
  case alwaysDrained

  init(_ home: NamespaceHome?, _ trail: EpochTrail?) {
    guard let home, home.region != nil else {
      self = .unknown
      return
    }
    if EpochTrail.lastUndrainedEpoch(of: home, trail) == 0 {
      self = .alwaysDrained
    } else if let previous = home.previous, EpochTrail.beginning(of: home, trail).entry != .forced {
      self = .lossless(from: previous)
    } else {
      self = .unknown
    }
  }
}

import EventLoops

/// Decides which of a client's regions receives its lookups. It stays with a region for as long as that region answers.
struct RegionList: Sendable {
  private let regions: [ServiceAddress]
  private let delay: TimeAmount
  private var index: Int = 0
  private var failingSince: NIODeadline?

  init(_ urls: [String], delay: TimeAmount) throws {
    regions = try urls.map { try ServiceAddress($0) }
    self.delay = delay
    guard let first = regions.first else {
      throw PulsarClientError.invalidConfiguration("the list of regions is empty: expected at least one service URL")
    }
    guard regions.allSatisfy({ $0.isTLS == first.isTLS }) else {
      throw PulsarClientError.invalidConfiguration(
        "the regions mix pulsar:// and pulsar+ssl://: use one scheme for all")
    }
  }

  var current: ServiceAddress { regions[index] }

  mutating func answered(by region: ServiceAddress) {
    if region == current { failingSince = nil }
  }

  /// The delay applies once: after it, each failure moves on to the next region until one answers.
  mutating func failed(_ region: ServiceAddress, startedAt: NIODeadline, now: NIODeadline) {
    guard region == current else { return }
    let since = failingSince ?? startedAt
    failingSince = since
    if now - since >= delay { index = (index + 1) % regions.count }
  }
}

import EventLoops

/// What goes wrong with a region's object store. It is no ``Fault``, because only some stories have tiered storage.
enum StoreFault: String, CaseIterable {
  /// Requests get no answer, whether or not they have taken effect.
  case hangingStore
  /// Every page of a listing is empty and announces another one.
  case endlessListing

  /// The fault ends by itself.
  func inject(into region: RegionLife, for time: TimeAmount) {
    let stage: Stage = region.stage
    stage.tally.note(rawValue)
    stage.note("FAULT \(rawValue) for \(time.nanoseconds / 1_000_000) ms: \(region.name)")
    region.storeFaults[self, default: 0] += 1
    stage.after(time) { region.storeFaults[self, default: 0] -= 1 }
  }

  /// Whether it affects a request now.
  func strikes(in region: RegionLife) -> Bool {
    guard region.storeFaults[self, default: 0] > 0 else { return false }
    region.stage.tally.note("\(rawValue) hits")
    return true
  }
}

/// Decides which of a broker's bundles have been too large for long enough.
struct Splitter {
  private var hits: [BundleName: Int] = [:]

  /// To be called with every load report.
  mutating func round(_ bundles: [BundleName: [UInt32: Traffic]], _ settings: BalanceConfiguration) -> [BundleName:
    [UInt32]]
  {
    let before = hits
    hits = [:]
    var splits: [BundleName: [UInt32]] = [:]
    for (bundle, topics) in bundles where topics.count > 1 && Traffic(sum: topics.values).exceeds(settings.bundleLimit)
    {
      let count = before[bundle, default: 0] + 1
      hits[bundle] = count
      guard count >= settings.splitHits else { continue }
      let cuts = settings.splitAlgorithm.cuts(of: bundle.range, topics: topics, limit: settings.bundleLimit)
      if !cuts.isEmpty { splits[bundle] = cuts }
    }
    return splits
  }
}

/// The replicated namespaces that have the same active region, in the console's overview.
struct ActiveRegion: Encodable {
  private static let listed: Int = 5

  /// Nil for the namespaces in which all regions are active.
  let region: String?
  let count: Int
  /// The first few.
  let namespaces: [String]

  /// A region that is cut off reports an old record, so the latest activation counts.
  static func all(in statuses: [RegionStatus], where isShown: (String) -> Bool) -> [ActiveRegion] {
    let states: [NamespaceState] = statuses.flatMap(\.namespaces).filter { $0.exists && isShown($0.namespace) }
    var names: [String?: [String]] = [:]
    for (name, copies) in Dictionary(grouping: states, by: \.namespace) {
      let latest: NamespaceState.Activation? = NamespaceState.Activation.latest(in: copies)
      names[latest?.region, default: []].append(name)
    }
    return names.map { ActiveRegion(region: $0, count: $1.count, namespaces: Array($1.sorted().prefix(listed))) }
      .sorted { ($0.region == nil ? 1 : 0, $0.region ?? "") < ($1.region == nil ? 1 : 0, $1.region ?? "") }
  }
}

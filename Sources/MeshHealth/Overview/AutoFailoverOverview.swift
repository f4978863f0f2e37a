/// The namespaces with automatic failover, in the console's overview.
struct AutoFailoverOverview: Encodable {
  private static let listed: Int = 10

  let count: Int
  /// The most urgent ones.
  let namespaces: [AutoFailoverHealth]

  init?(_ all: [AutoFailoverHealth]) {
    guard !all.isEmpty else { return nil }
    (count, namespaces) = (all.count, Array(all.prefix(Self.listed)))
  }
}

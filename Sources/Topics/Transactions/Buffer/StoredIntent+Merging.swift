import Subscriptions

extension [StoredIntent] {
  /// A larger body is left alone, so that the cost of a merge does not grow with the transaction.
  private static let largestMerged: Int = 4096

  /// The same acknowledgements with one intent for each subscription, where that is possible, in the order of the log.
  /// A merged intent has the place of its last part.
  func merged() -> [StoredIntent] {
    var result: [StoredIntent] = filter { $0.intent.body.count > Self.largestMerged }
    let small: [StoredIntent] = filter { $0.intent.body.count <= Self.largestMerged }
    for group in Dictionary(grouping: small, by: \.intent.subscription).values {
      guard group.count > 1, var last: StoredIntent = group.last,
        group.allSatisfy({ ($0.origin, $0.epoch, $0.isAtomic) == (last.origin, last.epoch, last.isAtomic) }),
        let body: [UInt8] = IntentBody.merging(group.map(\.intent.body))
      else {
        result += group
        continue
      }
      last.intent.body = body
      last.intent.horizon = group.reduce(.earliest) { Swift.max($0, $1.intent.horizon) }
      result.append(last)
    }
    return result.sorted { $0.position < $1.position }
  }
}

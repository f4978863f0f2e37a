/// Where a bundle is cut, under Pulsar's names.
package enum SplitAlgorithm: String, CaseIterable, Sendable {
  case range = "range_equally_divide"
  case topicCount = "topic_count_equally_divide"
  case positions = "specified_positions_divide"
  case flow = "flow_or_qps_equally_divide"

  /// Empty if there is nothing to divide.
  /// - Parameters:
  ///   - topics: the load at each hash of the bundle that has a topic.
  ///   - limit: what one bundle should carry at most.
  ///   - positions: what the operator has named.
  package func cuts(of range: HashRange, topics: [UInt32: Traffic], limit: Traffic, positions: [UInt32] = [])
    -> [UInt32]
  {
    let topics = topics.sorted { $0.key < $1.key }
    func before(_ index: Int) -> UInt32 { topics[index].key - (topics[index].key - topics[index - 1].key) / 2 }
    switch self {
    case .range: return range.upper - range.lower > 1 ? [range.lower + (range.upper - range.lower) / 2] : []
    case .topicCount: return topics.count > 1 ? [before(topics.count / 2)] : []
    case .positions: return positions
    case .flow:
      var (cuts, part) = ([UInt32](), Traffic())
      for (index, topic) in topics.enumerated() {
        part += topic.value
        guard index > 0, part.exceeds(limit) else { continue }
        cuts.append(before(index))
        part = topic.value
      }
      return cuts
    }
  }
}

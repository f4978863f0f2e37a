extension RelayStats {
  /// One sum for each origin and destination, with the state and reason of its worst part.
  package static func uniting(_ parts: [RelayStats]) -> [RelayStats] {
    Dictionary(grouping: parts) { [$0.origin, $0.to] }.values.map { group -> RelayStats in
      var sum: RelayStats = group.max { $0.severity < $1.severity } ?? group[0]
      for count in [\Self.backlogBytes, \.msgOutCount, \.bytesOutCount] {
        sum[keyPath: count] = group.reduce(0) { $0 &+ $1[keyPath: count] }
      }
      return sum
    }.sorted { ($0.origin, $0.to) < ($1.origin, $1.to) }
  }

  private var severity: Int { [State.caughtUp, .standby, .sending, .blocked].firstIndex(of: state) ?? 0 }
}

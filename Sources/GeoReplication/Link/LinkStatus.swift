import EventLoops

/// What a link's control side last knew.
struct LinkStatus: Sendable {
  var isUp = false
  var wasUp = false
  var reason = ""
  var roundTrip: TimeAmount?
  /// The shortest one, also of an earlier connection.
  var pathRoundTrip = TimeAmount.zero
  var clockSkewMs: Double?
}

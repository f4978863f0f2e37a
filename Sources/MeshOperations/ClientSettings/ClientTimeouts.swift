/// How soon a client gives up on a region. Every printed setting comes from these two rows.
struct ClientTimeouts: Sendable, Equatable {
  let keepAliveSeconds: Int
  let connectSeconds: Int
  let maxBackoffSeconds: Int

  /// An operator takes minutes to decide.
  static let manual: ClientTimeouts = ClientTimeouts(keepAliveSeconds: 10, connectSeconds: 5, maxBackoffSeconds: 5)
  /// An election takes seconds, and the clients must not take longer.
  static let automatic: ClientTimeouts = ClientTimeouts(keepAliveSeconds: 3, connectSeconds: 2, maxBackoffSeconds: 2)

  /// By the keys of `ClientConfigurationData`, for `ClientBuilder.loadConf`.
  var java: [String: Int] {
    [
      "keepAliveIntervalSeconds": keepAliveSeconds, "connectionTimeoutMs": connectSeconds * 1000,
      "maxBackoffIntervalNanos": maxBackoffSeconds * 1_000_000_000,
    ]
  }

  /// By the keywords of `pulsar.Client`, which has none for the keep-alive interval or the backoff.
  var python: [String: Int] { ["connection_timeout_ms": connectSeconds * 1000] }
}

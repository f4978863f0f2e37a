/// How soon a client gives up on a region. Every printed setting comes from these two rows.
struct ClientTimeouts: Sendable, Equatable {
  let keepAliveSeconds: Int
  let connectSeconds: Int
  let maxBackoffSeconds: Int
  /// Whether HAProxy can hold a new connection.
  var mayBeHeld: Bool = false

  /// An operator takes minutes to decide.
  static let manual: ClientTimeouts = ClientTimeouts(keepAliveSeconds: 10, connectSeconds: 5, maxBackoffSeconds: 5)
  /// An election takes seconds, and the clients must not take longer.
  static let automatic: ClientTimeouts = ClientTimeouts(keepAliveSeconds: 3, connectSeconds: 2, maxBackoffSeconds: 2)

  /// HAProxy ends the connections to a lost region, so a client only has to try again soon.
  var behindSharedAddress: ClientTimeouts {
    ClientTimeouts(
      keepAliveSeconds: keepAliveSeconds, connectSeconds: connectSeconds, maxBackoffSeconds: 1, mayBeHeld: true)
  }

  /// The connection timeout of C++ and Go, which includes the TLS handshake.
  var handshakeSeconds: Int { mayBeHeld ? 10 : connectSeconds }

  /// By the keys of `ClientConfigurationData`, for `ClientBuilder.loadConf`.
  var java: [String: Int] {
    [
      "keepAliveIntervalSeconds": keepAliveSeconds, "connectionTimeoutMs": connectSeconds * 1000,
      "maxBackoffIntervalNanos": maxBackoffSeconds * 1_000_000_000,
    ]
  }

  /// By the keywords of `pulsar.Client`, which has none for the keep-alive interval or the backoff.
  var python: [String: Int] { ["connection_timeout_ms": handshakeSeconds * 1000] }
}

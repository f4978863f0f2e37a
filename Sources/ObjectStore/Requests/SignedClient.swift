import EventLoops
import HTTP

/// How a service authenticates requests.
protocol RequestSigner: Sendable {
  /// Adds the hash of the body. It is called once for all attempts.
  func addDigest(to request: inout StoreRequest) async throws
  func sign(_ request: inout StoreRequest, for endpoint: Endpoint, with key: AccessKey, nowMs: Int64)
    throws(ObjectStoreError)
}

/// Sends signed requests to a bucket or container, with retries. Thread-safe.
struct SignedClient: Sendable {
  let name: String
  private let signer: any RequestSigner
  private let credentials: CredentialCache
  private let retries: RetryPolicy
  private let locate: @Sendable (AccessKey) throws -> Endpoint
  private let makePool: @Sendable (Endpoint) -> ConnectionPool
  private let pool: NIOLockedValueBox<ConnectionPool?> = NIOLockedValueBox(nil)

  /// - Parameter locate: returns the URL of the bucket or container. Azure's depends on the account of the key.
  init(
    name: String, signer: any RequestSigner, credentials: CredentialCache, configuration: ObjectStoreConfiguration,
    proxies: ProxyVariables, group: any EventLoopGroup, locate: @escaping @Sendable (AccessKey) throws -> Endpoint
  ) {
    (self.name, self.signer, self.credentials, self.locate) = (name, signer, credentials, locate)
    retries = RetryPolicy(configuration)
    makePool = { ConnectionPool($0, configuration: configuration, proxies: proxies, group: group) }
  }

  /// - Parameters:
  ///   - action: completes "failed to … KEY" in errors.
  ///   - decode: reads a successful response. If it throws `unavailable`, the request is retried.
  @discardableResult
  func send<Value>(_ request: StoreRequest, to action: String, decode: (HTTPAnswer) throws -> Value) async throws
    -> Value
  {
    do {
      if let key = request.key { try ObjectKey.check(key) }
      var request: StoreRequest = request
      try await signer.addDigest(to: &request)
      let key: AccessKey = try await credentials.current()
      do {
        return try await retries.run { try decode(await attempt(request, with: key)) }
      } catch let error as ObjectStoreError where error.kind == .denied {
        guard let renewed = try await credentials.replacement(for: key) else { throw error }
        return try await retries.run { try decode(await attempt(request, with: renewed)) }
      }
    } catch let error as ObjectStoreError {
      throw error.during(action, of: request.key ?? request.query["prefix"] ?? "", in: name)
    }
  }

  func close() { pool.withLockedValue { $0 }?.closeIdle() }

  private func attempt(_ request: StoreRequest, with key: AccessKey) async throws -> HTTPAnswer {
    let endpoint: Endpoint = try locate(key)
    let pool: ConnectionPool = pool.withLockedValue { current in
      if let current, current.endpoint == endpoint { return current }
      let made: ConnectionPool = makePool(endpoint)
      current = made
      return made
    }
    var signed: StoreRequest = request
    try signer.sign(&signed, for: endpoint, with: key, nowMs: WallClock.nowMs())
    let answer: HTTPAnswer = try await pool.send(signed)
    // For a conditional request, a condition that does not hold is a result.
    let isConditional: Bool = request.headers["if-match"] != nil || request.headers["if-none-match"] != nil
    if isConditional, answer.head.status == 409 || answer.head.status == 412 { return answer }
    if let failure = ServiceFailure(answer, isObjectData: request.expected.isData) {
      throw failure.error(hiding: [key.secret, key.sessionToken ?? ""])
    }
    return answer
  }
}

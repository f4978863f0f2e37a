import EventLoops

/// Keeps a driver's credentials, and renews them before they expire. Concurrent requests share one load. Thread-safe.
final class CredentialCache: Sendable {
  private struct Loaded {
    let key: AccessKey
    let loadedAtMs: Int64
    var renewAtMs: Int64
  }

  private struct State {
    var loaded: Loaded?
    var loading: Task<AccessKey, any Error>?
  }

  private let load: @Sendable () async throws -> AccessKey
  private let group: any EventLoopGroup
  private let nowMs: @Sendable () -> Int64
  private let state: NIOLockedValueBox<State> = NIOLockedValueBox(State())

  init(
    group: any EventLoopGroup, nowMs: @escaping @Sendable () -> Int64 = WallClock.nowMs,
    load: @escaping @Sendable () async throws -> AccessKey
  ) {
    (self.group, self.nowMs, self.load) = (group, nowMs, load)
  }

  /// Credentials that are due for renewal but still valid are returned at once, and renewed in the background.
  func current() async throws -> AccessKey {
    let now: Int64 = nowMs()
    guard let loaded = state.withLockedValue({ $0.loaded }), now < (loaded.key.expiresAtMs ?? .max) - 30_000 else {
      return try await loading().value
    }
    if now >= loaded.renewAtMs { _ = loading() }
    return loaded.key
  }

  /// Returns other credentials than those that the store has rejected, if the source has any.
  func replacement(for rejected: AccessKey) async throws -> AccessKey? {
    if let loaded = state.withLockedValue({ $0.loaded }) {
      if loaded.key != rejected { return loaded.key }
      // A role that lacks a permission must not cause a token request for each denied request.
      if rejected.expiresAtMs != nil, nowMs() < loaded.loadedAtMs + 10_000 { return nil }
    }
    let key: AccessKey = try await loading().value
    return key == rejected ? nil : key
  }

  private func loading() -> Task<AccessKey, any Error> {
    state.withLockedValue { state in
      let task: Task<AccessKey, any Error> = state.loading ?? Task(on: group.next()) { try await self.renew() }
      state.loading = task
      return task
    }
  }

  private func renew() async throws -> AccessKey {
    do {
      let key: AccessKey = try await load()
      let now: Int64 = nowMs()
      // Credentials without an expiry are reloaded each minute, in case their file has changed.
      let wait: Int64 = key.expiresAtMs.map { max(($0 - now) / 2, $0 - now - 300_000) } ?? 60_000
      state.withLockedValue { $0 = State(loaded: Loaded(key: key, loadedAtMs: now, renewAtMs: now + wait)) }
      return key
    } catch {
      let retryAtMs: Int64 = nowMs() + 10_000
      state.withLockedValue { state in
        state.loading = nil
        state.loaded?.renewAtMs = retryAtMs
      }
      throw error
    }
  }
}

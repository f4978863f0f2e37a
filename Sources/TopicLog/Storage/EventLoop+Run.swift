import EventLoops

extension EventLoop {
  /// Runs `body` on the loop, so that it can touch what is confined to it without hopping.
  func run<Value>(_ body: () async throws -> Value) async throws -> Value {
    try await withTaskExecutorPreference(self) { try await body() }
  }
}

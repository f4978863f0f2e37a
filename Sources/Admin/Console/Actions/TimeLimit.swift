import EventLoops

enum TimeLimit {
  /// Nil if `work` takes longer than `limit`, or if the caller is cancelled. The work itself runs to its end.
  static func value<Value: Sendable>(
    within limit: Duration, on loop: any EventLoop, of work: @escaping @Sendable () async -> Value
  ) async -> Value? {
    guard !Task.isCancelled else { return nil }
    let (values, sink) = AsyncStream<Value>.makeStream()
    let alarm: Scheduled<Void> = loop.scheduleTask(in: TimeAmount(limit)) { sink.finish() }
    defer { alarm.cancel() }
    Task(on: loop) { _ = sink.yield(await work()) }
    for await value in values { return value }
    return nil
  }
}

import EventLoops

extension Array where Element: Sendable {
  /// The outcome of `work` for each element, in order. One failure does not stop the others.
  package func results<Value: Sendable>(
    atOnce limit: Int = 8, _ work: @escaping @Sendable (Element) async throws -> Value
  ) async -> [Result<Value, any Error>] {
    await concurrentMap(atOnce: limit) { element -> Result<Value, any Error> in
      do {
        let value: Value = try await work(element)
        return .success(value)
      } catch { return .failure(error) }
    }
  }
}

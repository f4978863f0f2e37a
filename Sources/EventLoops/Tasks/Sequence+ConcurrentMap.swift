extension Sequence where Element: Sendable {
  /// Transforms at most `limit` elements at a time. The results are in the order of the elements.
  package func concurrentMap<Value: Sendable>(
    atOnce limit: Int = .max, _ transform: @escaping @Sendable (Element) async -> Value
  ) async -> [Value] {
    await mapUntilFailure(atOnce: limit, transform).values
  }

  /// Like the form that cannot fail. The first failure, or the caller's cancellation, cancels the rest and is thrown.
  package func concurrentMap<Value: Sendable>(
    atOnce limit: Int = .max, _ transform: @escaping @Sendable (Element) async throws -> Value
  ) async throws -> [Value] {
    let outcome: MapOutcome<Value> = await mapUntilFailure(atOnce: limit) { element in
      try Task.checkCancellation()
      return try await transform(element)
    }
    if let failure = outcome.failure { throw failure }
    return outcome.values
  }

  private func mapUntilFailure<Value: Sendable>(
    atOnce limit: Int, _ transform: @escaping @Sendable (Element) async throws -> Value
  ) async -> MapOutcome<Value> {
    let elements: [Element] = Array(self)
    // The tasks return nothing, because the optimizer can corrupt a tuple of an index and an awaited value.
    let slots: NIOLockedValueBox<[Value?]> = NIOLockedValueBox(Array(repeating: .none, count: elements.count))
    do {
      try await withThrowingTaskGroup(of: Void.self) { group in
        for index in elements.indices {
          if index >= limit { try await group.next() }
          group.addTask {
            let value: Value = try await transform(elements[index])
            slots.withLockedValue { $0[index] = .some(value) }
          }
        }
        for try await _ in group {}
      }
    } catch {
      return MapOutcome(values: [], failure: error)
    }
    let values: [Value] = slots.withLockedValue { $0.compactMap { $0 } }
    precondition(values.count == elements.count, "each element has a result")
    return MapOutcome(values: values, failure: nil)
  }
}

private struct MapOutcome<Value> {
  let values: [Value]
  let failure: (any Error)?
}

import Bytes

/// Keeps equal values once where they come in a row, as the settings of thousands of topics do.
package struct LastBox<Value: Equatable & Sendable>: Sendable {
  private let last = NIOLockedValueBox<Boxed<Value>?>(nil)

  package init() {}

  /// The box of the last call, if that holds the same. Any thread.
  package func box(_ value: Value) -> Boxed<Value> {
    if let last = last.withLockedValue({ $0 }), last.value == value { return last }
    let new = Boxed(value)
    last.withLockedValue { $0 = new }
    return new
  }
}

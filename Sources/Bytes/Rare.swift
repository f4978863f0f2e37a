/// An optional property that is mostly nil: until it has a value, it takes one word.
@propertyWrapper
public struct Rare<Value: Sendable>: Sendable {
  @usableFromInline var box: Boxed<Value>?

  /// Without a value.
  @inlinable
  public init() {}

  /// The value. One that replaces another takes its memory.
  @inlinable
  public var wrappedValue: Value? {
    get { box?.value }
    set {
      guard let newValue else { return box = nil }
      if box == nil { box = Boxed(newValue) } else { box?.value = newValue }
    }
  }
}

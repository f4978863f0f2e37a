/// A value behind a reference, copied when a second owner changes it.
///
/// A large value stays cheap to pass on this way, and many owners keep it once. A type may also contain itself.
@propertyWrapper
public struct Boxed<Value: Sendable>: Sendable {
  @usableFromInline
  final class Storage: @unchecked Sendable {
    @usableFromInline var value: Value

    @inlinable
    init(_ value: Value) { self.value = value }
  }

  @usableFromInline var storage: Storage

  /// Takes the value in.
  @inlinable
  public init(_ value: Value) { storage = Storage(value) }

  /// The value.
  @inlinable
  public var value: Value {
    // An accessor that yields and is not inlined allocates its frame on every use.
    @inline(__always) _read { yield storage.value }
    @inline(__always) _modify {
      if !isKnownUniquelyReferenced(&storage) { separate() }
      yield &storage.value
    }
  }

  /// The value, for a property that is declared `@Boxed`.
  @inlinable
  public var wrappedValue: Value {
    @inline(__always) _read { yield value }
    @inline(__always) _modify { yield &value }
  }

  @inlinable @inline(never)
  mutating func separate() { storage = Storage(storage.value) }
}

extension Boxed: Equatable where Value: Equatable {
  /// Whether the values are equal, wherever they are.
  @inlinable
  public static func == (left: Self, right: Self) -> Bool {
    left.storage === right.storage || left.value == right.value
  }
}

extension Boxed: Hashable where Value: Hashable {
  /// Hashes the value.
  @inlinable
  public func hash(into hasher: inout Hasher) { value.hash(into: &hasher) }
}

/// A value behind a reference, copied when a second owner changes it.
///
/// A large value stays cheap to pass on this way, and many owners keep it once. A type may also contain itself.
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
    _read { yield storage.value }
    _modify {
      if !isKnownUniquelyReferenced(&storage) { storage = Storage(storage.value) }
      yield &storage.value
    }
  }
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

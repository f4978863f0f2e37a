/// Values by name, in no order. It is used like a dictionary whose keys are strings, and keeps names apart that `String` takes
/// for equal (see ``Name``).
public struct NameMap<Value>: ExpressibleByDictionaryLiteral, Sequence {
  @usableFromInline var storage: [Name: Value]

  /// The values of a literal; of a name that comes twice, the last one.
  @inlinable
  public init(dictionaryLiteral elements: (String, Value)...) {
    storage = [:]
    for (name, value) in elements { storage[Name(name)] = value }
  }

  /// Names with their values; of a name that comes twice, the last one.
  @inlinable
  public init(_ elements: some Sequence<(String, Value)>) {
    storage = [:]
    for (name, value) in elements { storage[Name(name)] = value }
  }

  @usableFromInline
  init(storage: [Name: Value]) { self.storage = storage }

  /// The value of `name`; nil removes it.
  @inlinable
  public subscript(name: String) -> Value? {
    get { storage[Name(name)] }
    _modify { yield &storage[Name(name)] }
  }

  /// The value of `name`, which a change puts there if there is none.
  @inlinable
  public subscript(name: String, default value: @autoclosure () -> Value) -> Value {
    get { storage[Name(name), default: value()] }
    _modify { yield &storage[Name(name), default: value()] }
  }

  /// How many there are.
  @inlinable
  public var count: Int { storage.count }

  /// Whether there are none.
  @inlinable
  public var isEmpty: Bool { storage.isEmpty }

  /// The names.
  @inlinable
  public var keys: [String] { storage.keys.map(\.text) }

  /// The values.
  @inlinable
  public var values: Dictionary<Name, Value>.Values {
    get { storage.values }
    _modify { yield &storage.values }
  }

  /// Where the value of `name` is in ``values``; nil if there is none.
  @inlinable
  public func index(forKey name: String) -> Dictionary<Name, Value>.Index? { storage.index(forKey: Name(name)) }

  /// Sets the value of `name`, and returns the one before.
  @inlinable
  @discardableResult
  public mutating func updateValue(_ value: Value, forKey name: String) -> Value? {
    storage.updateValue(value, forKey: Name(name))
  }

  /// Removes the value of `name`, and returns it. With the last one the memory goes, too.
  @inlinable
  @discardableResult
  public mutating func removeValue(forKey name: String) -> Value? {
    defer { if storage.isEmpty { storage = [:] } }
    return storage.removeValue(forKey: Name(name))
  }

  /// The same names with other values.
  @inlinable
  public func mapValues<Other>(_ transform: (Value) throws -> Other) rethrows -> NameMap<Other> {
    NameMap<Other>(storage: try storage.mapValues(transform))
  }

  /// Adds what `other` has; of a name that both have, what `combine` makes of the two.
  @inlinable
  public mutating func merge(
    _ other: NameMap, uniquingKeysWith combine: (Value, Value) throws -> Value
  ) rethrows {
    try storage.merge(other.storage, uniquingKeysWith: combine)
  }

  /// Both together; of a name that both have, what `combine` makes of the two.
  @inlinable
  public func merging(
    _ other: NameMap, uniquingKeysWith combine: (Value, Value) throws -> Value
  ) rethrows -> NameMap { NameMap(storage: try storage.merging(other.storage, uniquingKeysWith: combine)) }

  /// Names with their values.
  @inlinable
  public func makeIterator() -> AnyIterator<(key: String, value: Value)> {
    var rest = storage.makeIterator()
    return AnyIterator { rest.next().map { ($0.key.text, $0.value) } }
  }
}

extension NameMap: Sendable where Value: Sendable {}
extension NameMap: Equatable where Value: Equatable {}
extension NameMap: Hashable where Value: Hashable {}

/// Any name as a field of an object.
private struct NameKey: CodingKey {
  var stringValue: String
  var intValue: Int? { nil }

  init(stringValue: String) { self.stringValue = stringValue }
  init?(intValue: Int) { nil }
}

extension NameMap: Encodable where Value: Encodable {
  /// An object with a field for each name. The encoder must tell names apart by their bytes.
  public func encode(to encoder: any Encoder) throws {
    var container = encoder.container(keyedBy: NameKey.self)
    for (name, value) in self { try container.encode(value, forKey: NameKey(stringValue: name)) }
  }
}

extension NameMap: Decodable where Value: Decodable {
  /// All fields of an object.
  public init(from decoder: any Decoder) throws {
    self = [:]
    let container = try decoder.container(keyedBy: NameKey.self)
    for key in container.allKeys { self[key.stringValue] = try container.decode(Value.self, forKey: key) }
  }
}

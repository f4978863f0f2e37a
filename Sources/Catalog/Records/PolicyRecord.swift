import Bytes

/// The policies that are set on something, by their keys.
struct PolicyRecord: Hashable, Sendable {
  /// A policy's key in JSON.
  struct Key: CodingKey {
    let stringValue: String
    var intValue: Int? { nil }

    init(stringValue: String) { self.stringValue = stringValue }
    init?(intValue: Int) { nil }
  }

  private struct Values: Equatable, Sendable {
    var all: [String: any PolicyValue] = [:]

    static func == (a: Values, b: Values) -> Bool {
      func matches<Value: PolicyValue>(_ value: Value, _ key: String) -> Bool {
        b.all[key].flatMap { $0 as? Value } == value
      }
      guard a.all.count == b.all.count else { return false }
      for (key, value) in a.all {
        guard matches(value, key) else { return false }
      }
      return true
    }
  }

  private static let empty: Boxed<Values> = Boxed(Values())

  /// Each load of a topic compares copies of the same records, and a shared box is equal without a look at its values.
  private var box: Boxed<Values> = Self.empty

  private var values: [String: any PolicyValue] {
    get { box.value.all }
    _modify { yield &box.value.all }
  }

  var isEmpty: Bool { values.isEmpty }

  subscript<Value: PolicyValue>(place: PolicyFacts.Place?) -> Value? {
    get {
      guard let place, let value = values[place.key] else { return nil }
      return value as? Value
    }
    set {
      guard let place else { preconditionFailure("the table does not give this policy to this level") }
      if let newValue { values[place.key] = newValue } else { values.removeValue(forKey: place.key) }
    }
  }

  /// These values, and those of `fallback` where none is set.
  func merged(over fallback: PolicyRecord) -> PolicyRecord {
    var merged = self
    merged.values.merge(fallback.values) { own, _ in own }
    return merged
  }

  func encode(into container: inout KeyedEncodingContainer<Key>) throws {
    for (key, value) in values { try container.encode(value, forKey: Key(stringValue: key)) }
  }

  static func == (a: PolicyRecord, b: PolicyRecord) -> Bool { a.box == b.box }

  func hash(into hasher: inout Hasher) { hasher.combine(Set(values.keys)) }
}

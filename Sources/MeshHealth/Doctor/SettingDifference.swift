/// A setting that must be the same on all brokers of a region, and is not.
package struct SettingDifference: Equatable, Sendable, CustomStringConvertible {
  package let key: String
  /// The brokers that have each value.
  package let brokers: [String: [String]]

  /// A broker that does not publish a key, such as one of an earlier release, is not compared on that key.
  /// - Parameter settings: by broker, then by key.
  package static func find(in settings: [String: [String: String]]) -> [SettingDifference] {
    Set(settings.values.flatMap(\.keys)).sorted().compactMap { key in
      let values = settings.compactMapValues { $0[key] }
      let brokers = Dictionary(grouping: values.keys.sorted()) { values[$0] ?? "" }
      return brokers.count > 1 ? SettingDifference(key: key, brokers: brokers) : nil
    }
  }

  package var description: String {
    let values = brokers.sorted { $0.key < $1.key }.map { value, names in
      "\(value.isEmpty ? "unset" : value) on \(names.joined(separator: ", "))"
    }
    return "\(key) differs: \(values.joined(separator: "; "))"
  }
}

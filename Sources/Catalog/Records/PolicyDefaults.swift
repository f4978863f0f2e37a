/// What holds where neither a topic nor its namespace sets a policy: the table's default, unless the broker's configuration has one.
@dynamicMemberLookup
public struct PolicyDefaults: Hashable, Sendable {
  private var record = PolicyRecord()

  /// The defaults of the table.
  public init() {}

  /// The default of a policy that declares one.
  public subscript<Value, Stored>(dynamicMember entry: PolicyTable.Entry<Value, Stored>) -> Value {
    get {
      let field = PolicyTable.shared[keyPath: entry]
      if let configured: Value = record[field.facts.namespace] { return configured }
      guard let standard = field.standard else {
        preconditionFailure("the table has no default for \(field.facts.summary)")
      }
      return standard
    }
    set { record[PolicyTable.shared[keyPath: entry].facts.namespace] = newValue }
  }
}

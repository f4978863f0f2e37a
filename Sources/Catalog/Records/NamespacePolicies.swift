/// What is set on a namespace: the policies of ``PolicyTable`` under their names there. Its JSON is Pulsar's `Policies`.
@dynamicMemberLookup
public struct NamespacePolicies: Codable, Hashable, Sendable {
  private var record = PolicyRecord()

  /// Policies in which nothing is set.
  public init() {}

  /// Policies that name only the replication clusters.
  public init(replicationClusters: [String]) { self.replicationClusters = replicationClusters }

  /// A policy as it is stored.
  public subscript<Value, Stored>(dynamicMember entry: PolicyTable.Entry<Value, Stored>) -> Stored {
    get { self[stored: PolicyTable.shared[keyPath: entry]] }
    set { self[stored: PolicyTable.shared[keyPath: entry]] = newValue }
  }

  /// A policy as one cluster sees it; nil: it is not set.
  public subscript<Field: PolicyDeclaration>(field: Field, in cluster: String) -> Field.Value? {
    get { field.form.read(self[stored: field], cluster) }
    set { field.form.write(&self[stored: field], newValue, cluster) }
  }

  private subscript<Field: PolicyDeclaration>(stored field: Field) -> Field.Stored {
    get { record[field.facts.namespace] ?? field.form.empty }
    set { record[field.facts.namespace] = newValue == field.form.empty ? Field.Stored?.none : newValue }
  }

  /// Whether a release that would ignore one of these policies must not serve the namespace.
  var excludesEarlierReleases: Bool {
    self.protection != nil || self.restore != nil || self.backup != nil
      || (self.home?.series ?? self.home?.nextSeries) != nil
  }

  /// Refuses new values that make no sense. What an earlier version let in does not block other changes.
  package func check(insteadOf before: NamespacePolicies = NamespacePolicies()) throws(PolicyError) {
    func check(_ field: some PolicyDeclaration) throws(PolicyError) {
      guard let check = field.check else { return }
      let known = field.form.values(before[stored: field])
      for value in field.form.values(self[stored: field]) where !known.contains(value) { try check(value) }
    }
    for field in PolicyTable.all { try check(field) }
  }

  /// Reads the keys that the table knows.
  public init(from decoder: any Decoder) throws {
    let container = try decoder.container(keyedBy: PolicyRecord.Key.self)
    // Most keys are absent, which the container is slow to find out.
    let present: Set<String> = Set(container.allKeys.map(\.stringValue))
    func read<Field: PolicyDeclaration>(_ field: Field, into policies: inout Self) throws {
      guard let key = field.facts.namespace?.key, present.contains(key),
        let stored = try container.decodeIfPresent(Field.Stored.self, forKey: .init(stringValue: key))
      else { return }
      policies[stored: field] = stored
    }
    for field in PolicyTable.all { try read(field, into: &self) }
  }

  /// Writes what is set, and what Pulsar always shows.
  public func encode(to encoder: any Encoder) throws {
    var container = encoder.container(keyedBy: PolicyRecord.Key.self)
    func write(_ field: some PolicyDeclaration) throws {
      let stored = self[stored: field]
      guard let key = field.facts.namespace?.key, field.form.showsEmpty || stored != field.form.empty else { return }
      try container.encode(stored, forKey: .init(stringValue: key))
    }
    for field in PolicyTable.all { try write(field) }
  }
}

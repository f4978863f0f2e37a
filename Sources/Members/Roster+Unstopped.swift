extension Roster {
  /// The members that have not stopped gracefully. Even one that is missing may be running, without access to etcd.
  package var unstopped: [Member] {
    records.values.filter { !$0.hasStopped }.sorted { $0.key < $1.key }.map { Member($0.kind, $0.name) }
  }
}

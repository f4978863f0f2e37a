/// What an operator's change is aimed at, beyond the difference that it makes.
package struct PolicyEdit: Sendable {
  /// The key that is set or removed on purpose. It counts as changed even if it has that value here already, because
  /// another region may have changed it during an outage.
  package var key: PolicySyncKey?
  /// Whether the key is overridden in the same write, so that the change stays in this region.
  package var isLocal: Bool
  /// How large the change may make the record; nil to judge by what it changes.
  package var room: RecordRoom?
  package var mayStopBackup: Bool = false

  package init(_ key: PolicySyncKey? = nil, isLocal: Bool = false) { (self.key, self.isLocal) = (key, isLocal) }
}

import Catalog
import EventLoops
import MetadataStore

/// Keeps one process in its region's ``Roster``.
package actor Enrollment {
  private let store: any MetadataStore
  private var record: Roster.Record
  private var lease: MetadataLease?
  private var published: Roster.Presence?
  /// One failure may only be a restart.
  private var lastUnreachable: Set<String> = []

  package init(_ kind: Member.Kind, _ name: String, version: String, in store: any MetadataStore) {
    self.store = store
    record = Roster.Record(kind: kind, name: name, version: version, startedMs: WallClock.nowMs())
  }

  private var key: String { RosterStore.records + record.key }

  /// Writes only what has changed, or was lost in a restore or a removal.
  /// - Parameter unreachable: the keys of the members that this process needs and cannot reach.
  package func renew(unreachable: [String]) async throws {
    let stored: Roster.Record? = try await store.get(key).map(RosterStore.decode)
    guard !record.hasStopped else { return }
    let next: Roster.Record = record.following(stored)
    if lease?.isExpired != false {
      published = nil
      lease = try await store.grantLease(ttl: .seconds(10))
    }
    let presence = Roster.Presence(
      version: record.version, unreachable: lastUnreachable.intersection(unreachable).sorted())
    lastUnreachable = Set(unreachable)
    if presence != published || next != stored {
      try await store.put(RosterStore.presences + record.key, PolicyJSON.encode(presence), expected: .any, lease: lease)
      published = presence
    }
    if next != stored { try await store.put(key, PolicyJSON.encode(next)) }
  }

  /// Records a graceful stop. The process is still expected to return.
  package func stop() async throws {
    guard let lease = lease.take(), !lease.isExpired else { return }
    record.hasStopped = true
    try await store.put(key, PolicyJSON.encode(record))
    await lease.release()
  }
}

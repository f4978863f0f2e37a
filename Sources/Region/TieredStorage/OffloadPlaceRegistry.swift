import Catalog
import HTTP
import MetadataStore

/// The places that each namespace has offloaded to, or may. They outlive policies, so that offloaded ledgers can still be
/// read and deleted after their policy was changed or removed.
struct OffloadPlaceRegistry: Sendable {
  struct Record: Codable, Hashable, Sendable {
    let namespace: String
    /// An `OffloadPlace.identifier`.
    let place: String
    /// The key that the store last accepted, or else the first one; nil for the broker's credentials.
    var key: OffloadPolicy.Key?
    /// Whether a superuser has chosen the place.
    var isApproved: Bool = false
  }

  private static let prefix: String = "/offload-places/"
  private let metadata: any MetadataStore

  init(metadata: any MetadataStore) { self.metadata = metadata }

  func record(of place: OffloadPlace, in namespace: NamespaceName) async throws -> Record? {
    try await metadata.get(key("\(namespace)", place.identifier)).map { try Self.decode($0) }
  }

  func all() async throws -> [Record] { try await metadata.list(prefix: Self.prefix).map { try Self.decode($0) } }

  /// Records a target that is allowed. One that needs a superuser counts as approved from now on.
  /// - Parameter isAccepted: whether the store has accepted the key. Only such a key replaces the recorded one.
  func add(_ target: OffloadPolicy.Target, in namespace: NamespaceName, isAccepted: Bool = false) async throws {
    func changed(_ present: Record?) -> Record {
      Record(
        namespace: "\(namespace)", place: target.place.identifier,
        key: isAccepted || present == nil ? target.key : present?.key,
        isApproved: target.needsSuperuser || present?.isApproved == true)
    }
    let present: Record? = try await record(of: target.place, in: namespace)
    guard changed(present) != present else { return }
    try await metadata.update(key("\(namespace)", target.place.identifier)) {
      try PolicyJSON.encode(changed($0.map(Self.decode)))
    }
  }

  func remove(_ record: Record) async throws { try await metadata.delete(key(record.namespace, record.place)) }

  private func key(_ namespace: String, _ place: String) -> String {
    "\(Self.prefix)\(namespace)/\(PercentCoding.encode(place))"
  }

  private static func decode(_ stored: MetadataRecord) throws -> Record {
    try PolicyJSON.decode(Record.self, from: stored.value, what: "offload place")
  }
}

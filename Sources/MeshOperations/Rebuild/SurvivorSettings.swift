import Bytes
import Catalog
import JSONCoding

/// Corrects what a refill has copied from one source, where the mesh file gives that source values of its own.
///
/// The file may be stale, so a survivor that shares a setting with the rebuilt region decides before the file does.
struct SurvivorSettings: Sendable {
  struct Survivor: Sendable {
    /// Nil if the file does not give it the namespace.
    let declared: MeshSpec.Copy?
    let values: NameMap<JSONValue>

    func shares(_ key: String) -> Bool { declared.map { !$0.overrides.has(key) && !$0.ignored.has(key) } ?? true }
  }

  /// The rebuilt region's part of the file.
  let own: MeshSpec.Copy
  let survivors: [Survivor]

  /// For a setting that is neither synced now nor overridden in the rebuilt region. Nil if the copied value stays.
  func correction(of setting: NamespaceSetting, from present: JSONValue) -> JSONValue? {
    let key: String = setting.key
    var shared: [JSONValue] = survivors.filter { $0.shares(key) }.map { $0.values[key] ?? JSONValue.null }
    // A list without the region says nothing about where its own messages go.
    if setting.isTopicReplication { shared.removeAll { $0 != .null && !$0.names.has(own.region) } }
    guard shared.count < survivors.count else { return nil }
    if let first = shared.first { return shared.contains(present) ? nil : first }
    let stated: JSONValue = own.settings[key] ?? .null
    guard setting.isGrant || setting.section == .subscriptionGrants else { return stated }
    var kept: [String] = stated.names
    for survivor in survivors {
      let (given, left): ([String], [String]) = (
        survivor.declared?.settings[key]?.names ?? [], survivor.values[key]?.names ?? []
      )
      let isRevoked: Bool = !given.isEmpty && left.isEmpty
      kept.removeAll { isRevoked || given.has($0) && !left.has($0) }
    }
    // A subscription without roles is open to every consumer.
    return kept.isEmpty && !setting.isGrant ? stated : JSONValue(names: kept)
  }

  /// The admins of a tenant, by the same rule.
  /// - Parameter others: the roles that the file gives each survivor, and those that it has.
  static func adminRoles(stated: [String], others: [(stated: [String], present: [String])]) -> [String] {
    if let peer = others.first(where: { $0.stated.distinctNames == stated.distinctNames }) { return peer.present }
    return stated.filter { role in !others.contains { $0.stated.has(role) && !$0.present.has(role) } }
  }
}

import Catalog
import EventLoops
import Failover

extension RegionClient {
  /// - Parameter address: the one whose name the region should look for in its certificates.
  func addressInventory(probing address: SharedAddress? = nil) async throws -> AddressInventory {
    let query: [String: String] = address.map { ["probe": $0.description] } ?? [:]
    if let found: AddressInventory = try await find(AdminPath.meridian(["addresses"]), query: query) { return found }
    var inventory: AddressInventory = AddressInventory(region: name)
    inventory.obstacle = "region \(name) runs an earlier release: upgrade all regions first"
    return inventory
  }

  /// Gives a region that joins a namespace the address of the others. A refusal must not stop its replication.
  func adopt(
    _ address: SharedAddress, of namespace: NamespaceName, changes: inout [RegionChange], notes: inout [String]
  )
    async throws
  {
    guard let refusal = try await addressInventory().refusal(of: address, for: namespace) else {
      return changes.append(try change(storing: address, of: namespace))
    }
    notes.append("\(name) will not get the shared address \(address), because \(refusal)")
  }

  fileprivate func change(storing address: SharedAddress?, of namespace: NamespaceName) throws -> RegionChange {
    let path: String = AdminPath.failover(namespace, "address")
    guard let address else { return try RegionChange(name, "no shared address for \(namespace)", "DELETE", path) }
    return try RegionChange(name, "shared address \(address) for \(namespace)", "PUT", path, address)
  }
}

extension [RegionClient] {
  /// Returns when every region reports the new value. It can be repeated.
  func store(_ choice: SharedAddressChoice, of namespace: NamespaceName) async throws {
    do {
      for region in self { try await region.send(region.change(storing: choice.address, of: namespace)) }
      // Another broker of the region may answer, a moment before it learns of the change.
      let deadline: NIODeadline = .now() + .seconds(10)
      for region in self {
        while try await region.state(of: namespace).sharedAddress != choice.address {
          guard .now() < deadline else { throw MeshError("\(region.name) reports another value") }
          try await pause(for: .milliseconds(100))
        }
      }
    } catch {
      throw MeshError(
        "failed to \(choice.action(in: map(\.name))): \(error). The regions may now disagree: repeat the command.")
    }
  }
}

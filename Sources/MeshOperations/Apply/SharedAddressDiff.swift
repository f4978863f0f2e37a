import Catalog
import Failover

/// Plans a namespace's shared address. A file without the key keeps the stored one, even when it prunes.
struct SharedAddressDiff {
  private let view: NamespaceView
  private var name: NamespaceName { view.name }

  init(_ namespace: MeshSpec.Namespace, mesh: MeshDiff) { view = NamespaceView(wanted: namespace, mesh: mesh) }

  func addSteps(to plan: inout ApplyPlan) {
    guard view.isComplete else { return }
    let regions: [RegionSnapshot] = view.copies.map(\.region)
    guard let choice = view.wanted.address else { return extendToNewRegions(regions, &plan) }
    let changing: [String] = regions.filter { $0.namespaces[name]?.sharedAddress != choice.address }.map(\.name)
    guard !changing.isEmpty else { return }
    if let address = choice.address, let refusal = refusal(of: address, in: regions) {
      return plan.report(.critical, "\(name) cannot use the shared address \(address): \(refusal)")
    }
    add(choice, in: changing, &plan)
  }

  private func extendToNewRegions(_ regions: [RegionSnapshot], _ plan: inout ApplyPlan) {
    let stored: Set<SharedAddress?> = Set(regions.compactMap { $0.namespaces[name] }.map(\.sharedAddress))
    let new: [RegionSnapshot] = regions.filter { $0.namespaces[name] == nil }
    guard stored.count == 1, case let address?? = stored.first, !new.isEmpty else { return }
    guard let refusal = refusal(of: address, in: new) else { return add(.use(address), in: new.map(\.name), &plan) }
    plan.report(.warning, "the new regions of \(name) will not get its shared address \(address), because \(refusal)")
  }

  private func refusal(of address: SharedAddress, in regions: [RegionSnapshot]) -> String? {
    let rival: MeshSpec.Namespace? = view.mesh.spec.namespaces.first {
      $0.name != name && $0.address?.address?.host == address.host
    }
    if let rival { return "the file gives its host to \(rival.name) too, and each namespace needs its own DNS name" }
    return regions.compactMap { $0.addresses?.refusal(of: address, for: name) }.first
  }

  private func add(_ choice: SharedAddressChoice, in regions: [String], _ plan: inout ApplyPlan) {
    plan.add(
      .sharedAddresses, ["\(name): \(choice.action(in: regions))"], .sharedAddress(name, regions: regions, choice))
  }
}

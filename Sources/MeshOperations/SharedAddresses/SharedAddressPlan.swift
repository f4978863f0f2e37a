import Catalog
import Failover
import MeshHealth

/// What a failover command does about a namespace's shared address. It is stored before any client moves.
struct SharedAddressPlan: Sendable {
  /// The address after the run.
  let address: SharedAddress?
  private(set) var refusal: String?
  private(set) var findings: [Finding]
  private let namespace: NamespaceName
  private let choice: SharedAddressChoice?
  /// Those that have another value.
  private var changing: [RegionClient] = []

  /// Without a choice, it asks no region and refuses nothing.
  /// - Parameter redirects: where the failover sends the other clients.
  init(
    _ choice: SharedAddressChoice?, of namespace: NamespaceName, _ survey: FailoverSurvey, in mesh: FailoverMesh,
    isForced: Bool = false, redirects: BrokerAddress? = nil
  ) async throws {
    (self.namespace, self.choice) = (namespace, choice)
    findings = mesh.lag.addressFindings(of: namespace, keepsAddress: choice == nil)
    address = choice == nil ? survey.storedSharedAddress : choice?.address
    guard let choice else { return }
    let regions: [RegionClient] = try survey.states.keys.sorted().map { try mesh.region($0).client }
    changing = regions.filter { survey.states[$0.name]?.sharedAddress != choice.address }
    // A script may always give the address, and a lost region must not stop it.
    guard !isForced || !changing.isEmpty else { return }
    if let absent = survey.unreachable.keys.min() {
      refusal =
        "region \(absent) is unreachable, and the shared address can change only in all regions: omit --address."
      return
    }
    guard let wanted = choice.address else { return }
    var reasons: [String] = []
    for result in await regions.results({ try await $0.addressInventory(probing: wanted) }) {
      let inventory: AddressInventory = try result.get()
      if let reason = inventory.refusal(of: wanted, for: namespace) { reasons.append(reason) }
      guard let hosts = inventory.publicHosts, inventory.obstacle == nil else { continue }
      findings += AddressProblem.certificates(at: hosts, in: inventory.region, for: wanted, of: "\(namespace)")
        .map(\.finding)
    }
    if redirects?.hosts.contains(wanted.host) == true {
      reasons.append(
        "\(wanted.host) is where this failover sends clients in its target: set --service-url to another host")
    }
    refusal = reasons.first.map { "cannot use the shared address \(wanted): \($0)." }
  }

  /// Nil if nothing changes.
  var action: String? { changing.isEmpty ? nil : choice?.action(in: changing.map(\.name)) }

  /// As a list of steps shows it.
  var steps: [String] { action.map { [$0.prefix(1).uppercased() + $0.dropFirst()] } ?? [] }

  func run() async throws {
    guard let choice else { return }
    try await changing.store(choice, of: namespace)
  }
}

extension FailoverSurvey {
  /// That of the active region, or else of any region that has one.
  package var storedSharedAddress: SharedAddress? {
    ([home.region].compactMap { $0 } + states.keys.sorted()).compactMap { states[$0]?.sharedAddress }.first
  }
}

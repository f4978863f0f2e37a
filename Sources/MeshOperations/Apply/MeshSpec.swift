import Bytes
import Catalog
import JSONCoding

/// What a file wants of each region, under cluster names. The active region of a namespace is no part of it.
package struct MeshSpec: Sendable {
  package struct Member: Sendable {
    package let name: String
    package let isWitness: Bool
    /// As `meridian join --link-url`.
    package let linkURL: String?
    /// As `meridian join --listener`.
    package let listener: String?

    package init(_ name: String, isWitness: Bool = false, linkURL: String? = nil, listener: String? = nil) {
      (self.name, self.isWitness, self.linkURL, self.listener) = (name, isWitness, linkURL, listener)
    }
  }

  package struct Link: Sendable {
    package let one: String
    package let other: String
    /// Bytes per second, by sending region.
    package let bandwidth: [String: Int64]

    package init(_ one: String, _ other: String, bandwidth: [String: Int64] = [:]) {
      (self.one, self.other, self.bandwidth) = (one, other, bandwidth)
    }
  }

  /// One region's part of a namespace.
  package struct Copy: Sendable {
    package let region: String
    /// The other regions that it sends to.
    package var destinations: [String] = []
    /// The other regions that it reaches, directly or through relays.
    package var reached: [String] = []
    /// By the keys of ``NamespaceSetting``. `null` asks for no value.
    package var settings: NameMap<JSONValue> = [:]
    /// The keys whose values are this region's own.
    package var overrides: [String] = []
    /// Keys that are neither set nor removed here.
    package var ignored: [String] = []
    /// Those that the file has, even if they are empty.
    package var sections: Set<SettingSection> = []

    package init(in region: String) { self.region = region }

    /// Whether `--prune` may remove the setting if the file lacks it.
    func manages(_ setting: NamespaceSetting) -> Bool {
      setting.managingKey.map { sections.map(\.rawValue).contains($0) } ?? true
    }
  }

  /// In its optional properties, nil means that the file does not say.
  package struct Namespace: Sendable {
    package let name: NamespaceName
    package var copies: [Copy] = []
    package var syncsPolicies: Bool?
    package var sharesCredentials: Bool?
    package var relays: Bool?
    /// Set if ``relays`` is true.
    package var relay: RelayTopology?
    package var elections: ElectionSetup?
    package var messageIDs: MessageIDSetup?
    package var address: SharedAddressChoice?

    package init(_ name: NamespaceName) { self.name = name }

    var regions: [String] { copies.map(\.region) }

    func copy(in region: String) -> Copy? { copies.first { $0.region == region } }
  }

  package var members: [Member] = []
  package var links: [Link] = []
  /// By tenant, then by region.
  package var tenants: [String: [String: TenantInfo]] = [:]
  /// The enforced residency rules that the file states, by tenant and then by region.
  package var enforcedDeny: [String: [String: [String]]] = [:]
  /// By the names in the file. Lists of regions in policies are as they were written, until ``RegionNames`` resolves them.
  package var clusterNames: [String: String] = [:]
  package var namespaces: [Namespace] = []

  package init() {}

  func link(_ one: String, _ other: String) -> Link? { links.first { Set([$0.one, $0.other]) == [one, other] } }
}

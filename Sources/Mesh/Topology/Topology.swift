import Bytes
import Catalog
import EventLoops
import JSONCoding
import MeshOperations

/// A mesh as its topology file declares it.
public struct Topology: Sendable, Equatable {
  /// One region: a child process in the standalone role, or several with an etcd.
  public struct Region: Sendable, Equatable {
    /// The cluster's name, as Pulsar's admin tools see it.
    public var name: String
    /// Port of the Pulsar binary protocol.
    public var pulsarPort: Int
    /// Port of the Pulsar binary protocol over TLS.
    public var pulsarTLSPort: Int
    /// Port of the admin REST API.
    public var adminPort: Int
    /// Brokers as processes; 0: the region is one standalone process.
    public var brokers = 0
    /// Bookies as processes, if it has such brokers.
    public var bookies = 3
    /// Whether it is the witness, which is one process and has no namespaces.
    public internal(set) var isWitness: Bool = false
    /// Its broker settings, including those that the file gives all regions. Only a local mesh uses them.
    package internal(set) var settings: [String: String] = [:]
    /// The context that leads to it, if that is not its name. A local mesh ignores this and the next two.
    package var context: String?
    /// As `meridian join --link-url`.
    var linkURL: String?
    /// As `meridian join --listener`.
    var listener: String?

    /// A region with its ports.
    public init(name: String, pulsarPort: Int, pulsarTLSPort: Int, adminPort: Int) {
      self.name = name
      self.pulsarPort = pulsarPort
      self.pulsarTLSPort = pulsarTLSPort
      self.adminPort = adminPort
    }
  }

  /// The WAN between two regions; both directions have the same shape until told otherwise.
  public struct Link: Sendable, Equatable {
    /// The regions at the two ends.
    public var ends: [String]
    /// Round-trip time added by the path.
    public var roundTrip: TimeAmount
    /// Maximum random delay added in each direction.
    public var jitter: TimeAmount
    /// Bytes a second in each direction; `nil` is no limit.
    public var bandwidth: Int64?
    /// What each end lets itself send, in bytes a second. Unlike ``bandwidth``, it is not emulated.
    var replicationBandwidth: [String: Int64] = [:]

    /// A link between two regions.
    public init(ends: [String], roundTrip: TimeAmount = .zero, jitter: TimeAmount = .zero, bandwidth: Int64? = nil) {
      self.ends = ends
      self.roundTrip = roundTrip
      self.jitter = jitter
      self.bandwidth = bandwidth
    }

    /// The shape of either direction.
    public var shape: WANShape {
      WANShape(delay: .nanoseconds(roundTrip.nanoseconds / 2), jitter: jitter, bandwidth: bandwidth)
    }
  }

  /// A tenant and the regions that may hold its namespaces.
  public struct Tenant: Sendable, Equatable {
    /// The tenant's name.
    public var name: String
    /// Allowed regions.
    public var regions: [String]
    var adminRoles: [String] = []
    /// By region, the allowed regions and the admin roles that it has instead.
    var overrides: [String: TenantInfo] = [:]
    /// By region, the enforced residency rule that the file states.
    var enforcedDeny: [String: [String]] = [:]
  }

  /// A namespace and the regions between which it is replicated.
  public struct Namespace: Sendable, Equatable {
    /// `tenant/namespace`.
    public var name: String
    /// Regions that hold the namespace.
    public var regions: [String]
    /// Of these, the ones that the others send to; nil: all.
    public var sendTo: [String]?
    /// Whether producers' sequence ids are checked for duplicates.
    public var deduplication: Bool
    /// Where a new link begins in topics that have data already: `earliest` or `latest`.
    public var replicationStartAt: String?
    /// How long and how much acknowledged data is kept; nil leaves that to whoever sets it.
    public var retention: RetentionPolicies?
    /// Whether policies and grants are kept in sync between the regions; nil leaves the setting as it is.
    public var syncPolicies: Bool?
    /// Whether all durable subscriptions are replicated; nil leaves the setting as it is.
    public var replicateSubscriptions: Bool?
    /// The replication quorum; nil leaves the setting as it is.
    public var replicationQuorum: Quorum?
    /// Whether its regions forward each other's messages; nil leaves the setting as it is.
    public var relay: Bool?
    /// The time at which a new link begins. It overrides ``replicationStartAt``.
    public var replicationStartTimeMs: Int64?
    /// The limit on unreplicated data; nil leaves the setting as it is.
    public var replicationBacklogLimit: BacklogLimit?
    /// Automatic failover; nil leaves the setting as it is.
    public var autoFailover: AutoFailover?
    /// Nil keeps the stored choice.
    var messageIDs: MessageIDChoice?
    /// Nil keeps the stored shared address.
    var address: SharedAddressChoice?
    /// Whether the regions accept each other's application credentials; nil leaves the setting as it is.
    var shareCredentials: Bool?
    /// Whether the file has the key `deduplication`.
    var declaresDeduplication: Bool = false
    /// Its policies and grants and those of its topics, by the keys of `NamespaceSetting`.
    var settings: NameMap<JSONValue> = [:]
    /// The sections that the file has, even if they are empty.
    var sections: Set<SettingSection> = []
    /// By region.
    var overrides: [String: Override] = [:]

    /// Nil if the file does not say.
    func messageIDSetup(naming cluster: (String) -> String = { $0 }) -> MessageIDSetup? {
      guard let messageIDs, let first = regions.first else { return nil }
      return MessageIDSetup(messageIDs, firstRegion: cluster(first))
    }

    /// Whether what is published in one region is sent to another.
    func flows(from source: String, to target: String) -> Bool {
      regions.contains(source) && (overrides[source]?.sendTo ?? sendTo ?? regions).contains(target)
    }
  }

  /// What one region has instead of the namespace's values.
  struct Override: Sendable, Equatable {
    var sendTo: [String]?
    var settings: NameMap<JSONValue> = [:]
    var sections: Set<SettingSection> = []
  }

  /// The value of a namespace's `replicationBacklogLimit`.
  public enum BacklogLimit: Sendable, Equatable {
    /// Unreplicated data is kept without limit.
    case off
    /// The policy of each region.
    case limited(ReplicationBacklogLimit)
  }

  /// The value of a namespace's `autoFailover`. The options are those of `meridian failover auto enable`.
  public struct AutoFailover: Sendable, Equatable {
    /// False turns it off.
    public var isEnabled: Bool
    /// `--observe`.
    public var observes: Bool = false
    /// `--continue-alone`.
    public var continuesAlone: Bool = false
    /// `--allow-loss`.
    public var allowsLoss: Bool = false
    /// `--fail-back`.
    public var failsBack: Bool = false
  }

  /// The value of a namespace's `replicationQuorum`.
  public enum Quorum: Sendable, Equatable {
    /// Receipts do not wait for other regions.
    case off
    /// The policy of each region that sends the namespace to another.
    case required(ReplicationQuorum)
  }

  /// Regions in the order of the file.
  public var regions: [Region]
  /// Links; regions without one do not know each other, unless they share a namespace with relays.
  public var links: [Link]
  /// Tenants to create.
  public var tenants: [Tenant]
  /// Namespaces to create.
  public var namespaces: [Namespace]
  /// Whether clients need a token or a certificate, and grants.
  public var authenticates = false
  /// The region in which the operator is located: admin calls to other regions cross the emulated WAN. Nil: none do.
  public var adminFrom: String?
  /// The third voter of namespaces with two regions. It has a link to every region.
  public var witness: Region?
  var unitWarnings: [String] = []

  /// The regions, and then the witness.
  package var members: [Region] { regions + [witness].compactMap { $0 } }

  /// The region or witness of that name.
  public func region(_ name: String) -> Region? {
    members.first { $0.name == name }
  }

  /// The link between two regions, whichever way they are named.
  public func link(_ a: String, _ b: String) -> Link? {
    links.first { Set($0.ends) == [a, b] }
  }

  /// What the file may not have meant: doubtful units, and namespaces in regions that no link joins, one sentence each.
  public var warnings: [String] {
    var warnings: [String] = unitWarnings
    for namespace in namespaces where namespace.relay != true {
      for (index, one) in namespace.regions.enumerated() {
        for other in namespace.regions.dropFirst(index + 1) where other != one && link(one, other) == nil {
          guard namespace.flows(from: one, to: other) || namespace.flows(from: other, to: one) else { continue }
          warnings.append(
            "namespace \(namespace.name) is not replicated between \(one) and \(other), because no link connects them"
          )
        }
      }
    }
    return warnings
  }

  /// The links between the regions of a namespace; nil unless it has relays.
  package func relayTopology(of namespace: Namespace) -> RelayTopology? {
    namespace.relay == true ? RelayTopology(regions: namespace.regions) { link($0, $1) != nil } : nil
  }

  /// The regions of a namespace that a region reaches, directly or through relays, including itself.
  func regions(of namespace: Namespace, reachedFrom name: String) -> [String] {
    namespace.regions.filter { $0 == name || namespace.relay == true || link(name, $0) != nil }
  }

  /// The other regions that a region sends a namespace to.
  func destinations(of namespace: Namespace, from name: String) -> [String] {
    regions(of: namespace, reachedFrom: name).filter { $0 != name && namespace.flows(from: name, to: $0) }
  }

  /// The regions that a region reaches only through relays.
  func indirectPeers(of name: String) -> [String] {
    let relays: [RelayTopology] = namespaces.compactMap(relayTopology)
    return regions.map(\.name).filter { other in relays.contains { $0.separates(name, other) } }
  }

  /// The regions that a region is linked with.
  public func peers(of name: String) -> [String] {
    links.compactMap { link in
      guard link.ends.contains(name) else { return nil }
      return link.ends.first { $0 != name }
    }
  }
}

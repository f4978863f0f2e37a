import JSONCoding
import Bytes
import Commands

/// `meridian namespaces`: manage namespaces and their policies.
struct NamespacesCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "namespaces", abstract: "Manage namespaces and their policies.",
    discussion: "Example: meridian namespaces set-clusters demo/orders --clusters us,eu",
    groups: [
      CommandGroup("Namespace", [List.self, Policies.self, Create.self, Delete.self, Topics.self, Unload.self]),
      CommandGroup("Protection", [ProtectionVerbs.Protect.self, ProtectionVerbs.Unprotect.self]),
      CommandGroup("Subscription", NamespaceSubscriptionVerbs.all),
      CommandGroup(
        "Replication",
        [
          GetClusters.self, SetClustersCommand.self, GetAllowedClusters.self, SetAllowedClusters.self,
          GetResidencyDeny.self, SetResidencyDeny.self, GetEnforcedResidencyDeny.self, SetEnforcedResidencyDeny.self,
        ], listed: PolicyCommands<NamespaceTarget>.verbs(in: .replication)),
      CommandGroup(
        "Storage", BacklogQuotaVerbs<NamespaceTarget>.all + BookieAffinityVerbs.all,
        listed: PolicyCommands<NamespaceTarget>.verbs(in: .storage)),
      CommandGroup("Permission", PermissionVerbs<NamespaceTarget>.all + SubscriptionPermissionVerbs.all),
      CommandGroup("Client policy", [], listed: PolicyCommands<NamespaceTarget>.verbs(in: .clients)),
    ])

  struct List: AdminList {
    static let configuration = CommandConfiguration.verb(
      "list", "List the namespaces of a tenant.", example: "namespaces list demo")
    @OptionGroup var target: TenantTarget
    @OptionGroup var tables: TableOptions = TableOptions(Table(Self.title))

    static let title: String = "NAMESPACE"
    var call: AdminCall { .get("namespaces/\(AdminSession.escape(target.tenant))") }
  }

  struct Policies: AdminShow {
    static let configuration = CommandConfiguration.verb(
      "policies", "Show the policies of a namespace.", example: "namespaces policies demo/orders", aliases: ["get"])
    @OptionGroup var target: NamespaceTarget
    @OptionGroup var tables: TableOptions = TableOptions(.fields)

    var call: AdminCall { .get(target.path) }
  }

  struct Create: AdminChange {
    static let configuration = CommandConfiguration.verb(
      "create", "Create a namespace.", example: "namespaces create demo/orders --clusters us,eu")
    @OptionGroup var target: NamespaceTarget
    @Option(name: .shortAndLong, help: "Number of bundles.") var bundles: Int?
    @Option(name: .shortAndLong, help: "Comma-separated replication clusters.") var clusters: String?
    @Option(
      name: .customLong("allowed-clusters"),
      help: """
        Comma-separated regions that may replicate into the namespace, in addition to its replication clusters. \
        Default: any authenticated region.
        """)
    var allowedClusters: String?
    @Option(
      name: .customLong("replication-start-at"),
      help:
        "Position in existing topics from which replication to a newly added region starts: earliest, latest or a time."
    )
    var replicationStartAt: StartPointArgument?

    func call() -> AdminCall {
      var fields: NameMap<JSONValue> = [:]
      if let bundles { fields["bundles"] = .object(["numBundles": .integer(Int64(bundles))]) }
      if clusters != nil { fields["replication_clusters"] = Arguments.list(clusters) }
      if allowedClusters != nil { fields["allowed_clusters"] = Arguments.list(allowedClusters) }
      if let start = replicationStartAt?.point {
        fields["replicationStartAt"] = .string(start.startAt.rawValue)
        fields["replicationStartTimeMs"] = start.timeMs.map(JSONValue.integer)
      }
      return .put(target.path, .object(fields))
    }
  }

  struct Delete: AdminDeletion {
    static let configuration = CommandConfiguration.verb(
      "delete", "Delete a namespace that has no topics.", example: "namespaces delete demo/orders")
    @OptionGroup var target: NamespaceTarget
    @Flag(name: .shortAndLong, help: "Also delete the namespace's topics.") var force = false

    func call() -> AdminCall { .delete(target.path, query: Arguments.force(force)) }
  }

  struct Topics: AdminPagedList {
    static let configuration = CommandConfiguration.verb(
      "topics", "List the topics of a namespace.", example: "namespaces topics demo/orders")
    @OptionGroup var target: NamespaceTarget
    @Option(help: "PERSISTENT, NON_PERSISTENT or ALL.") var mode = "PERSISTENT"
    @OptionGroup var tables: TableOptions = TableOptions(Table(Self.title))

    static let title: String = "TOPIC"
    var call: AdminCall { .get("\(target.path)/topics", query: [("mode", mode)]) }
  }

  struct Unload: AdminChange {
    static let configuration = CommandConfiguration.verb(
      "unload", "Unload every topic of a namespace; clients reconnect.", example: "namespaces unload demo/orders")
    @OptionGroup var target: NamespaceTarget

    func call() -> AdminCall { .put("\(target.path)/unload") }
  }

  struct GetClusters: AdminList {
    static let configuration = CommandConfiguration.verb(
      "get-clusters", "Show the regions that a namespace is replicated to.",
      example: "namespaces get-clusters demo/orders")
    @OptionGroup var target: NamespaceTarget
    @OptionGroup var tables: TableOptions = TableOptions(Table(Self.title))

    static let title: String = "REGION"
    var call: AdminCall { .get("\(target.path)/replication") }
  }

  struct GetAllowedClusters: AdminList {
    static let configuration = CommandConfiguration.verb(
      "get-allowed-clusters", "Show the allowed clusters of a namespace. An empty list allows every region.",
      example: "namespaces get-allowed-clusters demo/orders")
    @OptionGroup var target: NamespaceTarget
    @OptionGroup var tables: TableOptions = TableOptions(Table(Self.title))

    static let title: String = "REGION"
    var call: AdminCall { .get("\(target.path)/allowedClusters") }
  }

  struct SetAllowedClusters: AdminChange {
    static let configuration = CommandConfiguration.verb(
      "set-allowed-clusters", "Set the regions that may host a namespace and send messages to it.",
      example: "namespaces set-allowed-clusters demo/orders --clusters us,eu")
    @OptionGroup var target: NamespaceTarget
    @Option(name: .shortAndLong, help: "Comma-separated regions.") var clusters: String

    func call() -> AdminCall { .post("\(target.path)/allowedClusters", Arguments.list(clusters)) }
  }

  struct GetResidencyDeny: AdminList {
    static let configuration = CommandConfiguration.verb(
      "get-residency-deny", "Show the regions that a namespace's messages must never be replicated to.",
      example: "namespaces get-residency-deny demo/orders")
    @OptionGroup var target: NamespaceTarget
    @OptionGroup var tables: TableOptions = TableOptions(Table(Self.title))

    static let title: String = "REGION"
    var call: AdminCall { .get("\(target.path)/residencyDeny") }
  }

  struct SetResidencyDeny: AdminChange {
    static let configuration = CommandConfiguration.verb(
      "set-residency-deny",
      "Set the regions that a namespace must never be replicated to. Overrides all other policies.",
      example: "namespaces set-residency-deny demo/orders --clusters eu")
    @OptionGroup var target: NamespaceTarget
    @Option(name: .shortAndLong, help: "Comma-separated regions. An empty value clears the list.") var clusters: String

    func call() -> AdminCall { .post("\(target.path)/residencyDeny", Arguments.list(clusters)) }
  }
}

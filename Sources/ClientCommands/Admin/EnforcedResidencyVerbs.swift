import Commands

extension TenantsCommand {
  struct GetEnforcedResidencyDeny: AdminList {
    static let configuration = CommandConfiguration.verb(
      "get-enforced-residency-deny",
      "Show the regions that a tenant's messages must never be replicated to, as set by superusers.",
      example: "tenants get-enforced-residency-deny demo")
    @OptionGroup var target: TenantTarget
    @OptionGroup var tables: TableOptions = TableOptions(Table(Self.title))

    static let title: String = "REGION"
    var call: AdminCall { .get("\(target.path)/enforcedResidencyDeny") }
  }

  struct SetEnforcedResidencyDeny: AdminChange {
    static let configuration = CommandConfiguration.verb(
      "set-enforced-residency-deny",
      "Set the regions that a tenant's messages must never be replicated to. Only superusers can change this rule.",
      example: "tenants set-enforced-residency-deny demo --clusters eu")
    @OptionGroup var target: TenantTarget
    @Option(name: .shortAndLong, help: "Comma-separated regions. An empty value clears the list.") var clusters: String

    func call() -> AdminCall { .post("\(target.path)/enforcedResidencyDeny", Arguments.list(clusters)) }
  }
}

extension NamespacesCommand {
  struct GetEnforcedResidencyDeny: AdminList {
    static let configuration = CommandConfiguration.verb(
      "get-enforced-residency-deny",
      "Show the regions that a namespace must never be replicated to, as set by superusers.",
      example: "namespaces get-enforced-residency-deny demo/orders --applied")
    @OptionGroup var target: NamespaceTarget
    @Flag(help: "Include the regions of the tenant's rule.") var applied = false
    @OptionGroup var tables: TableOptions = TableOptions(Table(Self.title))

    static let title: String = "REGION"
    var call: AdminCall { .get("\(target.path)/enforcedResidencyDeny", query: applied ? [("applied", "true")] : []) }
  }

  struct SetEnforcedResidencyDeny: AdminChange {
    static let configuration = CommandConfiguration.verb(
      "set-enforced-residency-deny",
      "Set the regions that a namespace must never be replicated to. Only superusers can change this rule.",
      example: "namespaces set-enforced-residency-deny demo/orders --clusters eu")
    @OptionGroup var target: NamespaceTarget
    @Option(name: .shortAndLong, help: "Comma-separated regions. An empty value clears the list.") var clusters: String

    func call() -> AdminCall { .post("\(target.path)/enforcedResidencyDeny", Arguments.list(clusters)) }
  }
}

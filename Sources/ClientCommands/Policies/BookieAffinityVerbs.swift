import JSONCoding
import Bytes
import Commands

/// Verbs for the groups of bookies that hold a namespace's ledgers.
enum BookieAffinityVerbs {
  static let all: [any ParsableCommand.Type] = [Get.self, Set.self, Delete.self]
  fileprivate static let resource = "persistence/bookieAffinity"

  struct Get: AdminShow {
    static let configuration = CommandConfiguration.verb(
      "get-bookie-affinity-group", "Show the bookie groups that store the namespace's ledgers.",
      example: "namespaces get-bookie-affinity-group demo/orders")
    @OptionGroup var target: NamespaceTarget
    @OptionGroup var tables: TableOptions = TableOptions(.fields)

    var call: AdminCall { .get("\(target.path)/\(BookieAffinityVerbs.resource)") }
  }

  struct Set: AdminChange {
    static let configuration = CommandConfiguration.verb(
      "set-bookie-affinity-group", "Set the bookie groups that store the namespace's new ledgers.",
      example: "namespaces set-bookie-affinity-group demo/orders --primary-group fast --secondary-group others")
    @OptionGroup var target: NamespaceTarget
    @Option(
      name: [.customLong("primary-group"), .customLong("pg", withSingleDash: true)],
      help: "Preferred bookie groups, separated by commas.")
    var primary: String
    @Option(
      name: [.customLong("secondary-group"), .customLong("sg", withSingleDash: true)],
      help: "Groups to use when the primary groups have too few bookies, separated by commas.")
    var secondary: String?

    func call() -> AdminCall {
      var fields: NameMap<JSONValue> = ["bookkeeperAffinityGroupPrimary": .string(primary)]
      if let secondary { fields["bookkeeperAffinityGroupSecondary"] = .string(secondary) }
      return .post("\(target.path)/\(BookieAffinityVerbs.resource)", .object(fields))
    }
  }

  struct Delete: AdminChange {
    static let configuration = CommandConfiguration.verb(
      "delete-bookie-affinity-group", "Allow any bookie to store the namespace's new ledgers.",
      example: "namespaces delete-bookie-affinity-group demo/orders", aliases: ["remove-bookie-affinity-group"])
    @OptionGroup var target: NamespaceTarget

    func call() -> AdminCall { .delete("\(target.path)/\(BookieAffinityVerbs.resource)") }
  }
}

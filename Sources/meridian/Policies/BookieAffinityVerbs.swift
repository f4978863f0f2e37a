import JSONCoding
import Bytes
import Commands

/// Verbs for the groups of bookies that hold a namespace's ledgers.
enum BookieAffinityVerbs {
  static let all: [any ParsableCommand.Type] = [Get.self, Set.self, Delete.self]
  fileprivate static let resource = "persistence/bookieAffinity"

  struct Get: AdminShow {
    static let configuration = CommandConfiguration.verb(
      "get-bookie-affinity-group", "Show which groups of bookies hold the namespace's ledgers.",
      example: "namespaces get-bookie-affinity-group demo/orders")
    @OptionGroup var target: NamespaceTarget

    var call: AdminCall { .get("\(target.path)/\(BookieAffinityVerbs.resource)") }
  }

  struct Set: AdminChange {
    static let configuration = CommandConfiguration.verb(
      "set-bookie-affinity-group", "Set which groups of bookies hold the ledgers that a namespace makes from now on.",
      example: "namespaces set-bookie-affinity-group demo/orders --primary-group fast --secondary-group others")
    @OptionGroup var target: NamespaceTarget
    @Option(
      name: [.customLong("primary-group"), .customLong("pg", withSingleDash: true)],
      help: "Groups whose bookies are taken first, with commas.")
    var primary: String
    @Option(
      name: [.customLong("secondary-group"), .customLong("sg", withSingleDash: true)],
      help: "Groups whose bookies are taken too where the primary ones are too few, with commas.")
    var secondary: String?

    func call() -> AdminCall {
      var fields: NameMap<JSONValue> = ["bookkeeperAffinityGroupPrimary": .string(primary)]
      if let secondary { fields["bookkeeperAffinityGroupSecondary"] = .string(secondary) }
      return .post("\(target.path)/\(BookieAffinityVerbs.resource)", .object(fields))
    }
  }

  struct Delete: AdminChange {
    static let configuration = CommandConfiguration.verb(
      "delete-bookie-affinity-group", "Let any bookie hold the ledgers that a namespace makes from now on.",
      example: "namespaces delete-bookie-affinity-group demo/orders", aliases: ["remove-bookie-affinity-group"])
    @OptionGroup var target: NamespaceTarget

    func call() -> AdminCall { .delete("\(target.path)/\(BookieAffinityVerbs.resource)") }
  }
}

import Commands

/// Verbs for what operators note on a topic, and for what is noted on a subscription.
enum PropertyVerbs {
  static let all: [any ParsableCommand.Type] = [Get.self, Update.self, Remove.self, OfSubscription.self]

  struct Get: AdminShow {
    static let configuration = CommandConfiguration.verb(
      "get-properties", "Show the properties of a topic.", example: "topics get-properties demo/orders/created")
    @OptionGroup var target: TopicTarget
    @OptionGroup var tables: TableOptions = TableOptions(.fields)

    var call: AdminCall { .get("\(target.path)/properties") }
  }

  struct Update: AdminChange {
    static let configuration = CommandConfiguration.verb(
      "update-properties", "Set properties of a topic. Other properties are kept.",
      example: "topics update-properties demo/orders/created -p team=billing -p tier=1")
    @OptionGroup var target: TopicTarget
    @Option(name: .shortAndLong, help: ArgumentHelp("Property to set. Can be repeated.", valueName: "key=value"))
    var property: [String] = []

    func call() throws -> AdminCall {
      guard !property.isEmpty else { throw ValidationError("specify at least one --property") }
      return .put("\(target.path)/properties", .object(try Arguments.pairs(property, "--property")))
    }
  }

  struct Remove: AdminChange {
    static let configuration = CommandConfiguration.verb(
      "remove-properties", "Remove a property of a topic.",
      example: "topics remove-properties demo/orders/created -k team")
    @OptionGroup var target: TopicTarget
    @Option(name: .shortAndLong, help: "Key of the property to remove.") var key: String

    func call() -> AdminCall { .delete("\(target.path)/properties", query: [("key", key)]) }
  }

  struct OfSubscription: AdminShow {
    static let configuration = CommandConfiguration.verb(
      "get-subscription-properties", "Show the properties of a subscription.",
      example: "topics get-subscription-properties demo/orders/created -s billing")
    @OptionGroup var target: SubscriptionTarget
    @OptionGroup var tables: TableOptions = TableOptions(.fields)

    var call: AdminCall { .get("\(target.path)/properties") }
  }
}

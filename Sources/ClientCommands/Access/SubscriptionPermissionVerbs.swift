import Commands
import JSONCoding

/// Which of the roles that may consume from a namespace may use which subscription.
enum SubscriptionPermissionVerbs {
  static let all: [any ParsableCommand.Type] = [List.self, Grant.self, Revoke.self, GetMode.self, SetMode.self]

  private static func help(_ name: String, _ abstract: String, _ flags: String = "") -> CommandConfiguration {
    .verb(name, abstract, example: "namespaces \(name) demo/orders\(flags)")
  }

  struct List: AdminShow {
    static let configuration = help("subscription-permission", "Show which roles may use each restricted subscription.")
    @OptionGroup var target: NamespaceTarget
    var call: AdminCall { .get("\(target.path)/permissions/subscription") }
    @OptionGroup var tables: TableOptions = TableOptions(.fields)
  }

  struct Grant: AdminChange {
    static let configuration = help(
      "grant-subscription-permission", "Restrict a subscription to the given roles.", " -s billing --roles shop")
    @OptionGroup var target: NamespaceTarget
    @Option(name: .shortAndLong, help: "Subscription name.") var subscription: String
    @Option(help: "Comma-separated role names.") var roles: String
    func call() -> AdminCall {
      .post(
        "\(target.path)/permissions/subscription/\(AdminSession.escape(subscription))",
        .array(Arguments.items([roles]).map { .string($0) }))
    }
  }

  struct Revoke: AdminChange {
    static let configuration = help(
      "revoke-subscription-permission",
      "Revoke a role's access to a subscription; with no roles left, any consumer may use it.",
      " -s billing -r shop")
    @OptionGroup var target: NamespaceTarget
    @Option(name: .shortAndLong, help: "Subscription name.") var subscription: String
    @Option(name: .shortAndLong, help: "Role name.") var role: String
    func call() -> AdminCall {
      .delete("\(target.path)/permissions/\(AdminSession.escape(subscription))/\(AdminSession.escape(role))")
    }

    func run() async throws { try await target.options.withSession { try await run($0) } }

    func run(_ session: AdminSession) async throws {
      try await session.send(call())
      guard let roles = try? await session.send(.get("\(target.path)/permissions/subscription")),
        roles[subscription] == .null
      else { return }
      Output.note("Subscription \(subscription) has no roles left, so every role that may consume can use it.\n")
    }
  }

  struct GetMode: AdminShow {
    static let configuration = help(
      "get-subscription-auth-mode", "Show whether subscription names must begin with the consumer's role.")
    @OptionGroup var target: NamespaceTarget
    var call: AdminCall { .get("\(target.path)/subscriptionAuthMode") }
    @OptionGroup var tables: TableOptions = TableOptions(.fields)
  }

  struct SetMode: AdminChange {
    static let configuration = help(
      "set-subscription-auth-mode", "Set whether subscription names must begin with the consumer's role.", " -m Prefix")
    @OptionGroup var target: NamespaceTarget
    @Option(name: [.customShort("m"), .long], help: "Subscription auth mode: None or Prefix.") var subscriptionAuthMode:
      String
    func call() -> AdminCall { .post("\(target.path)/subscriptionAuthMode", .string(subscriptionAuthMode)) }
  }
}

import Commands

/// Verbs of a namespace that act on the subscriptions of all its topics, named and flagged as in pulsar-admin.
enum NamespaceSubscriptionVerbs {
  static let all: [any ParsableCommand.Type] = [ClearBacklog.self, Unsubscribe.self]

  /// Which topics of the namespace.
  struct Bundle: ParsableArguments {
    @Option(
      name: .shortAndLong,
      help: ArgumentHelp("Apply only to the topics of this bundle, as shown by `bundles list`.", valueName: "range"))
    var bundle: String?

    /// The namespace's path, and the bundle's below it.
    func path(_ namespace: NamespaceTarget) -> String {
      namespace.path + (bundle.map { "/" + AdminSession.escape($0) } ?? "")
    }
  }

  struct ClearBacklog: AdminVerb {
    static let configuration = CommandConfiguration.verb(
      "clear-backlog", "Clear the backlog of the subscriptions of every topic in a namespace.",
      example: "namespaces clear-backlog demo/orders -s billing --force")
    @OptionGroup var target: NamespaceTarget
    @OptionGroup var bundle: Bundle
    @Option(
      name: [.customShort("s"), .customLong("sub"), .customLong("subscription")],
      help: "Clear only subscriptions with this name.")
    var subscription: String?
    @Flag(
      name: [.customLong("force"), .customLong("force", withSingleDash: true)], help: "Do not ask for confirmation.")
    var force = false

    func run(_ session: AdminSession) async throws {
      if !force {
        let whose = subscription.map { "subscription \($0)" } ?? "every subscription"
        let consequence: String = await session.naming(
          "All messages that \(whose) has not acknowledged in \(target.namespace.name) will be skipped")
        try Confirmation.ask(for: target.namespace.name, consequence, or: "--force")
      }
      let one = subscription.map { "/" + AdminSession.escape($0) } ?? ""
      try await session.send(.post("\(bundle.path(target))/clearBacklog\(one)"))
    }
  }

  struct Unsubscribe: AdminChange {
    static let configuration = CommandConfiguration.verb(
      "unsubscribe", "Delete a subscription from every topic of a namespace.",
      example: "namespaces unsubscribe demo/orders -s billing")
    @OptionGroup var target: NamespaceTarget
    @OptionGroup var bundle: Bundle
    @Option(
      name: [.customShort("s"), .customLong("sub"), .customLong("subscription")], help: "Name of the subscription.")
    var subscription: String

    func call() -> AdminCall { .post("\(bundle.path(target))/unsubscribe/\(AdminSession.escape(subscription))") }
  }
}

import JSONCoding
import Bytes
import Commands
import Inputs

/// `meridian topics`: manage topics.
struct TopicsCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "topics", abstract: "Manage topics and their subscriptions.",
    discussion: "Example: meridian topics stats demo/orders/created",
    groups: [
      CommandGroup(
        "Topic",
        [
          List.self, ListPartitioned.self, Create.self, CreatePartitioned.self, UpdatePartitioned.self,
          CreateMissed.self, Partitions.self, Delete.self, DeletePartitioned.self, Unload.self, Terminate.self,
          TerminatePartitioned.self,
        ] + PropertyVerbs.all),
      CommandGroup("Inspection", TopicReports.all),
      CommandGroup(
        "Subscription", [Subscriptions.self, CreateSubscription.self, Unsubscribe.self] + SubscriptionVerbs.all),
      CommandGroup(
        "Replication", [GetClusters.self, SetClusters.self, RemoveClusters.self],
        listed: PolicyCommands<TopicTarget>.verbs(in: .replication)),
      CommandGroup(
        "Storage", [Truncate.self, Trim.self] + storageVerbs, listed: PolicyCommands<TopicTarget>.verbs(in: .storage)),
      CommandGroup("Permission", PermissionVerbs<TopicTarget>.all),
      CommandGroup("Client policy", [], listed: PolicyCommands<TopicTarget>.verbs(in: .clients)),
    ])

  private static let storageVerbs: [any ParsableCommand.Type] =
    OffloadVerbs.all + CompactionVerbs.all + BacklogQuotaVerbs<TopicTarget>.all

  /// Which topics a list shows.
  struct ListFilter: ParsableArguments {
    @Option(
      name: [.customLong("td", withSingleDash: true), .customLong("topic-domain")],
      help: "Topic domain to list: persistent or non_persistent.")
    var domain: TopicDomainArgument = .persistent
    @Flag(
      name: [.customLong("ist", withSingleDash: true), .customLong("include-system-topic")],
      help: "Include system topics.")
    var includesSystem = false

    var query: [(String, String)] { [("includeSystemTopic", String(includesSystem))] }
  }

  struct List: AdminPagedList {
    static let configuration = CommandConfiguration.verb(
      "list", "List the topics of a namespace.", example: "topics list demo/orders")
    @OptionGroup var target: NamespaceTarget
    @OptionGroup var filter: ListFilter
    @OptionGroup var tables: TableOptions = TableOptions(Table(Self.title))

    static let title: String = "TOPIC"
    var call: AdminCall { .get("\(filter.domain.path)/\(target.namespace.path)", query: filter.query) }
  }

  struct ListPartitioned: AdminList {
    static let configuration = CommandConfiguration.verb(
      "list-partitioned-topics", "List the partitioned topics of a namespace.",
      example: "topics list-partitioned-topics demo/orders")
    @OptionGroup var target: NamespaceTarget
    @OptionGroup var filter: ListFilter
    @OptionGroup var tables: TableOptions = TableOptions(Table(Self.title))

    static let title: String = "TOPIC"
    var call: AdminCall { .get("\(filter.domain.path)/\(target.namespace.path)/partitioned", query: filter.query) }
  }

  /// Properties that a topic is created with.
  struct Properties: ParsableArguments {
    @Option(name: [.customShort("m"), .customLong("metadata")], help: "Properties, as a=b,c=d.")
    var metadata: [String] = []

    func fields() throws -> NameMap<JSONValue> {
      let pairs = metadata.flatMap(ListText.read)
      return try Arguments.pairs(pairs, "--metadata")
    }
  }

  struct Create: AdminChange {
    static let configuration = CommandConfiguration.verb(
      "create", "Create a topic without partitions.", example: "topics create demo/orders/created")
    @OptionGroup var target: TopicTarget
    @OptionGroup var properties: Properties

    func call() throws -> AdminCall {
      let fields = try properties.fields()
      return .put(target.path, fields.isEmpty ? nil : .object(fields))
    }
  }

  struct CreatePartitioned: AdminChange {
    static let configuration = CommandConfiguration.verb(
      "create-partitioned-topic", "Create a partitioned topic.",
      example: "topics create-partitioned-topic demo/orders/created --partitions 4")
    @OptionGroup var target: TopicTarget
    @Option(name: .shortAndLong, help: "Number of partitions.") var partitions: Int
    @OptionGroup var properties: Properties

    func call() throws -> AdminCall {
      let fields = try properties.fields()
      let count = JSONValue.integer(Int64(partitions))
      return .put(
        "\(target.path)/partitions",
        fields.isEmpty ? count : .object(["partitions": count, "properties": .object(fields)]))
    }
  }

  struct UpdatePartitioned: AdminChange {
    static let configuration = CommandConfiguration.verb(
      "update-partitioned-topic", "Add partitions to a topic.",
      example: "topics update-partitioned-topic demo/orders/created --partitions 8")
    @OptionGroup var target: TopicTarget
    @Option(name: .shortAndLong, help: "New number of partitions.") var partitions: Int
    @Flag(
      name: [.customLong("ulo", withSingleDash: true), .customLong("update-local-only")],
      help: "Do not add the partitions in Apache Pulsar clusters.")
    var localOnly = false
    @Flag(name: .shortAndLong, help: "Do not check the new partition count against the existing partitions.")
    var force = false

    func call() -> AdminCall {
      let query = (localOnly ? [("updateLocalTopicOnly", "true")] : []) + Arguments.force(force)
      return .post("\(target.path)/partitions", query: query, .integer(Int64(partitions)))
    }
  }

  struct CreateMissed: AdminChange {
    static let configuration = CommandConfiguration.verb(
      "create-missed-partitions", "Create the missing partitions of a partitioned topic.",
      example: "topics create-missed-partitions demo/orders/created")
    @OptionGroup var target: TopicTarget

    func call() -> AdminCall { .post("\(target.path)/createMissedPartitions") }
  }

  struct Partitions: AdminShow {
    static let configuration = CommandConfiguration.verb(
      "get-partitioned-topic-metadata", "Show how many partitions a topic has.",
      example: "topics get-partitioned-topic-metadata demo/orders/created")
    @OptionGroup var target: TopicTarget
    @OptionGroup var tables: TableOptions = TableOptions(.fields)

    var call: AdminCall { .get("\(target.path)/partitions") }
  }

  struct Delete: TopicDeletionVerb {
    static let configuration = CommandConfiguration.verb(
      "delete", "Delete a topic.", example: "topics delete demo/orders/created")
    @OptionGroup var target: TopicTarget
    @Flag(name: .shortAndLong, help: "Delete the topic even if it has connected clients or a backlog.") var force =
      false
    @OptionGroup var scope: TopicDeletionScope

    func call() -> AdminCall { .delete(target.path, query: query) }
  }

  struct DeletePartitioned: TopicDeletionVerb {
    static let configuration = CommandConfiguration.verb(
      "delete-partitioned-topic", "Delete a partitioned topic.",
      example: "topics delete-partitioned-topic demo/orders/created")
    @OptionGroup var target: TopicTarget
    @Flag(name: .shortAndLong, help: "Delete the topic even if it has connected clients or a backlog.") var force =
      false
    @OptionGroup var scope: TopicDeletionScope

    func call() -> AdminCall { .delete("\(target.path)/partitions", query: query) }
  }

  struct Truncate: AdminChange {
    static let configuration = CommandConfiguration.verb(
      "truncate", "Clear the backlog of every subscription and delete closed ledgers, ignoring retention.",
      example: "topics truncate demo/orders/created")
    @OptionGroup var target: TopicTarget

    func call() -> AdminCall { .delete("\(target.path)/truncate") }
  }

  struct Unload: AdminChange {
    static let configuration = CommandConfiguration.verb(
      "unload", "Unload a topic; clients reconnect.", example: "topics unload demo/orders/created")
    @OptionGroup var target: TopicTarget

    func call() -> AdminCall { .put("\(target.path)/unload") }
  }

  struct Terminate: AdminVerb {
    static let configuration = CommandConfiguration.verb(
      "terminate", "Terminate a topic, so that it accepts no more messages.",
      example: "topics terminate demo/orders/created")
    @OptionGroup var target: TopicTarget
    @OptionGroup var tables: TableOptions = TableOptions(.fields)

    func run(_ session: AdminSession) async throws {
      AdminSession.printRows(try await session.send(.post("\(target.path)/terminate")), layout: tables.layout)
    }
  }

  struct TerminatePartitioned: AdminVerb {
    static let configuration = CommandConfiguration.verb(
      "partitioned-terminate", "Terminate every partition of a topic, so that it accepts no more messages.",
      example: "topics partitioned-terminate demo/orders/created")
    @OptionGroup var target: TopicTarget
    @OptionGroup var tables: TableOptions = TableOptions(.fields)

    func run(_ session: AdminSession) async throws {
      AdminSession.printRows(
        try await session.send(.post("\(target.path)/terminate/partitions")), layout: tables.layout)
    }
  }

  struct Trim: AdminChange {
    static let configuration = CommandConfiguration.verb(
      "trim-topic", "Delete ledgers that no subscription or retention policy needs.",
      example: "topics trim-topic demo/orders/created")
    @OptionGroup var target: TopicTarget

    func call() -> AdminCall { .post("\(target.path)/trim") }
  }

  struct GetClusters: AdminList {
    static let configuration = CommandConfiguration.verb(
      "get-replication-clusters", "Show the regions that a topic is replicated to.",
      example: "topics get-replication-clusters demo/orders/created")
    @OptionGroup var target: TopicTarget
    @OptionGroup var tables: TableOptions = TableOptions(Table(Self.title))

    static let title: String = "REGION"
    var call: AdminCall { .get("\(target.path)/replication") }
  }

  struct SetClusters: AdminChange {
    static let configuration = CommandConfiguration.verb(
      "set-replication-clusters", "Set the regions that a topic is replicated to.",
      example: "topics set-replication-clusters demo/orders/created --clusters us,eu")
    @OptionGroup var target: TopicTarget
    @Option(name: .shortAndLong, help: "Comma-separated region names.") var clusters: String

    func call() -> AdminCall { .post("\(target.path)/replication", Arguments.list(clusters)) }
  }

  struct RemoveClusters: AdminChange {
    static let configuration = CommandConfiguration.verb(
      "remove-replication-clusters", "Remove a topic's replication regions, so that the namespace's setting applies.",
      example: "topics remove-replication-clusters demo/orders/created")
    @OptionGroup var target: TopicTarget

    func call() -> AdminCall { .delete("\(target.path)/replication") }
  }

  // The verbs of `meridian subscriptions` that pulsar-admin has under other names.

  struct Subscriptions: AsyncParsableCommand {
    static let configuration = CommandConfiguration.verb(
      "subscriptions", "List the subscriptions of a topic.", example: "topics subscriptions demo/orders/created")
    @OptionGroup var verb: SubscriptionsCommand.List

    func run() async throws { try await verb.run() }
  }

  struct CreateSubscription: AsyncParsableCommand {
    static let configuration = CommandConfiguration.verb(
      "create-subscription", "Create a subscription.",
      example: "topics create-subscription demo/orders/created -s billing --messageId earliest")
    @OptionGroup var verb: SubscriptionsCommand.Create

    func run() async throws { try await verb.run() }
  }

  struct Unsubscribe: AsyncParsableCommand {
    static let configuration = CommandConfiguration.verb(
      "unsubscribe", "Delete a subscription.", example: "topics unsubscribe demo/orders/created -s billing")
    @OptionGroup var verb: SubscriptionsCommand.Delete

    func run() async throws { try await verb.run() }
  }
}

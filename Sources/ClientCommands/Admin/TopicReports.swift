import Commands

/// Verbs of `meridian topics` that only look.
enum TopicReports {
  static let all: [any ParsableCommand.Type] = [
    Stats.self, PartitionedStats.self, InternalStats.self, PartitionedInternalStats.self, InternalInfo.self,
    LastMessageID.self, MessageIDAt.self, ByID.self, Examine.self, BacklogSize.self, Lookup.self,
  ]

  struct Lookup: AdminShow {
    static let configuration = CommandConfiguration.verb(
      "lookup", "Show the URLs of the broker that owns a topic.", example: "topics lookup demo/orders/created")
    @OptionGroup var target: TopicTarget
    @OptionGroup var tables: TableOptions = TableOptions(.fields)

    var call: AdminCall { .get("/lookup/v2/topic/\(target.path)") }
  }

  /// What stats are to say, and what they may leave out.
  struct StatsOptions: ParsableArguments {
    @Flag(
      name: [.customLong("gpb", withSingleDash: true), .customLong("get-precise-backlog")],
      help: "Count individual messages in the backlog instead of batches.")
    var preciseBacklog = false
    @Flag(
      name: [.customLong("sbs", withSingleDash: true), .customLong("get-subscription-backlog-size")],
      help: "Include the size of each subscription's backlog in bytes.")
    var backlogSize = false
    @Flag(
      name: [.customLong("etb", withSingleDash: true), .customLong("get-earliest-time-in-backlog")],
      help: "Include the publish time of the oldest message in each backlog.")
    var earliestTime = false
    @Flag(
      name: [.customLong("ep", withSingleDash: true), .customLong("exclude-publishers")], help: "Omit producers.")
    var excludesPublishers = false
    @Flag(
      name: [.customLong("ec", withSingleDash: true), .customLong("exclude-consumers")], help: "Omit consumers.")
    var excludesConsumers = false

    var query: [(String, String)] {
      let flags = [
        ("getPreciseBacklog", preciseBacklog), ("subscriptionBacklogSize", backlogSize),
        ("getEarliestTimeInBacklog", earliestTime), ("excludePublishers", excludesPublishers),
        ("excludeConsumers", excludesConsumers),
      ]
      return flags.filter(\.1).map { ($0.0, "true") }
    }
  }

  struct Stats: AdminVerb {
    static let configuration = CommandConfiguration.verb(
      "stats", "Show rates, backlog, subscriptions and replication of a topic.",
      example: "topics stats demo/orders/created")
    @OptionGroup var target: TopicTarget
    @OptionGroup var stats: StatsOptions
    @OptionGroup var tables: TableOptions = TableOptions(TopicStatsOutput.tables)

    func run(_ session: AdminSession) async throws {
      let answer = try await session.send(.get("\(target.path)/stats", query: stats.query))
      try TopicStatsOutput.print(answer, json: target.options.json, layout: tables.layout)
    }
  }

  struct PartitionedStats: AdminVerb {
    static let configuration = CommandConfiguration.verb(
      "partitioned-stats", "Show the stats of a partitioned topic.",
      example: "topics partitioned-stats demo/orders/created --per-partition --json")
    @OptionGroup var target: TopicTarget
    @OptionGroup var stats: StatsOptions
    @Flag(name: .customLong("per-partition"), help: "Include the statistics of each partition.") var perPartition =
      false
    @OptionGroup var tables: TableOptions = TableOptions(TopicStatsOutput.tables)

    func run(_ session: AdminSession) async throws {
      let answer = try await session.send(
        .get("\(target.path)/partitioned-stats", query: stats.query + [("perPartition", String(perPartition))]))
      try TopicStatsOutput.print(answer, json: target.options.json, layout: tables.layout)
      guard perPartition, !target.options.json else { return }
      for (name, partition) in answer["partitions"].object.sorted(by: { $0.key < $1.key }) {
        Output.lines(["", name])
        try TopicStatsOutput.print(partition, json: false, layout: tables.layout)
      }
    }
  }

  struct InternalStats: AdminVerb {
    static let configuration = CommandConfiguration.verb(
      "stats-internal", "Show the ledgers and cursors of a topic.",
      example: "topics stats-internal demo/orders/created")
    @OptionGroup var target: TopicTarget
    @Flag(name: [.customShort("m"), .customLong("metadata")], help: "Include the metadata of each ledger.")
    var metadata = false

    func run(_ session: AdminSession) async throws {
      let query = metadata ? [("metadata", "true")] : []
      try JSONOutput.print(await session.send(.get("\(target.path)/internalStats", query: query)))
    }
  }

  struct PartitionedInternalStats: AdminVerb {
    static let configuration = CommandConfiguration.verb(
      "partitioned-stats-internal", "Show the ledgers and cursors of every partition.",
      example: "topics partitioned-stats-internal demo/orders/created")
    @OptionGroup var target: TopicTarget

    func run(_ session: AdminSession) async throws {
      try JSONOutput.print(await session.send(.get("\(target.path)/partitioned-internalStats")))
    }
  }

  struct InternalInfo: AdminVerb {
    static let configuration = CommandConfiguration.verb(
      "info-internal", "Show a topic's records in the metadata store.",
      example: "topics info-internal demo/orders/created")
    @OptionGroup var target: TopicTarget

    func run(_ session: AdminSession) async throws {
      try JSONOutput.print(await session.send(.get("\(target.path)/internal-info")))
    }
  }

  struct LastMessageID: AdminShow {
    static let configuration = CommandConfiguration.verb(
      "last-message-id", "Show the id of the last message.", example: "topics last-message-id demo/orders/created",
      aliases: ["get-last-message-id"])
    @OptionGroup var target: TopicTarget
    @OptionGroup var tables: TableOptions = TableOptions(.fields)

    var call: AdminCall { .get("\(target.path)/lastMessageId") }
  }

  struct MessageIDAt: AdminVerb {
    static let configuration = CommandConfiguration.verb(
      "get-message-id", "Show the id of the first message published at or after a given time.",
      example: "topics get-message-id demo/orders/created --datetime 2026-01-31T12:00:00Z")
    @OptionGroup var target: TopicTarget
    @Option(name: .shortAndLong, help: "Timestamp, such as 2026-01-31T12:00:00Z or 2026-01-31T14:00:00.123+02:00.")
    var datetime: TimeArgument
    @OptionGroup var tables: TableOptions = TableOptions(.fields)

    func run(_ session: AdminSession) async throws {
      try await session.printObject(
        .get("\(target.path)/messageid/\(datetime.ms)"), json: target.options.json, layout: tables.layout)
    }
  }

  struct ByID: AdminVerb {
    static let configuration = CommandConfiguration.verb(
      "get-message-by-id", "Show a stored message.",
      example: "topics get-message-by-id demo/orders/created --ledgerId 12 --entryId 0")
    @OptionGroup var target: TopicTarget
    @Option(name: [.customShort("l"), .customLong("ledgerId"), .customLong("ledger-id")], help: "Ledger.")
    var ledgerID: Int64
    @Option(
      name: [.customShort("e"), .customLong("entryId"), .customLong("entry-id")], help: "Entry id within the ledger.")
    var entryID: Int64

    func run(_ session: AdminSession) async throws {
      guard
        let found = try await session.messages("\(target.path)/ledger/\(ledgerID)/entry/\(entryID)", of: target.topic)
      else {
        throw CommandFailure("\(target.topic.name) has no message at \(ledgerID):\(entryID)")
      }
      try StoredMessage.print(found, json: target.options.json)
    }
  }

  struct Examine: AdminVerb {
    static let configuration = CommandConfiguration.verb(
      "examine-messages", "Show the n-th message from either end of a topic.",
      example: "topics examine-messages demo/orders/created --initialPosition earliest --messagePosition 1")
    @OptionGroup var target: TopicTarget
    @Option(
      name: [.customShort("i"), .customLong("initialPosition")],
      help: "End of the topic to count from: earliest or latest.")
    var initialPosition = "latest"
    @Option(name: [.customShort("m"), .customLong("messagePosition")], help: "Position of the message, starting at 1.")
    var messagePosition = 1

    func run(_ session: AdminSession) async throws {
      let query = [("initialPosition", initialPosition), ("messagePosition", String(messagePosition))]
      guard let found = try await session.messages("\(target.path)/examinemessage", query: query, of: target.topic)
      else {
        throw CommandFailure("\(target.topic.name) has no message number \(messagePosition)")
      }
      try StoredMessage.print(found, json: target.options.json)
    }
  }

  struct BacklogSize: AdminVerb {
    static let configuration = CommandConfiguration.verb(
      "get-backlog-size", "Show the backlog size, in bytes, from a message to the end of the topic.",
      example: "topics get-backlog-size demo/orders/created --messageId 12:0")
    @OptionGroup var target: TopicTarget
    @Option(
      name: [.customShort("m"), .customLong("messageId"), .customLong("message-id")], parsing: .unconditional,
      help: "Message id: earliest, latest or ledger:entry.")
    var messageID: String

    func run(_ session: AdminSession) async throws {
      let size = try await session.send(.put("\(target.path)/backlogSize", .object(MessageIDArgument.json(messageID))))
      print(size.text)
    }
  }
}

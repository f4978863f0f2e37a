import Commands
import FoundationEssentials

/// Verbs that `meridian topics` and `meridian subscriptions` share, named and flagged as in pulsar-admin.
enum SubscriptionVerbs {
  static let all: [any ParsableCommand.Type] = [
    Reset.self, Skip.self, Clear.self, Expire.self, ExpireAll.self, Peek.self, GetReplicated.self, SetReplicated.self,
  ]

  struct Reset: AdminChange {
    static let configuration = CommandConfiguration.verb(
      "reset-cursor", "Move a subscription to a message or a time.",
      example: "topics reset-cursor demo/orders/created -s billing --time 10m")
    @OptionGroup var target: SubscriptionTarget
    @Option(
      name: .shortAndLong,
      help: """
        A timestamp such as 2026-01-31T12:00:00Z, or how far back to move the subscription: seconds, or a duration \
        such as 10m, 3h, 2d, 5w.
        """)
    var time: ResetTime?
    @Option(
      name: [.customShort("m"), .customLong("messageId"), .customLong("message-id")], parsing: .unconditional,
      help: "Message id: earliest, latest or ledger:entry.")
    var messageID: String?
    @Flag(
      name: [.customShort("e"), .customLong("exclude-reset-position")],
      help: "Start after the message given by --messageId instead of at that message.")
    var excludesPosition = false

    func call() throws -> AdminCall {
      let path = "\(target.path)/resetcursor"
      switch (time, messageID) {
      case (let time?, nil):
        guard let ms = time.ms(nowMs: Int64(Date().timeIntervalSince1970 * 1000)) else {
          throw ValidationError(
            "--time is in the future; check its time zone, or use --messageId latest to skip all messages")
        }
        return .post("\(path)/\(ms)")
      case (nil, let messageID?):
        return .post(path, .object(try MessageIDArgument.json(messageID, isExcluded: excludesPosition)))
      default: throw ValidationError("specify either --time or --messageId")
      }
    }
  }

  struct Skip: AdminChange {
    static let configuration = CommandConfiguration.verb(
      "skip", "Skip messages of a subscription.", example: "topics skip demo/orders/created -s billing --count 10")
    @OptionGroup var target: SubscriptionTarget
    @Option(name: [.customShort("n"), .customLong("count")], help: "Number of messages.") var count: Int

    func call() -> AdminCall { .post("\(target.path)/skip/\(count)") }
  }

  struct Clear: AdminChange {
    static let configuration = CommandConfiguration.verb(
      "clear-backlog", "Skip the whole backlog of a subscription.",
      example: "topics clear-backlog demo/orders/created -s billing")
    @OptionGroup var target: SubscriptionTarget

    func call() -> AdminCall { .post("\(target.path)/skip_all") }
  }

  /// How old messages must be to be acknowledged.
  struct Age: ParsableArguments {
    @Option(
      name: [.customShort("t"), .customLong("expireTime"), .customLong("expire-time")],
      help: ArgumentHelp("Message age: seconds, or a duration such as 100m, 3h, 2d, 5w.", valueName: "age"))
    var age: RelativeTime
  }

  struct Expire: AdminChange {
    static let configuration = CommandConfiguration.verb(
      "expire-messages", "Expire a subscription's messages that are older than a given age.",
      example: "topics expire-messages demo/orders/created -s billing --expireTime 3600")
    @OptionGroup var target: SubscriptionTarget
    @OptionGroup var limit: Age

    func call() -> AdminCall { .post("\(target.path)/expireMessages/\(limit.age.seconds)") }
  }

  struct ExpireAll: AdminChange {
    static let configuration = CommandConfiguration.verb(
      "expire-messages-all-subscriptions", "Expire messages older than a given age in every subscription of a topic.",
      example: "topics expire-messages-all-subscriptions demo/orders/created --expireTime 2d")
    @OptionGroup var target: TopicTarget
    @OptionGroup var limit: Age

    func call() -> AdminCall { .post("\(target.path)/all_subscription/expireMessages/\(limit.age.seconds)") }
  }

  struct GetReplicated: AdminVerb {
    static let configuration: CommandConfiguration = .verb(
      "get-replicated-subscription-status", "Show whether a subscription is replicated to other regions.",
      example: "topics get-replicated-subscription-status demo/orders/created -s billing")
    @OptionGroup var target: SubscriptionTarget
    @OptionGroup var tables: TableOptions = TableOptions(.fields)

    func run(_ session: AdminSession) async throws {
      try await session.printObject(
        .get("\(target.path)/replicatedSubscriptionStatus"), json: target.options.json, layout: tables.layout)
    }
  }

  struct SetReplicated: AdminChange {
    static let configuration: CommandConfiguration = .verb(
      "set-replicated-subscription-status", "Start or stop replicating a subscription to other regions.",
      example: "topics set-replicated-subscription-status demo/orders/created -s billing --enable")
    @OptionGroup var target: SubscriptionTarget
    @Flag(name: .shortAndLong, help: "Replicate the subscription.") var enable: Bool = false
    @Flag(name: .shortAndLong, help: "Stop replicating the subscription.") var disable: Bool = false

    func call() throws -> AdminCall {
      guard enable != disable else { throw ValidationError("specify either --enable or --disable") }
      return .post("\(target.path)/replicatedSubscriptionStatus", .bool(enable))
    }
  }

  struct Peek: AdminVerb {
    static let configuration = CommandConfiguration.verb(
      "peek-messages", "Show messages in a subscription's backlog without consuming them.",
      example: "topics peek-messages demo/orders/created -s billing --count 5")
    @OptionGroup var target: SubscriptionTarget
    @Option(name: [.customShort("n"), .customLong("count")], help: "Maximum number of messages.") var count = 1
    @Flag(
      name: [.customLong("ssm", withSingleDash: true), .customLong("show-server-marker")],
      help: "Include the brokers' internal marker messages.")
    var showsMarkers = false

    func validate() throws {
      guard count > 0 else { throw ValidationError("--count must be 1 or more") }
    }

    func run(_ session: AdminSession) async throws {
      var messages: [StoredMessage] = []
      var entry = 1
      while messages.count < count {
        guard
          let found = try await session.messages(
            "\(target.path)/position/\(entry)", of: target.topic, subscription: target.subscription)
        else { break }
        messages += found.filter { showsMarkers || !$0.isMarker }
        entry += 1
      }
      try StoredMessage.print(Array(messages.prefix(count)), json: target.options.json)
    }
  }
}

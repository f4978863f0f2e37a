import Commands

/// Verbs for the quotas of a backlog, of which a target has one by size and one by age.
enum BacklogQuotaVerbs<Target: PolicyTarget> {
  static var all: [any ParsableCommand.Type] { [Get.self, Set.self, Remove.self] }

  struct Get: AdminShow {
    static var configuration: CommandConfiguration {
      .verb(
        "get-backlog-quotas", "Show the backlog quotas.",
        example: "\(Target.noun) get-backlog-quotas \(Target.example)", aliases: ["get-backlog-quota"])
    }
    @OptionGroup var target: Target
    @OptionGroup var view: Target.View
    @OptionGroup var tables: TableOptions = TableOptions(.fields)

    var call: AdminCall { .get("\(target.path)/backlogQuotaMap", query: view.query) }
  }

  struct Set: AdminChange {
    static var configuration: CommandConfiguration {
      .verb(
        "set-backlog-quota", "Set a backlog quota by size or by age.",
        example: "\(Target.noun) set-backlog-quota \(Target.example) --limit 10G --policy producer_exception")
    }
    @OptionGroup var target: Target
    @OptionGroup var scope: Target.Scope
    @Option(
      name: .shortAndLong, parsing: .unconditional,
      help: "Size limit in bytes, or with a unit such as 10M or 16G; -1 is unlimited.") var limit = "-1"
    @Option(
      name: [.customLong("limitTime"), .customLong("lt", withSingleDash: true)], parsing: .unconditional,
      help: "Age limit in seconds, or with a unit such as 3h or 2d; -1 is unlimited.")
    var limitTime = "-1"
    @Option(name: .shortAndLong, help: "Action when the quota is reached.") var policy: BacklogQuotaAction
    @Option(name: .shortAndLong, help: "Type of the quota.") var type = BacklogQuotaKind.destinationStorage

    func call() throws -> AdminCall {
      .post(
        "\(target.path)/backlogQuota", query: [("backlogQuotaType", type.rawValue)] + scope.query,
        .object([
          "limitSize": .integer(try RetentionArgument.bytes(limit)),
          "limitTime": .integer(try RetentionArgument.seconds(limitTime)), "policy": .string(policy.rawValue),
        ]))
    }
  }

  struct Remove: AdminChange {
    static var configuration: CommandConfiguration {
      .verb(
        "remove-backlog-quota", "Reset a backlog quota to \(Target.above).",
        example: "\(Target.noun) remove-backlog-quota \(Target.example)")
    }
    @OptionGroup var target: Target
    @OptionGroup var scope: Target.Scope
    @Option(name: .shortAndLong, help: "Type of the quota.") var type = BacklogQuotaKind.destinationStorage

    func call() -> AdminCall {
      .delete("\(target.path)/backlogQuota", query: [("backlogQuotaType", type.rawValue)] + scope.query)
    }
  }
}

/// What happens when a backlog reaches its quota.
enum BacklogQuotaAction: String, CaseIterable, ExpressibleByArgument {
  case hold = "producer_request_hold"
  case refuse = "producer_exception"
  case evict = "consumer_backlog_eviction"
}

/// What a quota limits.
enum BacklogQuotaKind: String, CaseIterable, ExpressibleByArgument {
  case destinationStorage = "destination_storage"
  case messageAge = "message_age"
}

import Catalog
import Commands

/// `get-`, `set-` and `remove-` of every policy that ``PolicyTable`` gives verbs for this target.
enum PolicyCommands<Target: PolicyTarget> {
  /// The heading under which help lists a policy. The words in its command name decide.
  enum Section {
    case replication, storage, clients

    fileprivate init(name: String) {
      func has(_ words: String...) -> Bool { words.contains { name.contains($0) } }
      let isStorage: Bool = has("offload", "retention", "persistence", "ttl", "compaction", "inactive")
      self = has("replicat", "link") ? .replication : isStorage ? .storage : .clients
    }
  }

  static func verbs(in section: Section) -> [Verb] {
    PolicyTable.all.filter { Target.names(of: $0.facts).0.map { Section(name: $0) } == section }.flatMap {
      verbs(of: $0.facts)
    }
  }

  private static func verbs(of policy: PolicyFacts) -> [Verb] {
    guard let verb = policy.verb, case (let name?, let path?) = Target.names(of: policy) else { return [] }
    func help(_ action: String, _ abstract: String, flags: String = "") -> CommandConfiguration {
      .verb("\(action)-\(name)", abstract, example: "\(Target.noun) \(action)-\(name) \(Target.example)\(flags)")
    }
    func set<Options: PolicyOptions>(_ options: @autoclosure @escaping @Sendable () -> Options) -> Verb {
      Verb(help("set", "Set \(policy.summary).", flags: " \(verb.example)")) {
        var command = Set<Options>(path: path)
        command.policy = options()
        return command
      }
    }
    let setter =
      switch verb.flags {
      case .limit(let letter): set(LimitOptions(name, letter))
      case .toggle(let field): set(ToggleOptions(of: field))
      case .publishRate: set(PublishRateOptions())
      case .dispatchRate: set(DispatchRateOptions())
      case .subscribeRate: set(SubscribeRateOptions())
      case .persistence: set(PersistenceOptions())
      case .retention: set(RetentionOptions())
      case .timeToLive: set(MessageTTLOptions())
      case .compactionThreshold: set(CompactionThresholdOptions())
      case .minutes: set(SubscriptionExpirationOptions())
      case .messageSize: set(MaxMessageSizeOptions())
      case .inactiveTopics: set(InactiveTopicOptions())
      case .delayedDelivery: set(DelayedDeliveryOptions())
      case .topicCreation: set(AutoTopicCreationOptions())
      case .schemaCompatibility: set(SchemaCompatibilityOptions())
      case .subscriptionTypes: set(SubscriptionTypesOptions())
      case .offloadSize: set(OffloadSizeOptions())
      case .offloadAge: set(OffloadAgeOptions())
      case .offloadLag: set(OffloadLagOptions())
      case .offloadPolicies: set(OffloadPolicyOptions())
      case .replicationQuorum: set(ReplicationQuorumOptions())
      case .replicationBacklogLimit: set(ReplicationBacklogLimitOptions())
      case .replicationBandwidth: set(ReplicationBandwidthOptions())
      case .replicationWeight: set(ReplicationWeightOptions())
      case .lagTarget: set(LagTargetOptions())
      case .replicationStartTime: set(ReplicationStartTimeOptions())
      }
    return [
      Verb(help("get", "Show \(policy.summary).")) { Get(path: path) }, setter,
      Verb(help("remove", "Reset \(policy.summary) to \(Target.above).")) { Remove(path: path) },
    ]
  }

  struct Get: AdminShow, ListedCommand {
    var commandName: String?
    var path = ""
    @OptionGroup() var target: Target
    @OptionGroup() var view: Target.View
    @OptionGroup var tables: TableOptions = TableOptions(.fields)

    var call: AdminCall { .get("\(target.path)/\(path)", query: view.query) }
  }

  struct Set<Options: PolicyOptions>: AdminChange, ListedCommand {
    var commandName: String?
    var path = ""
    @OptionGroup() var target: Target
    @OptionGroup() var scope: Target.Scope
    @OptionGroup() var policy: Options

    func call() throws -> AdminCall { .post("\(target.path)/\(path)", query: scope.query, try policy.body) }
  }

  struct Remove: AdminChange, ListedCommand {
    var commandName: String?
    var path = ""
    @OptionGroup() var target: Target
    @OptionGroup() var scope: Target.Scope

    func call() -> AdminCall { .delete("\(target.path)/\(path)", query: scope.query) }
  }
}

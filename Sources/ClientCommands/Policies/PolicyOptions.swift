import JSONCoding
import Commands

/// The flags that make up the value of a policy; their names are pulsar-admin's.
protocol PolicyOptions: ParsableArguments {
  var body: JSONValue { get throws }
}

/// A limit that is one number.
struct LimitOptions: PolicyOptions {
  @Option var limit: Int64

  var body: JSONValue { .integer(limit) }
}

extension LimitOptions {
  init(_ name: String, _ letter: Character) {
    _limit = Option(name: [.customShort(letter), .customLong(name)], help: "Limit to set; 0 means unlimited.")
  }
}

/// A policy that is on or off.
struct ToggleOptions: PolicyOptions {
  /// The field of the value that says it; nil: the value itself.
  var field: String?
  @Flag(name: .shortAndLong, help: "Enable the policy.") var enable = false
  @Flag(name: .shortAndLong, help: "Disable the policy.") var disable = false

  func validate() throws {
    guard enable != disable else { throw ValidationError("specify either --enable or --disable") }
  }

  var body: JSONValue { field.map { .object([$0: .bool(enable)]) } ?? .bool(enable) }
}

extension ToggleOptions {
  init(of field: String?) { self.field = field }
}

/// What clients may publish to a topic.
struct PublishRateOptions: PolicyOptions {
  @Option(
    name: [.customShort("m"), .customLong("msg-publish-rate")], parsing: .unconditional,
    help: "Messages per second; -1 is unlimited.")
  var messages: Int64 = -1
  @Option(
    name: [.customShort("b"), .customLong("byte-publish-rate")], parsing: .unconditional,
    help: "Bytes per second, such as 500k or 10M; -1 is unlimited.")
  var bytes = ByteLimitArgument(-1)

  var body: JSONValue {
    .object(["publishThrottlingRateInMsg": .integer(messages), "publishThrottlingRateInByte": .integer(bytes.count)])
  }
}

/// The options that all dispatch rates share.
struct DispatchRateOptions: PolicyOptions {
  @Option(
    name: [.customLong("md", withSingleDash: true), .customLong("msg-dispatch-rate")], parsing: .unconditional,
    help: "Messages per period; -1 is unlimited.")
  var messages: Int64 = -1
  @Option(
    name: [.customLong("bd", withSingleDash: true), .customLong("byte-dispatch-rate")], parsing: .unconditional,
    help: "Bytes per period, such as 500k or 10M; -1 is unlimited.")
  var bytes = ByteLimitArgument(-1)
  @Option(
    name: [.customLong("dt", withSingleDash: true), .customLong("dispatch-rate-period")],
    help: "Length of the period in seconds.")
  var period: Int64 = 1
  @Flag(
    name: [.customLong("rp", withSingleDash: true), .customLong("relative-to-publish-rate")],
    help: "Add the topic's current publish rate to the dispatch limits, instead of treating them as absolute rates.")
  var isRelative = false

  var body: JSONValue {
    .object([
      "dispatchThrottlingRateInMsg": .integer(messages), "dispatchThrottlingRateInByte": .integer(bytes.count),
      "ratePeriodInSecond": .integer(period), "relativeToPublishRate": .bool(isRelative),
    ])
  }
}

/// How often a consumer may subscribe.
struct SubscribeRateOptions: PolicyOptions {
  @Option(
    name: [.customLong("sr", withSingleDash: true), .customLong("subscribe-rate")], parsing: .unconditional,
    help: "Maximum number of subscribe requests per period; -1 is unlimited.")
  var attempts: Int64 = -1
  @Option(
    name: [.customLong("st", withSingleDash: true), .customLong("subscribe-rate-period")],
    help: "Length of the period in seconds.")
  var period: Int64 = 30

  var body: JSONValue {
    .object(["subscribeThrottlingRatePerConsumer": .integer(attempts), "ratePeriodInSecond": .integer(period)])
  }
}

/// How many bookies hold an entry.
struct PersistenceOptions: PolicyOptions {
  @Option(
    name: [.customShort("e"), .customLong("bookkeeper-ensemble")],
    help: "Ensemble size: the number of bookies per ledger.")
  var ensemble: Int64 = 2
  @Option(
    name: [.customShort("w"), .customLong("bookkeeper-write-quorum")],
    help: "Write quorum: the number of replicas of each entry.")
  var writeQuorum: Int64 = 2
  @Option(
    name: [.customShort("a"), .customLong("bookkeeper-ack-quorum")],
    help: "Ack quorum: the number of replicas synced before an entry is acknowledged.")
  var ackQuorum: Int64 = 2
  @Option(
    name: [.customShort("r"), .customLong("ml-mark-delete-max-rate")],
    help: "Maximum number of times per second that a cursor's position is saved; 0 uses the broker's default.")
  var markDeleteRate: Double = 0

  var body: JSONValue {
    .object([
      "bookkeeperEnsemble": .integer(ensemble), "bookkeeperWriteQuorum": .integer(writeQuorum),
      "bookkeeperAckQuorum": .integer(ackQuorum), "managedLedgerMaxMarkDeleteRate": .number(markDeleteRate),
    ])
  }
}

import JSONCoding
import Commands
import Inputs

// How long messages, subscriptions and topics are kept, and what makes them.

struct RetentionOptions: PolicyOptions {
  @Option(
    name: .shortAndLong, parsing: .unconditional,
    help: "Seconds, or 100m, 3h, 2d, 5w; 0 keeps nothing, -1 keeps for ever.")
  var time: String
  @Option(
    name: .shortAndLong, parsing: .unconditional,
    help: "Bytes, or 10M, 16G, 3T; 0 keeps nothing, -1 is no limit.")
  var size: String

  var body: JSONValue {
    get throws {
      .object([
        "retentionTimeInMinutes": .integer(try RetentionArgument.minutes(time)),
        "retentionSizeInMB": .integer(try RetentionArgument.mebibytes(size)),
      ])
    }
  }
}

struct MessageTTLOptions: PolicyOptions {
  @Option(
    name: [
      .customLong("messageTTL"), .customLong("ttl"), .customLong("ttl", withSingleDash: true), .customShort("t"),
    ],
    help: ArgumentHelp("Seconds, or 100m, 3h, 2d, 5w; 0 turns it off.", valueName: "time"))
  var ttl: RelativeTime

  var body: JSONValue { .integer(ttl.seconds) }
}

struct SubscriptionExpirationOptions: PolicyOptions {
  @Option(
    name: .shortAndLong, help: "10m, 3h, 2d or 5w; 0 is never. A number needs its unit: pulsar-admin takes minutes.")
  var time: String

  var body: JSONValue {
    get throws {
      let seconds = try Arguments.read("--time", time) { text throws(InputError) -> Int64 in
        guard let count = Int64(text.trimmed), count != 0 else { return try RelativeTime(reading: text).seconds }
        throw InputError("\(text.shown) lacks its unit", write: "\(count)m for minutes, or \(count)d")
      }
      guard seconds == 0 || seconds >= 60 else {
        throw ValidationError("--time \(time) is less than a minute, and it counts in minutes")
      }
      return .integer((seconds + 59) / 60)
    }
  }
}

struct InactiveTopicOptions: PolicyOptions {
  enum Mode: String, CaseIterable, ExpressibleByArgument {
    case withoutSubscriptions = "delete_when_no_subscriptions"
    case caughtUp = "delete_when_subscriptions_caught_up"
  }

  @Flag(name: [.customShort("e"), .customLong("enable-delete-while-inactive")], help: "Delete them.")
  var enable = false
  @Flag(name: [.customShort("d"), .customLong("disable-delete-while-inactive")], help: "Keep them.")
  var disable = false
  @Option(
    name: [.customShort("t"), .customLong("max-inactive-duration")], help: "After how long: seconds, or 10m, 3h, 2d.")
  var time: RelativeTime
  @Option(name: [.customShort("m"), .customLong("delete-mode")], help: "Which of them.") var mode: Mode

  func validate() throws {
    guard enable != disable else {
      throw ValidationError("give either --enable-delete-while-inactive or --disable-delete-while-inactive")
    }
  }

  var body: JSONValue {
    .object([
      "inactiveTopicDeleteMode": .string(mode.rawValue), "maxInactiveDurationSeconds": .integer(time.seconds),
      "deleteWhileInactive": .bool(enable),
    ])
  }
}

struct DelayedDeliveryOptions: PolicyOptions {
  @Flag(name: .shortAndLong, help: "Yes.") var enable = false
  @Flag(name: .shortAndLong, help: "No: they are delivered at once.") var disable = false
  @Option(
    name: [.customLong("maxDelay"), .customLong("md", withSingleDash: true)],
    help: ArgumentHelp("How long at most; 0 is no limit.", valueName: "duration"))
  var maxDelay: DurationArgument?
  @Option(
    name: .shortAndLong,
    help: ArgumentHelp("For pulsar-admin's scripts: messages come when they are due.", valueName: "duration"))
  var time: DurationArgument?

  func validate() throws {
    guard enable != disable else { throw ValidationError("give either --enable or --disable") }
  }

  var body: JSONValue {
    .object([
      "active": .bool(enable), "tickTime": .integer(time?.milliseconds ?? 1000),
      "maxDeliveryDelayInMillis": .integer(maxDelay?.milliseconds ?? 0),
    ])
  }
}

extension DurationArgument {
  fileprivate var milliseconds: Int64 { amount.nanoseconds / 1_000_000 }
}

struct AutoTopicCreationOptions: PolicyOptions {
  enum Kind: String, CaseIterable, ExpressibleByArgument {
    case partitioned
    case single = "non-partitioned"
  }

  @Flag(name: .shortAndLong, help: "Yes.") var enable = false
  @Flag(name: .shortAndLong, help: "No.") var disable = false
  @Option(name: .shortAndLong, help: "Which topics are made.") var type = Kind.single
  @Option(name: [.customShort("n"), .customLong("num-partitions")], help: "Partitions of such a topic.")
  var partitions: Int64?

  func validate() throws {
    guard enable != disable else { throw ValidationError("give either --enable or --disable") }
    guard partitions == nil || type == .partitioned else {
      throw ValidationError("--num-partitions needs --type partitioned")
    }
  }

  var body: JSONValue {
    guard enable else { return .object(["allowAutoTopicCreation": .bool(false)]) }
    return .object([
      "allowAutoTopicCreation": .bool(true), "topicType": .string(type.rawValue),
      "defaultNumPartitions": partitions.map { JSONValue.integer($0) } ?? .null,
    ])
  }
}

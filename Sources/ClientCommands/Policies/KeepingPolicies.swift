import JSONCoding
import Commands
import Inputs

// How long messages, subscriptions and topics are kept, and what makes them.

struct RetentionOptions: PolicyOptions {
  @Option(
    name: .shortAndLong, parsing: .unconditional,
    help: "Retention time in seconds, or a duration such as 3h or 2d; 0 keeps nothing, -1 keeps forever.")
  var time: String
  @Option(
    name: .shortAndLong, parsing: .unconditional,
    help: "Retention size in bytes, or a size such as 10M or 16G; 0 keeps nothing, -1 is unlimited.")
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
    help: ArgumentHelp("Time to live in seconds, or a duration such as 3h or 2d; 0 disables it.", valueName: "time"))
  var ttl: RelativeTime

  var body: JSONValue { .integer(ttl.seconds) }
}

struct SubscriptionExpirationOptions: PolicyOptions {
  @Option(
    name: .shortAndLong, help: "Expiration time with a unit, such as 10m or 2d; 0 means never.")
  var time: String

  var body: JSONValue {
    get throws {
      let seconds = try Arguments.read("--time", time) { text throws(InputError) -> Int64 in
        guard let count = Int64(text.trimmed), count != 0 else { return try RelativeTime(reading: text).seconds }
        throw InputError("\(text.shown) is missing a unit", write: "\(count)m for minutes, or \(count)d")
      }
      guard seconds == 0 || seconds >= 60 else {
        throw ValidationError("--time \(time) is less than the minimum of one minute")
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

  @Flag(name: [.customShort("e"), .customLong("enable-delete-while-inactive")], help: "Delete inactive topics.")
  var enable = false
  @Flag(name: [.customShort("d"), .customLong("disable-delete-while-inactive")], help: "Keep inactive topics.")
  var disable = false
  @Option(
    name: [.customShort("t"), .customLong("max-inactive-duration")],
    help: "How long a topic must be inactive before it is deleted, in seconds or as a duration such as 10m or 2d.")
  var time: RelativeTime
  @Option(
    name: [.customShort("m"), .customLong("delete-mode")], help: "Condition under which an inactive topic is deleted.")
  var mode: Mode

  func validate() throws {
    guard enable != disable else {
      throw ValidationError("specify either --enable-delete-while-inactive or --disable-delete-while-inactive")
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
  @Flag(name: .shortAndLong, help: "Enable delayed delivery.") var enable = false
  @Flag(name: .shortAndLong, help: "Deliver delayed messages immediately.") var disable = false
  @Option(
    name: [.customLong("maxDelay"), .customLong("md", withSingleDash: true)],
    help: ArgumentHelp("Maximum delay; 0 is unlimited.", valueName: "duration"))
  var maxDelay: DurationArgument?
  @Option(
    name: .shortAndLong,
    help: ArgumentHelp("Tick time. Accepted for compatibility with pulsar-admin, and ignored.", valueName: "duration"))
  var time: DurationArgument?

  func validate() throws {
    guard enable != disable else { throw ValidationError("specify either --enable or --disable") }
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

  @Flag(name: .shortAndLong, help: "Create topics automatically.") var enable = false
  @Flag(name: .shortAndLong, help: "Do not create topics automatically.") var disable = false
  @Option(name: .shortAndLong, help: "Type of automatically created topics.") var type = Kind.single
  @Option(
    name: [.customShort("n"), .customLong("num-partitions")],
    help: "Number of partitions of automatically created topics.")
  var partitions: Int64?

  func validate() throws {
    guard enable != disable else { throw ValidationError("specify either --enable or --disable") }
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

import Bytes
import Catalog
import EventLoops
import JSONCoding
import Schemas
import TestSupport
import Testing

@testable import GeoReplication

private func parse<Value: Decodable>(_ text: String) throws -> Value {
  try PolicyJSON.decode(Value.self, from: Array(text.utf8), what: "test data")
}

@Suite(.oneCore) struct AvroCodecTests {
  private let codec: AvroCodec

  init() throws {
    let schema = """
      {"type": "record", "name": "R", "fields": [
        {"name": "a", "type": "long"}, {"name": "b", "type": ["null", "string"]}, {"name": "c", "type": "int"},
        {"name": "d", "type": ["null", {"type": "array", "items": {"type": "enum", "name": "E", "symbols": ["X", "Y"]}}]},
        {"name": "e", "type": ["null", {"type": "map", "values": "double"}]}, {"name": "f", "type": ["null", "R"]}]}
      """
    codec = try AvroCodec(schema: Array(schema.utf8))
  }

  @Test func followsTheSpecification() throws {
    let value: JSONValue = try parse(#"{"a": 64, "b": "hi", "c": -2, "d": ["Y"]}"#)
    #expect(try codec.encode(value) == [0x80, 1, 2, 4, 0x68, 0x69, 3, 2, 2, 2, 0, 0, 0])
    #expect(try codec.decode([0x80, 1, 2, 4, 0x68, 0x69, 3, 2, 1, 2, 2, 0, 0, 0]) == value, "a block with its size")
    #expect(throws: BrokerError.self) { try codec.encode(parse(#"{"c": 2147483648}"#)) }
    #expect(throws: BrokerError.self) { try codec.encode(parse(#"{"d": ["Z"]}"#)) }
  }

  @Test func valuesRoundTripAndDamageIsNoticed() throws {
    var random = SeededGenerator(seed: 36)
    var value: JSONValue?
    for round in 0..<500 {
      var fields: NameMap<JSONValue> = [
        "a": .integer(Int64(bitPattern: random.next()) >> (round % 64)), "b": .string("é\(random.next())"),
        "c": .integer(Int64(round)), "e": .object(["k": .number(.random(in: 1...9, using: &random))]),
      ]
      fields["f"] = round % 4 == 0 ? nil : value
      value = .object(fields)
      var bytes = try codec.encode(.object(fields))
      #expect(try codec.decode(bytes) == value)
      let index = Int.random(in: bytes.indices, using: &random)
      #expect(throws: BrokerError.self) { try codec.decode(Array(bytes[..<index])) }
      bytes[index] ^= UInt8.random(in: 1...255, using: &random)
      _ = try? codec.decode(bytes)
    }
  }

  @Test(arguments: [
    #"{"type": "array", "items": "null"}"#, #"{"type": "record", "name": "R", "fields": [{"name": "r", "type": "R"}]}"#,
  ])
  func endlessDataIsRefused(schema: String) throws {
    let codec = try AvroCodec(schema: Array(schema.utf8))
    #expect(throws: BrokerError.self) { try codec.decode([0xfe, 0xff, 0xff, 0xff, 0xff, 0x7f, 0]) }
  }
}

@Suite(.oneCore) struct PulsarPolicyTests {
  private let topic: TopicName

  init() throws { topic = try TopicName("t") }

  private func event(ttl: Int64, at ms: Int64) -> PulsarPolicyEvent {
    PulsarPolicyEvent(
      topic: topic, fields: PulsarPolicyFields(["messageTTLInSeconds": .integer(ttl)]),
      stamp: PolicyStamp(timeMs: ms, region: "java"))
  }

  private func local(_ text: String, at ms: Int64) throws -> GlobalTopicPolicies {
    GlobalTopicPolicies(topic: "\(topic)", policies: try parse(text), stamp: PolicyStamp(timeMs: ms, region: "us"))
  }

  @Test func onlyGlobalEventsOfTheNamespaceCount() throws {
    func tombstone(_ key: String, at ms: Int64 = 1) throws -> PulsarPolicyEvent? {
      try PulsarPolicyEvent(key: key, value: nil, in: .publicDefault, stamp: PolicyStamp(timeMs: ms, region: "java"))
    }
    #expect(try tombstone("\(topic)") == nil)
    #expect(try tombstone("__G__\(topic)")?.fields == PulsarPolicyFields())
    #expect(throws: BrokerError.self) { try tombstone("__G__persistent://other/ns/t") }
    #expect(throws: BrokerError.self) { try tombstone("__G__\(topic)", at: .max) }
  }

  @Test func eachSideKeepsWhatIsNotShared() throws {
    let own: TopicPolicies = try parse(
      #"{"replicationClusters": ["us"], "properties": {"a": "b"}, "dispatchRateBySubscription": {"s": {}}}"#)
    var fields = PulsarPolicyFields(
      try parse(#"{"replicationClusters": ["java"], "shadowTopics": ["x"], "maxMessageSize": 5}"#))
    try fields.update(from: own, for: "java")
    #expect(fields.values["replicationClusters"] == .array([.string("java")]), "Pulsar would delete the topic")
    #expect(fields.values["shadowTopics"] != nil && fields.values["maxMessageSize"] == nil)
    #expect(try fields.applied(to: own, from: "java") == own)
  }

  @Test(arguments: [true, false]) func anExpiryCrossesOnlyIfPulsarHasThatPolicy(hasIt: Bool) throws {
    let name = "subscriptionExpirationTimeInMinutes"
    let text =
      #"{"type": "record", "name": "R", "fields": [{"name": "\#(hasIt ? name : "x")", "type": ["null", "int"]}]}"#
    let (schema, own) = (try AvroCodec(schema: Array(text.utf8)), try local(#"{"\#(name)": 55}"#, at: 5))
    let unset = try PulsarPolicyFields(schema: schema).applied(to: own.policies, from: "java")
    #expect(unset.subscriptionExpirationTimeMinutes == (hasIt ? nil : 55))
    let step = try PulsarPolicyLog(of: "java", schema: schema).step(for: topic, local: own)
    #expect((step != nil) == hasIt)
    guard case .publish(let written)? = step else { return }
    let read = PulsarPolicyFields(written.fields.values, schema: schema)
    #expect(try read.applied(to: TopicPolicies(), from: "java") == own.policies)
  }

  @Test func theLaterChangeWinsAndIsWrittenOnce() throws {
    var log = PulsarPolicyLog(of: "java")
    #expect(try log.step(for: topic, local: local("{}", at: 5)) == nil)
    log.append(event(ttl: 1, at: 10), isFromMeridian: false)
    #expect(try log.step(for: topic, local: nil) == .adopt(event(ttl: 1, at: 10)))
    #expect(try log.step(for: topic, local: local("{}", at: 5)) == .adopt(event(ttl: 1, at: 10)))
    let later = try local(#"{"messageTTLInSeconds": 2}"#, at: 20)
    guard case .publish(let written)? = try log.step(for: topic, local: later) else { throw LinkError("not published") }
    #expect(written.fields.values["messageTTLInSeconds"] == .integer(2))
    log.append(written, isFromMeridian: true)
    #expect(try log.step(for: topic, local: later) == nil)
    log.append(event(ttl: 3, at: 12), isFromMeridian: false)
    #expect(try log.step(for: topic, local: later) == .adopt(event(ttl: 3, at: 21)), "Pulsar's clock is behind")
  }

  @Test func extremeTimesOfEventsDoNotOverflow() throws {
    var log = PulsarPolicyLog(of: "java")
    log.append(event(ttl: 1, at: .min), isFromMeridian: true)
    #expect(try log.step(for: topic, local: nil) == .adopt(event(ttl: 1, at: .min)))
    log.append(event(ttl: 2, at: .max), isFromMeridian: false)
    log.append(event(ttl: 3, at: 10), isFromMeridian: false)
    #expect(try log.step(for: topic, local: nil) == .adopt(event(ttl: 3, at: .max)))
  }

  @Test func jobsAreBoundedRepeatedAndRetried() {
    var schedule = MirrorSchedule()
    let (job, now) = (MirrorSchedule.Job.policies(.publicDefault), NIODeadline.now())
    for index in 0..<9 { schedule.request(.partitions(topic.partition(index))) }
    schedule.request(job)
    #expect(schedule.start().count == MirrorSchedule.maximumRunning + 1)
    schedule.request(job)
    #expect(schedule.start() == [])
    schedule.finished(job)
    #expect(schedule.start() == [job])
    let isNew = [schedule.note("refused", of: job, now: now), schedule.note("refused", of: job, now: now)]
    #expect(isNew == [true, false] && schedule.problems == ["refused"])
    schedule.finished(job)
    schedule.requestRetries(now: now + .seconds(1))
    #expect(schedule.start() == [])
    schedule.requestRetries(now: now + .seconds(2))
    #expect(schedule.start() == [job])
    for seconds: Int64 in [90, 99] {
      _ = schedule.note("timeout", of: job, isTemporary: true, now: now + .seconds(seconds))
    }
    #expect(schedule.failingSince(job) == now + .seconds(90))
    _ = schedule.note(nil, of: job, now: now)
    #expect(schedule.problems == [])
  }

  @Test func systemTopicsAreKnownByName() throws {
    for name in ["__change_events-partition-1", "t-s__transaction_pending_ack", "pulsar/system/__transaction_log_0"] {
      #expect(try TopicName(name).isSystemTopic)
    }
    for name in ["__mine", "__transaction_log_0"] { #expect(try !TopicName(name).isSystemTopic) }
  }
}

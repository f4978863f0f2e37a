import Failover
import FoundationEssentials
import JSONCoding
import LinkWire
import Protobuf
import Schemas
import Subscriptions
@testable import Broker
@testable import GeoReplication

/// What regions send to each other over links.
enum LinkFuzzing {
  /// The first byte chooses a request by its kind, a reply from 64, and from 128 a body that one of them carries.
  static func link(_ bytes: [UInt8]) throws {
    guard let first = bytes.first else { throw Refusal() }
    let body = Array(bytes.dropFirst())
    if first >= 128 { return try carried(first - 128, body) }
    guard let kind = LinkMessageKind(rawValue: UInt32(first % 64)), let type = requests[kind] else { throw Refusal() }
    try message(type, isReply: first >= 64, body)
  }

  private static let requests: [LinkMessageKind: any LinkMessage.Type] = {
    let types: [any LinkMessage.Type] = [
      LinkGlobalPolicies.self, LinkPolicySync.self, LinkGaps.self, LinkLagReports.self, LinkTrust.self,
      LinkCredentials.self, LinkTopicUse.self, LinkTopicDeletion.self, LinkSubscriptions.self, LinkHomes.self,
      LinkHome.self, LinkStreamBarrier.self, LinkReadPosition.self, LinkTopicOwner.self, LinkRelay.self,
      LinkRouted.self, LinkSchemas.self, LinkSchemaClaim.self, LinkClientQuery.self, LinkOrderTurn.self,
      LinkOwedEntries.self, LinkElection.self, LinkCoordinator.self, LinkRevocationCheck.self,
      LinkProtectionCheck.self,
    ]
    return Dictionary(uniqueKeysWithValues: types.map { ($0.kind, $0) })
  }()

  private static func message<Request: LinkMessage>(_: Request.Type, isReply: Bool, _ bytes: [UInt8]) throws {
    if isReply { return try roundTrip(bytes, { try Request.Reply(serializedBytes: $0) }, { try $0.serializedBytes() }) }
    try roundTrip(bytes, { try Request(serializedBytes: $0) }, { try $0.serializedBytes() })
  }

  private static func carried(_ choice: UInt8, _ bytes: [UInt8]) throws {
    switch choice % 7 {
    case 0: try roundTrip(bytes, { try SubscriptionReport(decoding: $0) }, { $0.encoded })
    case 1:
      // A long reason is shortened, perhaps within a character.
      if case .refused(let reason) = try SubscriptionReply(decoding: bytes), reason.utf8.count > 500 { return }
      try roundTrip(bytes, { try SubscriptionReply(decoding: $0) }, { $0.encoded })
    case 2: try roundTrip(bytes, { try RelayExchange(decoding: $0) }, { try $0.encoded() })
    case 3: try roundTrip(bytes, { try TurnRequest(decoding: $0) }, { try JSON.encode($0) })
    case 4: try roundTrip(bytes, { try OwedEntries(decoding: $0) }, { try JSON.encode($0) })
    case 6:
      try roundTrip(
        bytes, { bytes in try ElectionCoding.decode(LinkElection.with { $0.body = Data(bytes) }, nowMs: 0) },
        { Array(try ElectionCoding.encode($0).body) })
    default:
      let record = try SchemaRecord(LinkSchemaRecord(serializedBytes: bytes))
      let sent = LinkSchemaRecord(record)
      precondition((try? LinkSchemaRecord(SchemaRecord(sent))) == sent, "a schema changes on its way")
      precondition((0...1 << 62).contains(record.version), "the next version would overflow")
    }
  }

  /// A region passes on what it has accepted, so the next region must accept it and read the same.
  static func roundTrip<Value: Equatable>(
    _ bytes: [UInt8], _ decode: ([UInt8]) throws -> Value, _ encode: (Value) throws -> [UInt8]
  ) throws {
    let value = try decode(bytes)
    precondition((try? decode(encode(value))) == value, "it is not read back")
  }
}

import Catalog
import Election
import FoundationEssentials
import LinkWire

/// What the voters of a namespace send to each other.
package typealias VoterMessage = ElectionMessage<NamespaceHome>

/// The form of election messages on a link, and the checks that need no knowledge of the region.
package enum ElectionCoding {
  /// Enough for a full message of the largest mandates.
  package static let maximumBytes: Int = 2 << 20
  private static let maximumHomeBytes: Int = 4096

  package static func encode(_ message: VoterMessage) throws -> LinkElection {
    var link: LinkElection = LinkElection()
    link.body = Data(try PolicyJSON.encode(message))
    return link
  }

  /// A JSON array of the latest messages that fit.
  static func encodeReply(_ messages: [VoterMessage]) throws -> LinkElection {
    var (parts, room): ([[UInt8]], Int) = ([], maximumBytes - 2)
    for message in messages.reversed() {
      let part: [UInt8] = try PolicyJSON.encode(message)
      guard part.count < room else { continue }
      room -= part.count + 1
      parts.append(part)
    }
    let list: [UInt8] = Array(parts.reversed().joined(separator: [UInt8(ascii: ",")]))
    var link: LinkElection = LinkElection()
    link.body = Data([UInt8(ascii: "[")] + list + [UInt8(ascii: "]")])
    return link
  }

  /// Leaves out the items with an invalid name or mandate. Throws if the rest is invalid.
  package static func decode(_ link: LinkElection, nowMs: Int64) throws(PolicyError) -> VoterMessage {
    try checked(parse(link), nowMs: nowMs)
  }

  /// Checks each message as ``decode(_:nowMs:)`` does.
  static func decodeReply(_ link: LinkElection, nowMs: Int64) throws -> [VoterMessage] {
    let messages: [VoterMessage] = try parse(link)
    return try messages.suffix(ElectionMailbox<VoterMessage>.capacity).map { try checked($0, nowMs: nowMs) }
  }

  private static func parse<Value: Decodable>(_ link: LinkElection) throws(PolicyError) -> Value {
    guard link.body.count <= maximumBytes else {
      throw PolicyError(
        .badRequest, "Invalid election message of \(link.body.count) bytes: expected at most \(maximumBytes)")
    }
    return try PolicyJSON.decode(Value.self, from: Array(link.body), what: "election message")
  }

  private static func checked(_ received: VoterMessage, nowMs: Int64) throws(PolicyError) -> VoterMessage {
    let message: VoterMessage = received.keeping { namespace, mandate in
      (try? NamespaceName(namespace)) != nil && mandate.map { isValid($0, nowMs: nowMs) } ?? true
    }
    guard message.isWellFormed else {
      throw PolicyError(.badRequest, "Invalid election message: it has too many items, or a number is out of range")
    }
    return message
  }

  static func isValid(_ mandate: NamespaceMandate, nowMs: Int64) -> Bool {
    let home: NamespaceHome = mandate.home
    let texts: [String] = (home.address?.urls ?? []) + (home.takeover?.regions ?? [])
    return mandate.isWellFormed && mandate.policy.voters.allSatisfy(NamespaceName.isValidPart)
      && texts.reduce(0) { $0 + $1.utf8.count + 3 } <= maximumHomeBytes && home.mayArrive(nowMs: nowMs)
      && (try? home.validate()) != nil
  }
}

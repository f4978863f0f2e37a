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

  /// Leaves out the items with an invalid name or mandate. Throws if the rest is invalid.
  package static func decode(_ link: LinkElection, nowMs: Int64) throws(PolicyError) -> VoterMessage {
    guard link.body.count <= maximumBytes else {
      throw PolicyError(
        .badRequest, "Invalid election message of \(link.body.count) bytes: expected at most \(maximumBytes)")
    }
    let message: VoterMessage = try PolicyJSON.decode(
      VoterMessage.self, from: Array(link.body), what: "election message"
    )
    .keeping { namespace, mandate in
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

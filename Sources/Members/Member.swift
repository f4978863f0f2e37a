/// A process that a region expects to be running.
package struct Member: Codable, Equatable, Sendable {
  package enum Kind: String, Codable, CaseIterable, CodingKeyRepresentable, Sendable {
    case etcd, bookie, broker, proxy
  }

  package enum State: String, Codable, Sendable {
    case up
    case missing
    /// It is running, but none of the processes that need it can reach it.
    case unreachable
    /// It is running, but cannot be relied on.
    case degraded
    /// It is running now, but has crashed repeatedly.
    case crashing
    /// A bookie that may lack entries until auto-recovery has compared its ledgers.
    case recovering
  }

  package let kind: Kind
  package let name: String
  package var version: String?
  package private(set) var state: State = .up
  package private(set) var problem: String?
  /// When the leading broker first saw that it was not up.
  package var sinceMs: Int64?
  /// Where the region's other processes connect to it, as `host:port`.
  package var address: String?
  /// False for an etcd learner, a bookie that takes no writes, and a broker that is stopping.
  package var isInService: Bool = true

  package init(_ kind: Kind, _ name: String, version: String? = nil, address: String? = nil) {
    (self.kind, self.name, self.version, self.address) = (kind, name, version, address)
  }

  package var key: String { "\(kind)/\(name)" }

  package var isDown: Bool { state == .missing || state == .unreachable }

  /// The name of its container or pod: the first label of a host name.
  package var shortName: String {
    let label: Substring = name.prefix { $0 != "." && $0 != ":" }
    return label.hasPrefix("[") || label.allSatisfy(\.isNumber) ? name : String(label)
  }

  package mutating func mark(_ state: State, _ problem: String) { (self.state, self.problem) = (state, problem) }
}

/// The members of a region at one moment: the response to `GET /meridian/v1/members`.
package struct MemberList: Codable, Equatable, Sendable {
  /// A kind of which fewer members have ever started than are expected.
  package struct Shortage: Codable, Equatable, Sendable {
    package let kind: Member.Kind
    package let known: Int
    package let expected: Int
    package var sinceMs: Int64?
  }

  /// Begins an ``etcdProblem`` that is caused by etcd's access control.
  package static let denied: String = "access was denied: "

  package var asOfMs: Int64
  package var members: [Member]
  package var shortages: [Shortage] = []
  /// `NOSPACE` and `CORRUPT`.
  package var etcdAlarms: [String] = []
  /// Why the etcd members are not listed.
  package var etcdProblem: String?
  /// Why the other members are not listed.
  package var metadataProblem: String?
  /// The running brokers that are too old to enforce the region's token revocations; nil if there are none.
  package var acceptRevokedTokens: [String]?

  package init(asOfMs: Int64, members: [Member] = []) { (self.asOfMs, self.members) = (asOfMs, members) }

  /// The member with this full or short name; nil if there is none.
  package func member(named name: String) throws(MemberError) -> Member? {
    let exact: [Member] = members.filter { $0.name == name || $0.key == name }
    let found: [Member] = exact.isEmpty ? members.filter { $0.shortName == name } : exact
    guard found.count <= 1 else {
      throw MemberError("\(name) is ambiguous: use one of \(found.map(\.key).joined(separator: ", "))")
    }
    return found.first
  }
}

/// A request that the state of the members does not allow.
package struct MemberError: Error, CustomStringConvertible {
  package let description: String

  package init(_ description: String) { self.description = description }
}

/// The operations on a region's members, through a broker or directly on the metadata store.
package protocol MemberAuthority: Sendable {
  func list() async throws -> MemberList
  /// - Parameter oneAtATime: judges each member alone, instead of all together.
  func judgeStop(of names: [String], oneAtATime: Bool) async throws -> StopVerdict
  /// Stops expecting a broker or proxy. An unknown name is ignored.
  func remove(_ name: String) async throws
  /// Sets the number of members of the given kinds.
  func expect(_ counts: [Member.Kind: Int]) async throws
}

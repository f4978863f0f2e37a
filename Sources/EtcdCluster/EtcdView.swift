import Inputs

/// One member of an etcd cluster.
package struct EtcdMember: Encodable, Equatable, Sendable {
  /// What the member reports about itself.
  package struct Status: Encodable, Equatable, Sendable {
    package var version: String
    package var bytes: Int64 = 0
    package var bytesInUse: Int64 = 0
    package var hasLeader: Bool = true
    package var isLeader: Bool = false
    package var appliedIndex: UInt64 = 0
    var revision: Int64 = 0
  }

  /// In hexadecimal, as in etcd's log.
  package var id: String
  /// Empty from the time that it is added to a running cluster until its first start.
  var ownName: String
  package var peerURLs: [String]
  /// Empty until its first start.
  package var clientURLs: [String]
  package var isLearner: Bool = false
  /// Nil if it does not answer.
  package var status: Status?
  /// Why it does not answer.
  package var problem: String?

  package var hasStarted: Bool { !clientURLs.isEmpty }

  package var name: String {
    ownName.isEmpty ? peerURLs.first.flatMap(EtcdURL.init).map { "\($0.endpoint)" } ?? id : ownName
  }

  private enum CodingKeys: String, CodingKey {
    case id, peerURLs, clientURLs, isLearner, status, problem
    case ownName = "name"
  }
}

/// The members of an etcd cluster at one moment, and the operations that are safe then.
package struct EtcdView: Encodable, Equatable, Sendable {
  /// Members are asked concurrently, so a healthy one can seem to lack a few entries.
  private static let toleratedLag: UInt64 = 1000

  package var members: [EtcdMember]
  package var hasSpaceAlarm: Bool = false
  package var hasCorruptionAlarm: Bool = false

  /// Why a member does not count toward the quorum; nil if it does.
  package func problem(of member: EtcdMember) -> String? {
    guard let status = member.status else {
      return member.hasStarted ? member.problem ?? "no answer" : "it has not joined yet"
    }
    guard status.hasLeader else { return "it has no leader" }
    let lag: UInt64 =
      (members.compactMap(\.status?.appliedIndex) + [status.appliedIndex]).reduce(0, max) - status.appliedIndex
    return lag > Self.toleratedLag ? "it is catching up, \(lag) entries behind" : nil
  }

  func hasQuorum(without id: String?) -> Bool {
    let voters: [EtcdMember] = members.filter { !$0.isLearner }
    return voters.count { $0.id != id && problem(of: $0) == nil } > voters.count / 2
  }

  /// Before etcd 3.5.23, a defragmentation can corrupt a member while a snapshot is sent or applied. A member that is down may
  /// return at any time, and would also leave no quorum while another one is blocked.
  var obstacleToDefragmenting: String? {
    members.lazy.compactMap { member in
      (problem(of: member) ?? (member.isLearner ? "it is still a learner" : nil)).map { "member \(member.name): \($0)" }
    }.first
  }

  func member(withID id: UInt64) -> EtcdMember? { members.first { $0.id == String(id, radix: 16) } }

  package func member(named name: String) throws(EtcdError) -> EtcdMember {
    let found: [EtcdMember] = members.filter { member in
      [member.name, member.id].contains(name) || member.name.prefix { $0 != "." && $0 != ":" } == name
    }
    guard found.count == 1 else {
      throw EtcdError(
        "invalid etcd member \(name.shown): expected one of \(members.map(\.name).joined(separator: ", "))")
    }
    return found[0]
  }
}

package struct EtcdError: Error, CustomStringConvertible, Equatable {
  package let description: String
  /// Whether etcd's access control refused the call.
  package let isDenied: Bool

  init(_ description: String, isDenied: Bool = false) { (self.description, self.isDenied) = (description, isDenied) }
}

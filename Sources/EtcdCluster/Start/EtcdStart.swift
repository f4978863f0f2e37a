/// How a member starts. One that has lost its log must never vote under its old identity, and a new cluster must never hide
/// the loss of the old one.
enum EtcdStart: Equatable {
  /// With its data and its settings.
  case resume
  /// As an initial member of a new cluster. If no other member answers, ``EtcdFounders`` must agree.
  case form
  /// Under an identity that the cluster has prepared, and that was never used.
  case join
  /// Under a new identity, without any data that it has.
  case rejoin(replacing: EtcdMember?)
  case wait(String)

  /// - Parameters:
  ///   - mayForm: whether this is a first installation or a restore.
  ///   - view: nil if no other member answers.
  ///   - own: this member's entry in the view.
  init(hasData: Bool, mayForm: Bool, view: EtcdView?, own: EtcdMember?) {
    let hasQuorum: Bool = view?.hasQuorum(without: own?.id) == true
    if hasData {
      // `meridian etcd replace` leaves an entry without a name.
      self = own?.ownName == "" && hasQuorum ? .rejoin(replacing: own) : .resume
    } else if view == nil {
      self = mayForm ? .form : .wait("no other member answers, and this is neither a first installation nor a restore")
    } else if let own, own.status != nil {
      self = .wait("another process is running as member \(own.name)")
    } else if let own, !own.hasStarted, let members: [EtcdMember] = view?.members {
      let isNew: Bool = !members.contains(where: \.hasStarted)
      if mayForm, !own.ownName.isEmpty, isNew || hasQuorum {
        self = .form
      } else if isNew {
        self = .wait("another member is forming a new cluster, which this member may not do")
      } else {
        // A member that is cut off, or replays its log, can list a used identity as unused. The other one of two members
        // cannot have a quorum, but has every committed entry.
        self = hasQuorum || members.count == 2 ? .join : Self.noQuorum
      }
    } else {
      self = hasQuorum ? .rejoin(replacing: own) : Self.noQuorum
    }
  }

  private static var noQuorum: EtcdStart {
    .wait("the other members have no quorum; start them, or restore the metadata from a backup")
  }
}

/// The response to `/version` on a peer port.
struct EtcdVersions: Decodable, Sendable {
  let etcdserver: String
  /// The oldest series among the members, once all have been seen.
  let etcdcluster: String

  /// Whether a member that was not told to upgrade runs etcd 3.4, which cannot start on data that 3.5 has used.
  static func staysOnPrevious(hasData: Bool, isUpgraded: Bool, others: [EtcdVersions]) -> Bool {
    guard hasData else { return others.contains { $0.etcdserver.hasPrefix("3.4.") } }
    return !isUpgraded
      && !others.contains {
        !$0.etcdcluster.split(separator: ".").compactMap { Int($0) }.lexicographicallyPrecedes([3, 5])
      }
  }
}

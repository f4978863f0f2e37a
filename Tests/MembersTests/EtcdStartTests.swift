import TestSupport
import Testing

@testable import EtcdCluster

@Suite(.oneCore) struct EtcdStartTests {
  /// A letter for each member: up, down, without a leader, behind, a founder that never started, or newly added.
  static func view(_ states: String) -> EtcdView {
    EtcdView(
      members: states.enumerated().map { index, state in
        var member = EtcdMember(
          id: "\(index)", ownName: state == "a" ? "" : "e\(index)", peerURLs: ["http://e\(index):2380"],
          clientURLs: "fa".contains(state) ? [] : ["http://e\(index):2379"])
        if "ulb".contains(state) {
          member.status = .init(version: "3.5.16", hasLeader: state != "l", appliedIndex: state == "b" ? 1 : 9000)
        }
        return member
      })
  }

  private func start(_ states: String?, hasData: Bool = false, mayForm: Bool = false) -> String {
    let view = states.map(Self.view)
    return String(
      "\(EtcdStart(hasData: hasData, mayForm: mayForm, view: view, own: view?.members[0]))".prefix { $0 != "(" })
  }

  @Test func onlyAnInstallationFormsACluster() {
    #expect([nil, "fff", "fuu"].map { start($0, mayForm: true) } == ["form", "form", "form"])
    #expect([nil, "fff", "fuu"].map { start($0) } == ["wait", "wait", "join"])
  }

  @Test(arguments: [false, true]) func anEmptyMemberNeverReusesItsIdentity(mayForm: Bool) {
    #expect(start("duu", mayForm: mayForm) == "rejoin")
    #expect(start("auu", mayForm: mayForm) == "join")
    for states in ["dld", "dud", "dub", "uuu"] { #expect(start(states, mayForm: mayForm) == "wait") }
  }

  @Test func anIdentityIsUnusedOnlyIfAQuorumSaysSo() {
    for states in ["add", "fdd", "ald", "fld", "aud"] {
      #expect(start(states) == "wait" && start(states, mayForm: true) == "wait")
    }
    for states in ["auu", "auuud", "ad", "al"] { #expect(start(states) == "join") }
  }

  @Test func dataIsSetAsideOnlyAfterAReplacementAndWithAQuorum() {
    for states in [nil, "duu", "fuu", "ald"] { #expect(start(states, hasData: true) == "resume") }
    #expect(start("auu", hasData: true) == "rejoin")
  }

  @Test func defragmentingNeedsEveryMember() {
    #expect(Self.view("uuu").obstacleToDefragmenting == nil)
    for states in ["uud", "uub", "uua", "uul"] {
      #expect(Self.view(states).obstacleToDefragmenting?.contains("e2") == true)
    }
  }

  @Test func theVersionChangesOnlyOnRequest() {
    func stays(_ hasData: Bool, _ isUpgraded: Bool, _ others: (String, String)...) -> Bool {
      EtcdVersions.staysOnPrevious(hasData: hasData, isUpgraded: isUpgraded, others: others.map(EtcdVersions.init))
    }
    #expect(
      stays(true, false) && stays(true, false, ("3.5.16", "3.4.0"), ("3.5.16", "not_decided"))
        && stays(false, true, ("3.4.23", "3.4.0")))
    #expect(!stays(false, false) && !stays(false, false, ("3.5.16", "3.0.0")))
    #expect(!stays(true, true, ("3.4.23", "3.4.0")) && !stays(true, false, ("3.5.16", "3.5.0")))
  }

  @Test func everySpellingOfTheSettingsMeansTheSame() throws {
    let flags = [
      ("name", "e0"), ("data-dir", "/a=b"), ("initial-cluster", "e0=http://e0:2380,x=https://[::1]:1"),
      ("initial-advertise-peer-urls", "http://e0:2380"),
    ]
    for spelling in 0..<256 {
      var (arguments, environment) = (["--initial-cluster-token=t"], [String: String]())
      for (index, (flag, value)) in flags.enumerated() {
        switch spelling >> (2 * index) & 3 {
        case 0: arguments += ["--\(flag)=old", "--\(flag)=\(value)"]
        case 1: arguments += ["--\(flag)", value]
        case 2: arguments += ["-\(flag)", value]
        default: environment["ETCD_" + flag.uppercased().split(separator: "-").joined(separator: "_")] = value
        }
      }
      var settings = try EtcdSettings(arguments: arguments, environment: environment)
      #expect(flags.allSatisfy { settings[$0] == $1 } && settings.others == [EtcdURL("https://[::1]:1")])
      settings.join(Self.view("duu").members)
      #expect(settings["initial-cluster"] == "e1=http://e1:2380,e2=http://e2:2380,e0=http://e0:2380")
      #expect(settings.environment["ETCD_INITIAL_CLUSTER"] == nil)
    }
    #expect(throws: EtcdError.self) { try EtcdSettings(arguments: ["--name"], environment: [:]) }
  }
}

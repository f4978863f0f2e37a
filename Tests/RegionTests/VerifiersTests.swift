import Catalog
import TestSupport
import Testing

@testable import Region

@Suite(.oneCore) struct VerifiersTests {
  private let current = VerifierReport(
    revision: 2, sharedRevisions: ["eu": 7], ownToken: TokenIdentity(id: "new", role: "broker", issuedAtMs: 9))

  private func region(with member: Verifiers.Member, _ report: VerifierReport?) -> Verifiers {
    Verifiers(all: [(.broker("a"), current), (member, report)])
  }

  @Test func everyProcessMustConfirm() {
    let reports = [
      current, nil, .init(revision: 1), .init(revision: 2, onlyLogs: true), .init(revision: 2, authenticates: false),
    ]
    func states(_ member: Verifiers.Member, _ revision: Int64, from issuer: String? = nil) -> [RevocationEnforcement
      .State]
    {
      reports.map { region(with: member, $0).enforcement(in: "us", of: revision, from: issuer).state }
    }
    #expect(states(.broker("b"), 2) == [.enforced, .pending, .pending, .notEnforced, .notEnforced])
    #expect(states(.broker("b"), 7, from: "eu") == states(.broker("b"), 2))
    #expect(states(.bookie("b"), 2) == [.enforced, .pending, .pending, .notEnforced, .enforced])
    #expect(Set(states(.bookie("b"), 7, from: "eu")) == [.enforced])
  }

  @Test func aBrokerWithoutASessionMayStillAcceptTheToken() {
    let found = Verifiers(all: [(.broker("a"), current)], vanished: [.broker("b")]).enforcement(in: "us", of: 2)
    #expect(found == RevocationEnforcement("us", .unknown, "broker b has crashed, or cannot reach etcd"))
  }

  @Test func noBrokerIsLockedOut() throws {
    let revocation = Revocation.role("broker", issuedBeforeMs: 5, kept: [])
    try region(with: .broker("b"), current).requireUnaffected(by: revocation)
    for report in [nil, VerifierReport(ownToken: TokenIdentity(id: "old", role: "broker"))] {
      #expect(throws: PolicyError.self) { try region(with: .broker("b"), report).requireUnaffected(by: revocation) }
      try region(with: .broker("b"), report).requireUnaffected(by: .role("shop", issuedBeforeMs: 5, kept: []))
    }
  }
}

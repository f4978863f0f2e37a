import Access
import AdminClient
import Catalog
import Credentials
import EventLoops
import MeshHealth

/// Revokes tokens in the regions that verify them with their own keys, and collects every region's confirmation.
package struct RevokeOperation: MeshOperation {
  package enum Subject: Sendable {
    case id(String)
    case token(Token)
    /// Without a time, all tokens that exist now.
    case role(String, issuedBeforeMs: Int64?, kept: [Token])
  }

  package struct Plan: OperationPlan {
    let revocations: [Revocation]
    let survey: RevocationSurvey

    package var steps: [String] {
      revocations.flatMap { revocation in survey.targets(of: revocation).map { "revoke \(revocation) in \($0.name)" } }
    }
    package var findings: [Finding] { [] }
  }

  package struct Outcome: Encodable, Sendable {
    /// The last of `revocations`, for scripts that revoke one subject.
    let revocation: Revocation?
    package let revocations: [Revocation]
    package let regions: [RevocationEnforcement]
    package let complete: Bool
  }

  private typealias Region = RevocationSurvey.Region

  private static let longestSkewMs: Int64 = 60_000
  private static let concurrentRequests: Int = 16

  private let subjects: [Subject]
  private let regions: RegionSet
  private let choosesAll: Bool
  private let allowsOwn: Bool
  private let wait: TimeAmount

  /// - Parameters:
  ///   - choosesAll: whether the operator has specified each of the selected regions.
  ///   - wait: for brokers to reload their own tokens, and again for the confirmations.
  package init(_ subjects: [Subject], in regions: RegionSet, choosesAll: Bool, allowsOwn: Bool, wait: TimeAmount) {
    (self.subjects, self.regions, self.choosesAll) = (subjects, regions, choosesAll)
    (self.allowsOwn, self.wait) = (allowsOwn, wait)
  }

  package func plan() async throws -> Plan {
    let survey: RevocationSurvey = try await RevocationSurvey(regions, choosesAll: choosesAll)
    // `iat` counts whole seconds, on this machine's clock or the region's.
    let nowMs: Int64 = survey.regions.filter(\.isChosen).map(\.listing.clockMs).reduce(WallClock.nowMs(), max)
    var named: [Revocation] = []
    for subject in subjects { named.append(try await revocation(of: subject, nowMs: nowMs)) }
    let revocations: [Revocation] = RevocationList(merging: named).entries
    let deadline: NIODeadline = .now() + wait
    for entry in revocations {
      for region in survey.targets(of: entry) { try await rehearse(entry, in: region, until: deadline) }
    }
    return Plan(revocations: revocations, survey: survey)
  }

  package func run(_ plan: Plan, progress: @escaping @Sendable (Never) -> Void) async throws -> Outcome {
    let batches: [[Revocation]] = await storeAhead(plan)
    let deadline: NIODeadline = .now() + wait
    var found: [RevocationEnforcement] = []
    for batch in batches {
      let answers: [[RevocationEnforcement]] = await batch.concurrentMap(atOnce: Self.concurrentRequests) {
        await enforce($0, in: plan.survey.targets(of: $0), until: deadline)
      }
      found += answers.joined()
    }
    found += plan.survey.failures.filter { failure in
      failure.isChosen || !found.contains { $0.region == failure.found.region }
    }.map(\.found)
    found += unknownIssuers(plan.survey)
    let rows: [RevocationEnforcement] = Dictionary(grouping: found, by: \.region).sorted { $0.key < $1.key }
      .compactMap { .worst(of: $0.value) }
    return Outcome(
      revocation: plan.revocations.last, revocations: plan.revocations, regions: rows,
      complete: rows.allSatisfy(\.state.isSafe))
  }

  /// Stores several revocations before any waits for a confirmation, and returns the batches in which to confirm them.
  /// That of the caller's own token is refused here, and so comes last: no request succeeds after it.
  private func storeAhead(_ plan: Plan) async -> [[Revocation]] {
    guard plan.revocations.count > 1 else { return [plan.revocations] }
    var (stored, refused): ([Revocation], [[Revocation]]) = ([], [])
    for entry in plan.revocations {
      let results: [Bool] = await plan.survey.targets(of: entry).concurrentMap {
        (try? await post(entry, to: $0, ["storeOnly": "true", "allowOwn": "false"])) != nil
      }
      if results.contains(false) { refused.append([entry]) } else { stored.append(entry) }
    }
    return [stored] + refused
  }

  private func enforce(_ revocation: Revocation, in targets: [Region], until deadline: NIODeadline) async
    -> [RevocationEnforcement]
  {
    let answers: [[RevocationEnforcement]] = await targets.concurrentMap {
      await store(revocation, in: $0, among: targets, until: deadline)
    }
    return Array(answers.joined())
  }

  private func unknownIssuers(_ survey: RevocationSurvey) -> [RevocationEnforcement] {
    var (ids, targets): ([String], [Region]) = ([], [])
    for case .token(let token) in subjects {
      targets = survey.targets(of: .token(id: token.id, expiresAtMs: nil))
      if !targets.contains(where: { Self.mayHaveIssued(token, $0.listing) }) { ids.append(token.id) }
    }
    guard !ids.isEmpty else { return [] }
    let names: String = targets.map(\.name).joined(separator: ", ")
    let detail: String =
      "no key of \(names) signed token \(ids.joined(separator: " or ")); use the issuing region's context"
    return [RevocationEnforcement("(issuer)", .unknown, detail)]
  }

  private func revocation(of subject: Subject, nowMs: Int64) async throws -> Revocation {
    switch subject {
    case .id(let id): return .token(id: id, expiresAtMs: nil)
    case .token(let token): return .token(id: token.id, expiresAtMs: token.expiresAtMs)
    case .role(let role, let givenMs, let kept):
      let beforeMs: Int64 = givenMs ?? (nowMs / 1000 + 1) * 1000
      let aheadMs: Int64 = beforeMs - WallClock.nowMs()
      guard aheadMs <= Self.longestSkewMs else {
        throw MeshError(
          "\(givenMs == nil ? "the region's clock" : "--issued-before") is \(aheadMs / 1000)s ahead of this machine's "
            + "clock, so new tokens would be refused too; nothing was changed")
      }
      // From then on, new tokens are valid.
      if aheadMs > 0 { try await pause(for: .milliseconds(aheadMs)) }
      let identities: [TokenIdentity] = kept.filter { $0.mentions(role) }.map { TokenIdentity($0, role: role) }
      return .role(role, issuedBeforeMs: beforeMs, kept: identities)
    }
  }

  /// Throws if the region would refuse it. A broker may be about to read its new token.
  private func rehearse(_ revocation: Revocation, in region: Region, until deadline: NIODeadline) async throws {
    while true {
      do {
        _ = try await post(revocation, to: region, ["dryRun": "true"])
        return
      } catch let error as AdminClientError where error.status == 409 && .now() < deadline {
        try await pause(for: .seconds(1))
      } catch let error as AdminClientError {
        // The run reports a peer that fails, which must not keep the token valid in the chosen region.
        guard region.isChosen || [409, 412].contains(error.status) else { return }
        throw MeshError(lines: ["region \(region.name): \(error)", "Nothing was changed."])
      }
    }
  }

  private func store(_ revocation: Revocation, in region: Region, among targets: [Region], until deadline: NIODeadline)
    async -> [RevocationEnforcement]
  {
    // These give their own answer, which does not depend on a link.
    let others: [String] = targets.filter { other in
      if case .role = revocation { other.listing.sharesSigner(with: region.listing) } else { true }
    }.map(\.name).filter { $0 != region.name }
    var found: [RevocationEnforcement] = []
    repeat {
      do {
        let waitMs: Int64 = max(0, (deadline - .now()).nanoseconds / 1_000_000)
        let body: [UInt8] = try await post(revocation, to: region, ["waitMs": "\(waitMs)"])
        found = try PolicyJSON.decode([RevocationEnforcement].self, from: body, what: "answer of region \(region.name)")
          .filter { !others.contains($0.region) }
      } catch {
        return found.isEmpty ? [RevocationEnforcement(region.name, .unknown, "it may not be stored: \(error)")] : found
      }
    } while found.contains { $0.state == .pending } && .now() < deadline
    return found
  }

  private func post(_ revocation: Revocation, to region: Region, _ query: [String: String]) async throws -> [UInt8] {
    let client: AdminClient = try AdminClient(
      url: region.endpoint.adminURL, as: region.endpoint.identity, timeout: .seconds(40), group: regions.group)
    defer { client.close() }
    let query: [String: String] = allowsOwn ? query.merging(["allowOwn": "true"]) { given, _ in given } : query
    return try await client.send("POST", RevocationSurvey.path, query: query, body: PolicyJSON.encode(revocation)).body
  }

  private static func mayHaveIssued(_ token: Token, _ region: RegionRevocations) -> Bool {
    region.publicKeys?.compactMap { try? TokenKey(sharedForm: $0) }.contains(where: token.isSigned) ?? true
  }
}

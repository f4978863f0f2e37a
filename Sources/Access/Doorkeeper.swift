import Bytes
import Catalog
import Credentials
import EventLoops
import Inputs
import Telemetry

/// Where sessions and the admin API ask who somebody is and what they may do. It counts and records what it refuses. Thread-safe.
package final class Doorkeeper: Sendable {
  package struct Counts: Sendable {
    package var (authenticated, unauthenticated, unauthorized) = (0, 0, 0)
  }

  package let counts = NIOLockedValueBox(Counts())
  package let audit: AuditLog?
  private let authenticator = NIOLockedValueBox(Authenticator())
  private let credential = NIOLockedValueBox<ClientCredential?>(nil)
  private let peers = NIOLockedValueBox<[String: PeerRegion]>([:])
  private let guests: NIOLockedValueBox<GuestIssuers> = NIOLockedValueBox(GuestIssuers())
  /// Refusals that the log has told in the present minute.
  private let told = NIOLockedValueBox<(minute: Int64, lines: Set<String>)>((0, []))
  private let logger: Logger?

  /// It lets everybody do everything until it is told otherwise.
  package init(audit: AuditLog? = nil, logger: Logger? = nil) { (self.audit, self.logger) = (audit, logger) }

  package var settings: AccessConfiguration { authenticator.withLockedValue { $0.settings } }

  /// What this broker shows to other brokers.
  package var ownCredential: ClientCredential? { credential.withLockedValue { $0 } }

  /// Goes by other settings or keys from now on. Returns whether they are others. One caller at a time.
  @discardableResult
  package func use(_ next: Authenticator) throws(InputError) -> Bool {
    let last = authenticator.withLockedValue { $0 }
    guard !next.isSame(as: last) else { return false }
    // A file that was cut short must not open the region.
    guard next.settings.authenticates || !last.settings.authenticates,
      next.settings.authorizes || !last.settings.authorizes
    else {
      throw InputError(
        "disabling authentication or authorization requires a restart", write: "accessLogOnly=true to admit all clients"
      )
    }
    var next = next
    if next.settings.openID == last.settings.openID, next.issuers.count == last.issuers.count {
      next.issuers = last.issuers
    }
    authenticator.withLockedValue {
      next.revoked = $0.revoked
      $0 = next
    }
    do {
      let own = try ClientCredential(plugin: next.settings.clientPlugin, parameters: next.settings.clientParameters)
      credential.withLockedValue { $0 = own }
    } catch {
      logger?.warning("ignoring invalid brokerClientAuthenticationPlugin", metadata: ["reason": "\(error)"])
    }
    return true
  }

  /// Replaces the regions that this one is joined with.
  package func use(peers next: [String: PeerRegion]) { peers.withLockedValue { $0 = next } }

  /// Replaces the credentials of other regions that namespaces accept.
  package func use(guests next: GuestIssuers) { guests.withLockedValue { $0 = next } }

  /// Replaces this region's token revocations.
  /// - Parameter region: nil in a process that accepts no shared credentials.
  package func use(revocations: RevocationList, of region: String?) {
    authenticator.withLockedValue { $0.revoked = (revocations, region) }
  }

  package var revocations: RevocationList { authenticator.withLockedValue { $0.revoked.list } }

  /// The revocations that came with shared credentials, by issuing region.
  package var sharedRevocations: [String: RevocationList] { guests.withLockedValue { $0.revocations } }

  /// The fingerprints of the keys and OpenID issuers in the settings. Regions with one in common accept the same tokens.
  package var signers: [String] { authenticator.withLockedValue { $0 }.signers }

  /// The credentials of other regions that a namespace accepts, by issuing region.
  package func sharedCredentials(in namespace: NamespaceName) -> [String: [IssuedCredentials]] {
    guests.withLockedValue { $0 }.accepted(in: namespace)
  }

  /// What other regions need to verify this broker's tokens.
  package func offer(incarnation: UInt64) -> CredentialOffer {
    authenticator.withLockedValue { $0 }.offer(incarnation: incarnation)
  }

  /// Whether somebody has to say who they are for it.
  package func guards(_ action: Permission.Action) -> Bool {
    authenticator.withLockedValue {
      $0.settings.authenticates && action != .probe
        && (action != .scrape || $0.settings.guardsMetrics || $0.settings.restrictsMetrics)
    }
  }

  package func authenticate(_ who: Introduction, for what: String) async throws(BrokerError) -> Principal {
    let authenticator = authenticator.withLockedValue { $0 }
    let stranger = Principal(address: who.address).located(by: who, authenticator.settings)
    if let region = peerRegion(of: who, authenticator) {
      var link = stranger
      link.peerRegion = region
      counts.withLockedValue { $0.authenticated += 1 }
      return link
    }
    guard authenticator.settings.authenticates || who.hasGuestCertificate else { return stranger }
    do {
      let principal = try await authenticator.principal(of: who, guests: guests.withLockedValue { $0 })
      counts.withLockedValue { $0.authenticated += 1 }
      return principal
    } catch {
      try refuse(
        stranger, what, error as? BrokerError ?? BrokerError(.unauthenticated, "Authentication failed: \(error)"),
        isEnforced: who.hasGuestCertificate)
      return stranger
    }
  }

  /// The peer whose link a connection is, unless it gets a role like any client.
  private func peerRegion(of who: Introduction, _ authenticator: Authenticator) -> String? {
    if let region = who.certificate?.peerRegion { return region }
    // With a common CA, a joined region needs no token even where certificates are not roles.
    guard authenticator.settings.authenticates, !authenticator.acceptsCommonNames, who.proof.secret.isEmpty,
      !who.isProxied, let region = who.declaredRegion, let certificate = who.certificate, certificate.isVerified,
      certificate.regionNames.has(region), peers.withLockedValue({ $0[region] != nil })
    else { return nil }
    return region
  }

  /// Throws an error that says who may not do what. It does not wait.
  package func require(
    _ permission: Permission, of principal: Principal, by policies: PolicyStore?, for what: String? = nil
  ) throws(BrokerError) {
    if let region = principal.peerRegion {
      let authorizer = PeerAuthorizer(
        region: region, peer: peers.withLockedValue { $0[region] },
        namespace: permission.namespace.flatMap { policies?.cachedPolicies(for: $0) },
        topic: permission.topic.flatMap { policies?.cachedTopicPolicies(for: $0) })
      guard !authorizer.allows(permission) else { return }
      let isUnshared = [.lookUp, .replicate].contains(permission.action)
      let remedy =
        isUnshared ? ": the namespace does not exist here or is not shared with \(region); run `meridian join`" : ""
      return try refuse(
        principal, what ?? "\(permission)", BrokerError(.unauthorized, "\(principal) may not \(permission)\(remedy)"))
    }
    guard !isGranted(permission, to: principal, by: policies) else { return }
    try refuse(principal, what ?? "\(permission)", BrokerError(.unauthorized, "\(principal) may not \(permission)"))
  }

  /// Whether `require` would admit a client. It records no refusal, so it can filter the contents of a response.
  package func allows(_ permission: Permission, of principal: Principal, by policies: PolicyStore?) -> Bool {
    principal.peerRegion == nil
      && (settings.onlyLogs && principal.guest == nil || isGranted(permission, to: principal, by: policies))
  }

  private func isGranted(_ permission: Permission, to principal: Principal, by policies: PolicyStore?) -> Bool {
    if let guest = principal.guest {
      let authorizer: GuestAuthorizer = GuestAuthorizer(
        settings: settings, guest: guest, namespace: permission.namespace.flatMap { policies?.cachedPolicies(for: $0) })
      guard let role = principal.role, authorizer.allows(role.text, permission) else { return false }
    }
    guard guards(permission.action) else { return true }
    guard let role = principal.role else { return false }
    let settings: AccessConfiguration = settings
    let authorizer = Authorizer(
      settings: settings, tenant: permission.tenant.flatMap { policies?.cachedTenant($0) },
      namespace: permission.namespace.flatMap { policies?.cachedPolicies(for: $0) })
    return !settings.authorizes
      || Set([role, principal.proxy ?? role]).allSatisfy { authorizer.allows($0.text, permission) }
  }

  /// The regions in whose names it may bring messages.
  package func regions(of principal: Principal) -> [String] {
    if let region = principal.peerRegion { return [region] }
    guard principal.guest == nil else { return [] }
    return settings.replicators.map { $0.split(separator: "=", maxSplits: 1).map(String.init) }
      .filter { $0.count == 2 && Name($0[1]) == principal.role }.map { $0[0] }
  }

  /// Records a refusal, and throws it unless refusals are only logged.
  private func refuse(_ principal: Principal, _ what: String, _ error: BrokerError, isEnforced: Bool = false)
    throws(BrokerError)
  {
    // Another region's credentials never open more than the link or the shared namespaces, even while other refusals are only logged.
    let onlyLogs = settings.onlyLogs && principal.peerRegion == nil && principal.guest == nil && !isEnforced
    counts.withLockedValue { if error.kind == .unauthorized { $0.unauthorized += 1 } else { $0.unauthenticated += 1 } }

    let minute = WallClock.nowMs() / 60_000
    let isNews = told.withLockedValue { told in
      if told.minute != minute { told = (minute, []) }
      return told.lines.count < 200 && told.lines.insert(principal.address + error.message).inserted
    }
    // Strangers must not push the history out of the files.
    if isNews || principal.role != nil {
      audit?.record(principal, what, onlyLogs ? .wouldRefuse : .refused, error.message)
    }
    if isNews {
      logger?.warning(
        "access \(onlyLogs ? "would be " : "")denied",
        metadata: ["client": principal.address, "reason": error.message])
    }
    if !onlyLogs { throw error }
  }
}

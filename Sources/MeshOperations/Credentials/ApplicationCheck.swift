import Access
import Bytes
import Catalog
import Credentials
import EventLoops
import Failover
import MeshHealth
import PulsarClient
import PulsarWire
import Telemetry
import Transport

/// Connects to the target of a failover with an application's token, and asks for the permissions that it needs.
enum ApplicationCheck {
  private typealias Answer = (role: String, isAllowed: Bool)

  static func check(_ plan: FailoverInspection) async throws -> [PlanCheck] {
    guard let credential = plan.application, plan.mayConnect else {
      let isNeeded: Bool = plan.settings["authenticationEnabled"] == "true"
      return isNeeded ? [.unchecked("an application's token", because: "it needs --as TOKEN_FILE")] : []
    }
    // The token is sent in plaintext only if clients have no other way.
    let url: String = plan.address.serviceURLTLS.isEmpty ? plan.address.serviceURL : plan.address.serviceURLTLS
    var grants: [AuthPolicies?] = [plan.policies.authPolicies]
    for source in plan.sources {
      let policies: NamespacePolicies? = try await source.client.find(AdminPath.namespace(plan.namespace))
      grants.append(policies?.authPolicies)
    }
    let connection: PulsarConnection
    do { connection = try await connect(to: url, as: credential, plan) } catch {
      let text: String = "the application cannot connect to \(plan.target.name) at \(url)"
      return [.checked("the application's token", [plan.finding(.application, .warning, text, items: ["\(error)"])])]
    }
    defer { connection.eventLoop.execute { connection.close() } }

    let basic: [Permission] = [Permission(.produce, plan.namespace), Permission(.consume, plan.namespace)]
    let role: String = try await ask(basic[0], over: connection, plan).role
    let needed: [Permission] = needs(
      of: role, in: plan.namespace, clients: plan.facts.values.flatMap(\.clients), grants: grants.compactMap { $0 })
    var refused: [Permission] = []
    for permission in needed.isEmpty ? basic : needed where try await !ask(permission, over: connection, plan).isAllowed
    {
      refused.append(permission)
    }
    var subject: String = "the application's token and permissions\(role.isEmpty ? "" : " (role \(role))") at \(url)"
    // Nothing shows which of the two the application needs.
    if needed.isEmpty, refused.count == 1 { subject += ", where it may not \(refused.removeFirst())" }
    let warning: Finding = plan.finding(
      .application, .warning, "the application lacks permissions in \(plan.target.name)",
      items: refused.map { "\(role) may not \($0)" })
    return [.checked(subject, refused.isEmpty ? [] : [warning])]
  }

  /// What the role's connected clients use, and what any region grants it.
  static func needs(
    of role: String, in namespace: NamespaceName, clients: [FailoverFacts.Client], grants: [AuthPolicies]
  )
    -> [Permission]
  {
    func actions(_ granted: NameMap<[String]>) -> [Permission.Action] {
      (granted[role] ?? []).compactMap { ["produce": Permission.Action.produce, "consume": .consume][$0] }
    }
    var needed: Set<Permission> = Set(clients.filter { Name($0.role) == Name(role) }.compactMap(\.permission))
    for policies in grants {
      needed.formUnion(actions(policies.namespaceAuth).map { Permission($0, namespace) })
      for (name, granted) in policies.topicAuth {
        if let topic = try? TopicName(name) { needed.formUnion(actions(granted).map { Permission($0, topic) }) }
      }
    }
    var sorted: [Permission] = needed.sorted { $0.description < $1.description }
    guard var consuming = sorted.first(where: { $0.action == .consume }) else { return sorted }
    for policies in grants {
      for (subscription, roles) in policies.subscriptionAuthRoles where roles.map(Name.init).contains(Name(role)) {
        consuming.subscription = subscription
        if needed.insert(consuming).inserted { sorted.append(consuming) }
      }
    }
    return sorted
  }

  private static func connect(to url: String, as credential: ClientCredential, _ plan: FailoverInspection) async throws
    -> PulsarConnection
  {
    let address: ServiceAddress = try ServiceAddress(url)
    var tls: TLSConfiguration = plan.target.client.endpoint.identity.tls
    // The operator's certificate must not stand in for the token.
    let acceptsTokens: Bool = ["token", "openid"].contains {
      plan.settings["authenticationProviders", default: ""].lowercased().contains($0)
    }
    if !acceptsTokens { (tls.certificateChainFile, tls.privateKeyFile) = (nil, nil) }
    var options: ConnectionOptions = ConnectionOptions()
    (options.connectionTimeout, options.authenticationSupplier) = (.seconds(5), credential.authentication)
    if address.isTLS {
      options.tls = try await NIOThreadPool.singleton.runIfActive { [tls] in try TLSContext(tls, role: .client) }
    }
    return try await PulsarConnection.connect(
      to: address, options: options, on: plan.group.any(), logger: Logger(label: "failover")
    ).get()
  }

  private static func ask(_ permission: Permission, over connection: PulsarConnection, _ plan: FailoverInspection)
    async throws -> Answer
  {
    let pending: EventLoopFuture<ProtoBaseCommand> = await connection.eventLoop.perform {
      var lookup: ProtoCommandLookupTopic = AccessCheck.request(permission, in: plan.namespace)
      lookup.requestID = connection.makeID()
      return connection.request(ProtoBaseCommand(lookup), id: lookup.requestID, timeout: .seconds(10))
    }
    let message: String.UTF8View = try await pending.get().lookupTopicResponse.message.utf8
    for prefix in [AccessCheck.allowed, AccessCheck.refused] where message.starts(with: prefix.utf8) {
      return (String(decoding: message.dropFirst(prefix.utf8.count), as: UTF8.self), prefix == AccessCheck.allowed)
    }
    throw MeshError("\(plan.target.name) accepts the token, but runs an earlier release that cannot test permissions")
  }
}

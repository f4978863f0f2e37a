import Access
import Ownership
import Catalog
import Broker
import Bytes

/// `/admin/v2/namespaces`: namespaces themselves, and what is not a single field of their policies.
struct NamespaceRoutes {
  var services: AdminServices

  func register(_ routes: inout RouteBuilder) {
    let services = services
    let policies = services.policies
    let base = AdminRoutes.base + "/namespaces"
    let one = "\(base)/:tenant/:namespace"

    routes.get("\(base)/:tenant", needs: .administer) { request in
      let tenant = try request.parameter("tenant")
      _ = try await policies.tenant(tenant)
      return try .json(policies.namespaces(of: tenant).map(\.description))
    }
    routes.get(one, needs: .administer) { request in
      var shown = try await policies.policies(for: try request.namespace).hidingSecrets
      shown.policySync = nil
      shown.home = nil
      shown.sharedAddress = nil
      shown.epochTrail = nil
      shown.clientMove = nil
      shown.seriesEnrolment = nil
      shown.copyRecord = nil
      shown.refilled = nil
      shown.restore = nil
      services.showReplicatorExemption(in: &shown, to: request)
      return try .json(shown)
    }
    routes.put(one, needs: .administer) { request in
      var body =
        request.isBodyEmpty ? NamespacePolicies() : try request.json(NamespacePolicies.self, "namespace policies")
      // Only a superuser may fail over, and a tenant admin can create namespaces.
      body.home = nil
      body.sharedAddress = nil
      body.epochTrail = nil
      body.clientMove = nil
      // The body may be a copy of another namespace, whose refill does not apply to this one.
      body.refilled = nil
      body.restore = nil
      if body.refill?.stage != .creating { body.refill = nil }
      try services.authorizeCreation(with: body, request)
      if let bundles = try request.queryNumber("bundles"), bundles != 0 {
        guard (1...65_536).contains(bundles) else {
          throw PolicyError(.badRequest, "Invalid number of bundles \(bundles): must be between 1 and 65536")
        }
        body.bundles = BundlesData(count: bundles)
      }
      var warning: String?
      if let affinity = body.bookieAffinityGroup {
        warning = try await services.shortage(of: affinity, body.persistence)
      }
      if let offload = body.offloadPolicies { try await services.authorize(offload: offload, request) }
      if body.protection != nil { try await services.requireProtectingBrokers(for: request.namespace) }
      try await policies.createNamespace(try request.namespace, body)
      if body.protection != nil { try await services.protectionChanged(in: request.namespace) }
      if body.offloadPolicies != nil, warning == nil {
        warning = try await services.offloadPolicyChanged(in: request.namespace)
      }
      if body.backup != nil { warning = "The backup policy was not stored; set it with `meridian backup enable`" }
      return services.stored(lacking: MissingFeature.requested(by: body), warning: warning)
    }
    routes.delete(one, needs: .administer) { request in
      try await services.authorizeDeletion(request)
      try await services.broker.deleter.deleteNamespace(try request.namespace, force: try request.flag("force"))
      let warning: String =
        "Deleted by force, which Pulsar refuses by default; forceDeleteNamespaceAllowed=false prevents it"
      return .noContent(warning: try request.flag("force") ? warning : nil)
    }
    routes.get("\(one)/bundles", needs: .lookUp) { request in
      try .json(
        await policies.policies(for: try request.namespace).bundles
          ?? BundlesData(count: PolicyStore.defaultNumberOfNamespaceBundles))
    }

    registerSubscriptions(&routes, one)
    registerQuotas(&routes, one)
    registerPermissions(&routes, one)
    StorageUsageRoutes(services: services).register(&routes)
  }

  private func registerSubscriptions(_ routes: inout RouteBuilder, _ one: String) {
    let services = services
    let clear: RouteBuilder.Handler = { request in
      let only = request.parameters["subscription"]
      let range = try await Self.range(request, services)
      // Topics that store nothing have no backlog.
      try await Self.forEachTopic(in: try request.namespace, range: range, mode: .persistent, services) { topic in
        if let only, only.hasPrefix("pulsar.repl.") {
          do {
            try await services.broker.subscriptions.skipAll(of: only, on: topic)
          } catch let error as BrokerError where error.kind == .subscriptionNotFound {
            // This topic is not replicated to that region.
          }
        }
        for name in try await services.broker.subscriptions.durableSubscriptions(of: topic)
        where only == nil || only.map(Name.init) == Name(name) {
          try await services.broker.subscriptions.skipAll(of: name, on: topic)
        }
      }
      return .noContent
    }
    let unsubscribe: RouteBuilder.Handler = { request in
      let name = try request.parameter("subscription")
      let range = try await Self.range(request, services)
      try await Self.forEachTopic(in: try request.namespace, range: range, services) { topic in
        if try await services.broker.subscriptions.subscriptions(of: topic).lazy.map(Name.init).contains(Name(name)) {
          try await services.broker.subscriptions.deleteSubscription(name, on: topic, force: false)
        }
      }
      return .noContent
    }
    routes.post("\(one)/clearBacklog", needs: .administer, clear)
    routes.post("\(one)/clearBacklog/:subscription", needs: .consume, clear)
    routes.post("\(one)/:bundle/clearBacklog", needs: .administer, clear)
    routes.post("\(one)/:bundle/clearBacklog/:subscription", needs: .consume, clear)
    routes.post("\(one)/unsubscribe/:subscription", needs: .consume, unsubscribe)
    routes.post("\(one)/:bundle/unsubscribe/:subscription", needs: .consume, unsubscribe)
  }

  private func registerQuotas(_ routes: inout RouteBuilder, _ one: String) {
    let policies = services.policies
    routes.get("\(one)/backlogQuotaMap", needs: .administer) { request in
      try .json(await policies.policies(for: try request.namespace).backlogQuotaMap)
    }
    routes.set("\(one)/backlogQuota", needs: .administer) { request in
      let type = try Self.quotaType(request)
      let quota = try request.backlogQuota()
      try await policies.updateNamespace(request.namespace, request.edit(of: .backlogQuota(type: type))) {
        $0.backlogQuotaMap[type] = quota
      }
      return try await services.quotaOrRetentionChanged(in: request.namespace)
    }
    routes.delete("\(one)/backlogQuota", needs: .administer) { request in
      let type = try Self.quotaType(request)
      try await policies.updateNamespace(request.namespace, request.edit(of: .backlogQuota(type: type))) {
        $0.backlogQuotaMap[type] = nil
      }
      return .noContent
    }
  }

  private func registerPermissions(_ routes: inout RouteBuilder, _ one: String) {
    let policies = services.policies
    routes.get("\(one)/permissions", needs: .administer) { request in
      try .json(await policies.policies(for: try request.namespace).authPolicies?.namespaceAuth ?? [:])
    }
    routes.get("\(one)/permissions/subscription", needs: .administer) { request in
      try .json(await policies.policies(for: try request.namespace).authPolicies?.subscriptionAuthRoles ?? [:])
    }
    routes.post("\(one)/permissions/subscription/:subscription", needs: .administer) { request in
      let (name, roles) = (try request.parameter("subscription"), try request.json([String].self, "list of roles"))
      try await policies.updateNamespace(try request.namespace) { present in
        var auth = present.authPolicies ?? AuthPolicies()
        auth.subscriptionAuthRoles[name] = roles
        present.authPolicies = auth
      }
      return services.granted(roles)
    }
    routes.delete("\(one)/permissions/:subscription/:role", needs: .administer) { request in
      let (name, role) = (try request.parameter("subscription"), Name(try request.parameter("role")))
      let revoked = PolicySyncKey.subscriptionGrant(subscription: name, role: role.text)
      try await policies.updateNamespace(try request.namespace, services.revocation(request, of: revoked)) { present in
        let rest = present.authPolicies?.subscriptionAuthRoles[name]?.filter { Name($0) != role } ?? []
        present.authPolicies?.subscriptionAuthRoles[name] = rest.isEmpty ? nil : rest
      }
      return .noContent
    }
    routes.set("\(one)/permissions/:role", needs: .administer) { request in
      let role = try request.parameter("role")
      let actions = try Self.actions(request)
      try await policies.updateNamespace(try request.namespace) { present in
        var auth = present.authPolicies ?? AuthPolicies()
        auth.namespaceAuth[role] = actions
        present.authPolicies = auth
      }
      return services.granted(actions)
    }
    routes.delete("\(one)/permissions/:role", needs: .administer) { request in
      let role = try request.parameter("role")
      // The grant may still be on its way here from another region.
      let edit: PolicyEdit = try services.revocation(request, of: .grant(role: role))
      try await policies.updateNamespace(try request.namespace, edit) { present in
        present.authPolicies?.namespaceAuth[role] = nil
      }
      return .noContent
    }
  }

  /// The actions that a body names, each known.
  static func actions(_ request: AdminRequest) throws -> [String] {
    try known(actions: request.json([String].self, "list of actions"))
  }

  /// Returns the actions, or throws if one is unknown.
  static func known(actions: [String]) throws -> [String] {
    let known = ["produce", "consume", "functions", "sources", "sinks", "packages"]
    if let unknown = actions.first(where: { !known.contains($0) }) {
      throw PolicyError(.badRequest, "Unknown action \"\(unknown)\": expected \(known.joined(separator: ", "))")
    }
    return actions
  }

  /// Which quota a request means (`backlogQuotaType`); by default the size.
  static func quotaType(_ request: AdminRequest) throws -> String {
    let types = [BacklogQuota.destinationStorage, BacklogQuota.messageAge]
    return try request.word("backlogQuotaType", of: types) ?? BacklogQuota.destinationStorage
  }

  /// The topics of a namespace, which must exist.
  static func topics(
    in namespace: NamespaceName, _ mode: TopicListMode, _ services: AdminServices
  ) async throws -> [TopicName] {
    _ = try await services.policies.policies(for: namespace)
    return try await services.broker.catalog.listTopics(in: namespace, mode: mode)
  }

  /// One bundle or all of them: a mistyped range must not take messages away.
  private static func range(_ request: AdminRequest, _ services: AdminServices) async throws -> HashRange {
    guard let range = try request.parameters["bundle"].map({ try HashRange($0) }), range != .whole else {
      return .whole
    }
    try await BundleMap(services.policies.policies(for: request.namespace).bundles).require(range)
    return range
  }

  static func forEachTopic(
    in namespace: NamespaceName, range: HashRange, mode: TopicListMode = .all, _ services: AdminServices,
    _ body: (TopicName) async throws -> Void
  ) async throws {
    for topic in try await topics(in: namespace, mode, services) where range.contains(topic.bundleHash) {
      do {
        try await body(topic)
      } catch let error as BrokerError where error.kind == .topicNotFound {
        // Deleted since it was listed.
      }
    }
  }
}

import Access
import Bytes
import Catalog
import Failover
import Inputs

extension Readiness.Observation {
  /// - Parameters:
  ///   - grants: of the source, whose grants to `regions` are for links and not for clients.
  ///   - allows: whether the target would allow a request.
  package static func comparing(
    _ grants: AuthPolicies, _ facts: FailoverFacts, in namespace: NamespaceName, regions: Set<String>,
    allows: (String, Permission) -> Bool
  ) -> Self {
    func refusal(_ role: String, _ word: String, topic: String? = nil) -> String? {
      guard let action = ["produce": Permission.Action.produce, "consume": .consume][word] else { return nil }
      let permission = topic.flatMap { try? TopicName($0) }.map { Permission(action, $0) } ?? .init(action, namespace)
      return allows(role, permission) ? nil : "\(role) may not \(permission)"
    }
    func refusals(_ granted: NameMap<[String]>, topic: String? = nil) -> [String] {
      granted.filter { !regions.contains($0.key) }.flatMap { role, actions -> [String] in
        actions.compactMap { refusal(role, $0, topic: topic) }
      }
    }
    var missing: [String] = refusals(grants.namespaceAuth)
    for (topic, granted) in grants.topicAuth { missing += refusals(granted, topic: topic) }
    for (subscription, roles) in grants.subscriptionAuthRoles {
      var permission = Permission(.consume, namespace)
      permission.subscription = subscription
      missing += roles.filter { refusal($0, "consume") == nil && !allows($0, permission) }
        .map { "\($0) may not use the subscription \(subscription)" }
    }
    return .refusals(
      clients: facts.clients.compactMap { refusal($0.role, $0.action, topic: $0.topic) }, grants: missing)
  }
}

extension FailoverFacts.Client {
  package var permission: Permission? {
    (try? TopicName(topic)).map { Permission(action == "produce" ? .produce : .consume, $0) }
  }
}

extension CredentialForecast {
  /// Sorted, and each once.
  package func refusals(
    of clients: [FailoverFacts.Client], _ access: AccessConfiguration, _ policies: NamespacePolicies
  ) -> [String] {
    let all: [String] = clients.compactMap { client in
      client.permission.flatMap { refusal(of: client.role, with: client.credential, needing: $0, access, policies) }
    }
    return Set(all.map(Name.init)).sorted().map(\.text)
  }
}

extension AccessConfiguration {
  /// The authorization settings in a broker's runtime configuration.
  package init(runtime settings: [String: String]) {
    self.init()
    authorizes = settings["authorizationEnabled"] == "true"
    onlyLogs = settings["accessLogOnly"] == "true"
    allowsWildcards = settings["authorizationAllowWildcardsMatching"] == "true"
    superUsers = ListText.read(settings["superUserRoles"] ?? "")
  }
}

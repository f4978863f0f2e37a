/// The missing features that a record requests. Values that Pulsar's tools write by default request nothing.
extension MissingFeature {
  package static func requested(by delay: DelayedDeliveryPolicies?) -> [MissingFeature] {
    guard let delay, delay.active, delay.tickTime > 0, delay.tickTime != 1000 else { return [] }
    return [.tickTime]
  }

  package static func requested(by namespace: NamespacePolicies) -> [MissingFeature] {
    var features: [MissingFeature] = requested(by: namespace.delayedDeliveryPolicies)
    // Pulsar writes each dispatch rate to both fields, and reads this one only if the other is absent.
    if namespace.clusterDispatchRate.keys.contains(where: { namespace.dispatchRate[$0] == nil }) {
      features.append(.clusterDispatchRate)
    }
    if !namespace.latencyStatsSampleRate.isEmpty { features.append(.latencySampling) }
    if isSet(namespace.entryFilters?.entryFilterNames) { features.append(.entryFilters) }
    if isSet(namespace.resourceGroupName) { features.append(.resourceGroups) }
    if namespace.dispatcherPauseOnAckStatePersistentEnabled == true { features.append(.pausing) }
    if namespace.subscriptionAuthMode == "Prefix" || namespace.authPolicies ?? AuthPolicies() != AuthPolicies() {
      features.append(.authorization)
    }
    return features
  }

  package static func requested(by cluster: ClusterData) -> [MissingFeature] {
    var features: [MissingFeature] = []
    if cluster.brokerClientTlsEnabledWithKeyStore || isSet(cluster.brokerClientTlsKeyStore)
      || isSet(cluster.brokerClientTlsTrustStore)
    {
      features.append(.keyStores)
    }
    if let plugin = cluster.brokerClientSslFactoryPlugin, !plugin.isEmpty, !plugin.hasSuffix(".DefaultPulsarSslFactory")
    {
      features.append(.tlsPlugins)
    }
    if isSet(cluster.brokerClientTlsFactoryClassName), cluster.brokerClientTlsFactoryClassName != "default" {
      features.append(.tlsFactories)
    }
    if cluster.peerClusterNames?.isEmpty == false { features.append(.peerClusters) }
    return features
  }

  private static func isSet(_ text: String?) -> Bool { text?.isEmpty == false }
}

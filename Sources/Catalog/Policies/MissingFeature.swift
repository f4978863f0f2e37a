/// What policies ask for that this version does not have. Such a policy is kept and shown, as callers set it with other
/// things, but nothing acts on it: whoever sets one is told so, and `docs/reference/policies.md` lists them.
public enum MissingFeature: String, Sendable {
  case entryFilters = "entry filters are not supported"
  case shadowTopics = "shadow topics are not supported"
  case resourceGroups = "resource groups are not supported"
  case authorization = "authorizationEnabled is not set"
  case pausing = "pausing dispatch until acknowledgements are persisted is not supported"
  case clusterDispatchRate = "clusterDispatchRate is not enforced; set the namespace's dispatch rate"
  case latencySampling = "latency_stats_sample_rate is not supported"
  case tickTime = "tickTime is not used; delayed messages are delivered when they are due"
  case peerClusters = "peerClusterNames is not used; lookups are not redirected to peer clusters"
  case keyStores = """
    Java key stores are not supported; set brokerClientTrustCertsFilePath, brokerClientCertificateFilePath and \
    brokerClientKeyFilePath to PEM files
    """
  case tlsFactories = "brokerClientTlsFactoryClassName is a Java plugin, which is not supported"
  case tlsPlugins = "brokerClientSslFactoryPlugin is a Java plugin, which is not supported"
}

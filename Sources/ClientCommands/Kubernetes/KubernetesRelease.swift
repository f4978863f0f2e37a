import Commands
import Inputs
import JSONCoding

/// The objects of a Helm release that runs a cluster.
struct KubernetesRelease {
  struct Options: ParsableArguments {
    @Option(help: "Start of the names of the release's objects (default: MERIDIAN_KUBERNETES_PREFIX).")
    var prefix: String?
    @OptionGroup var cluster: KubernetesAPI.Options
  }

  /// The release's pods at one moment.
  struct Status {
    /// Nil if etcd is external.
    let etcd: Rollout?
    let bookies: Rollout
    let brokers: Rollout
    let proxies: Int
    /// Whether only current proxies are left, and all are ready.
    let areProxiesSettled: Bool

    var rollouts: [Rollout] { [etcd, bookies, brokers].compactMap { $0 } }
  }

  let api: KubernetesAPI
  let prefix: String

  init(_ options: Options) throws {
    guard let prefix = options.prefix ?? Arguments.environment("MERIDIAN_KUBERNETES_PREFIX"), !prefix.isEmpty else {
      throw ValidationError("specify --prefix, or set MERIDIAN_KUBERNETES_PREFIX")
    }
    (api, self.prefix) = (try KubernetesAPI(options.cluster), prefix)
  }

  func status() async throws -> Status {
    let etcd: JSONValue? = try await api.get(api.path(.statefulSets, "\(prefix)-etcd"))
    let bookies: JSONValue = try await require(.statefulSets, "bookie")
    let brokers: JSONValue = try await require(.statefulSets, "broker")
    let proxies: JSONValue = try await require(.deployments, "proxy")
    let label: String = "app.kubernetes.io/instance"
    let pods: [JSONValue] = try await api.pods(
      "app.kubernetes.io/name=meridian,\(label)=\(brokers["metadata"]["labels"][label].text)")
    let wanted: Int = Int(proxies["spec"]["replicas"].integerValue ?? 0)
    let running: Int = pods.count {
      $0["metadata"]["labels"]["app.kubernetes.io/component"].text == "proxy" && $0["status"]["phase"].text == "Running"
    }
    return Status(
      etcd: etcd.map { Rollout(statefulSet: $0, pods: pods) }, bookies: Rollout(statefulSet: bookies, pods: pods),
      brokers: Rollout(statefulSet: brokers, pods: pods), proxies: wanted,
      areProxiesSettled: running == wanted
        && proxies["status"]["observedGeneration"] == proxies["metadata"]["generation"]
        && ["updatedReplicas", "readyReplicas"].allSatisfy { Int(proxies["status"][$0].integerValue ?? 0) == wanted })
  }

  /// etcd's pods read this key. While it exists, members with empty volumes do not form a new cluster.
  func setEtcdFormed(_ isFormed: Bool) async throws {
    try await KubernetesRecord(api: api, kind: .configMap, name: "\(prefix)-state", release: prefix).update {
      $0[text: "etcdClusterState"] = isFormed ? "existing" : nil
    }
  }

  private func require(_ resource: KubernetesAPI.Resource, _ component: String) async throws -> JSONValue {
    guard let found = try await api.get(api.path(resource, "\(prefix)-\(component)")) else {
      throw CommandFailure("\(resource.rawValue)/\(prefix)-\(component) not found; run `helm upgrade` to create it")
    }
    return found
  }
}

import JSONCoding

/// Decides which pod of a StatefulSet to replace next.
///
/// Kubernetes' own rolling update starts at the last pod, even if another one is down. That can cost a quorum.
struct Rollout {
  struct Pod: Equatable {
    let name: String
    let uid: String
    fileprivate let isOutdated: Bool
    /// False while it is pending, crashing or not yet listening.
    fileprivate let isStarted: Bool
    fileprivate let isReady: Bool
  }

  enum Step: Equatable {
    case done
    case wait(String)
    /// The pod serves nothing, and its new template may be the repair.
    case replace(Pod)
    case replaceIfAllowed(Pod)
  }

  let name: String
  let replicas: Int
  /// By ordinal, without those that are being deleted.
  private let pods: [Pod]
  private let isObserved: Bool
  private let hasLeavingPods: Bool
  /// The number of pods that have been ready for `minReadySeconds`.
  private let available: Int

  /// - Parameter listed: the StatefulSet's pods, and possibly others.
  init(statefulSet: JSONValue, pods listed: [JSONValue]) {
    let (name, status): (String, JSONValue) = (statefulSet["metadata"]["name"].text, statefulSet["status"])
    let own: [JSONValue] = listed.filter { $0["metadata"]["generateName"] == .string(name + "-") }
    self.name = name
    replicas = max(0, Int(statefulSet["spec"]["replicas"].integerValue ?? 0))
    pods = (0..<replicas).compactMap { ordinal in
      guard let pod = own.first(where: { $0["metadata"]["name"] == .string("\(name)-\(ordinal)") }),
        pod["metadata"]["deletionTimestamp"] == .null
      else { return nil }
      return Pod(
        name: pod["metadata"]["name"].text, uid: pod["metadata"]["uid"].text,
        isOutdated: pod["metadata"]["labels"]["controller-revision-hash"] != status["updateRevision"],
        isStarted: pod["status"]["containerStatuses"].array.contains { $0["started"].isTrue },
        isReady: pod["status"]["conditions"].array.contains {
          $0["type"].text == "Ready" && $0["status"].text == "True"
        })
    }
    isObserved = status["observedGeneration"] == statefulSet["metadata"]["generation"]
    hasLeavingPods = own.count > pods.count
    available = Int(status["availableReplicas"].integerValue ?? 0)
  }

  var hasReadyPod: Bool { pods.contains(where: \.isReady) }

  var next: Step {
    guard isObserved else { return .wait("Kubernetes has not processed the change of \(name)") }
    let outdated: [Pod] = pods.filter(\.isOutdated)
    if let pod = outdated.last(where: { !$0.isStarted }) { return .replace(pod) }
    guard pods.count == replicas, !hasLeavingPods else { return .wait("a pod of \(name) is being deleted or created") }
    if let pod = pods.first(where: { !$0.isOutdated && !$0.isReady }) { return .wait("\(pod.name) is not ready") }
    guard let pod = outdated.last(where: { !$0.isReady }) ?? outdated.last else { return .done }
    guard available >= pods.count(where: \.isReady) else { return .wait("a pod of \(name) has just become ready") }
    return .replaceIfAllowed(pod)
  }
}

import Commands
import EventLoops
import Glibc

/// `meridian kubernetes roll`: the process of the chart's tools pod.
///
/// It is not a hook, because Helm and Argo CD run those only when the pods are ready, and an update may be what repairs them.
struct KubernetesRollCommand: AsyncParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "roll", abstract: "Keep replacing the outdated pods of etcd, the bookies and the brokers.",
    discussion: """
      Pods that are down go first. The others are replaced one at a time in each StatefulSet, when `meridian ok-to-stop` \
      allows it. The command also records that etcd has formed its cluster, and how many members the region expects. \
      It needs MERIDIAN_METADATA_STORE_URL.

      Example: meridian kubernetes roll --prefix us-meridian
      """)

  @OptionGroup var options: KubernetesRelease.Options
  @Flag(help: "Take one step and exit.") var once: Bool = false

  func run() async throws {
    var roller: Roller = Roller(try KubernetesRelease(options))
    if once { return try await roller.step() }
    // As process 1 of a container, it would ignore these. It has no state to save.
    Signals.listen(to: [SIGINT, SIGTERM]) { _ in _exit(0) }
    while true {
      do { try await roller.step() } catch { Output.note("trying again: \(error)\n") }
      fflush(nil)
      try await pause(for: .seconds(roller.isIdle ? 10 : 3))
    }
  }
}

private struct Roller {
  private let release: KubernetesRelease
  /// The arguments of the last `members expect` that succeeded.
  private var expected: [String] = []
  private var steps: [String: Rollout.Step] = [:]

  init(_ release: KubernetesRelease) { self.release = release }

  var isIdle: Bool { !steps.isEmpty && steps.values.allSatisfy { $0 == .done } }

  mutating func step() async throws {
    let status: KubernetesRelease.Status = try await release.status()
    // A restore stops the brokers. It needs a new etcd cluster, and one that stays empty.
    if status.brokers.replicas > 0, status.etcd?.hasReadyPod == true { try await release.setEtcdFormed(true) }
    if status.brokers.hasReadyPod { try await expect(status) } else { expected = [] }
    for rollout in status.rollouts { try await advance(rollout) }
  }

  private mutating func expect(_ status: KubernetesRelease.Status) async throws {
    let counts: [String] = [
      "--bookies=\(status.bookies.replicas)", "--brokers=\(status.brokers.replicas)", "--proxies=\(status.proxies)",
    ]
    if counts != expected, try await Self.succeeds(["members", "expect"] + counts) { expected = counts }
  }

  private mutating func advance(_ rollout: Rollout) async throws {
    let step: Rollout.Step = rollout.next
    let isNew: Bool = steps.updateValue(step, forKey: rollout.name) != step
    switch step {
    case .done: if isNew { Output.note("\(rollout.name) is up to date\n") }
    case .wait(let reason): if isNew { Output.note("waiting: \(reason)\n") }
    case .replace(let pod): try await replace(pod)
    case .replaceIfAllowed(let pod): if try await Self.succeeds(["ok-to-stop", pod.name]) { try await replace(pod) }
    }
  }

  private func replace(_ pod: Rollout.Pod) async throws {
    Output.note("replacing \(pod.name)\n")
    try await release.api.delete(.pods, pod.name, uid: pod.uid)
  }

  /// These commands open the metadata store, which this module cannot. They print their own reasons.
  private static func succeeds(_ arguments: [String]) async throws -> Bool {
    let child: ChildProcess = try ChildProcess(try ChildProcess.ownExecutable(), arguments)
    let alarm: Scheduled<Void> = child.end.eventLoop.scheduleTask(in: .seconds(300)) { child.send(SIGKILL) }
    defer { alarm.cancel() }
    return try await child.end.get() == .code(0)
  }
}

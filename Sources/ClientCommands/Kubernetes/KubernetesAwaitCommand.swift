import Commands
import EventLoops
import Inputs

/// `meridian kubernetes await`: the end of an installation or an upgrade.
struct KubernetesAwaitCommand: AsyncParsableCommand {
  static let configuration: CommandConfiguration = .verb(
    "await", "Wait until all pods of a cluster are up to date and ready.",
    example: "kubernetes await --prefix us-meridian")

  @OptionGroup var options: KubernetesRelease.Options
  @Flag(help: "Wait until only etcd is left, and then let members with empty volumes form a new cluster.")
  var restore: Bool = false
  @Option(help: "Give up after this time without progress (default 30m).") var patience: RelativeTime?

  func run() async throws {
    let release: KubernetesRelease = try KubernetesRelease(options)
    var (last, since): ([String], NIODeadline) = ([], .now())
    while case let reasons = try reasonsToWait(try await release.status()), !reasons.isEmpty {
      for reason in reasons where !last.contains(reason) { Output.note("waiting: \(reason)\n") }
      if reasons != last { (last, since) = (reasons, .now()) }
      guard NIODeadline.now() < since + TimeAmount(Duration.seconds(patience?.seconds ?? 1800)) else {
        throw CommandFailure(
          lines: reasons + [
            "See `meridian doctor` and `kubectl logs deploy/\(release.prefix)-tools`. The update continues after the repair."
          ])
      }
      try await pause(for: .seconds(2))
    }
    if restore { try await release.setEtcdFormed(false) }
    print(restore ? "the region is stopped for a restore" : "all pods are up to date and ready")
  }

  private func reasonsToWait(_ status: KubernetesRelease.Status) throws -> [String] {
    guard !restore || status.bookies.replicas + status.brokers.replicas + status.proxies == 0 else {
      throw CommandFailure("a restore needs a stopped region; run `helm upgrade` with --set etcd.restore=true")
    }
    let reasons: [String] = (restore ? [status.bookies, status.brokers] : status.rollouts).compactMap { rollout in
      switch rollout.next {
      case .done: nil
      case .wait(let reason): reason
      case .replace(let pod): "\(pod.name) is down, and is replaced first"
      case .replaceIfAllowed(let pod): "\(pod.name) is replaced when `meridian ok-to-stop \(pod.name)` allows it"
      }
    }
    return reasons + (status.areProxiesSettled ? [] : ["a proxy is starting, stopping or not ready"])
  }
}

import AdminAPI
import AdminClient
import Catalog
import Commands
import JSONCoding
import MeshHealth

/// The subcommands of `meridian namespaces` that protect a namespace in one region.
enum ProtectionVerbs {
  struct Protect: AdminVerb {
    static let configuration: CommandConfiguration = CommandConfiguration(
      commandName: "protect", abstract: "Refuse deletions in a namespace, and delay trimming.",
      discussion: """
        Its topics, ledgers, schemas and compacted views, the namespace and its tenant can no longer be deleted in this \
        region. Subscriptions can. Topics cannot be terminated.

        To undo a wrong TTL, retention, truncation or cleared backlog, correct the policy and run \
        `meridian topics reset-cursor` within the --keep time.

        Protected data is kept even if a disk fills, so the command estimates its size. It needs a superuser, and \
        applies only to this region. Repeat it to change the time.

        Example: meridian namespaces protect demo/orders --keep 24h
        """)
    @OptionGroup var target: NamespaceTarget
    @Option(help: "How long messages stay after they could have been trimmed, such as 24h or 7d.")
    var keep: KeepTime
    @OptionGroup var shortening: ShorterPeriod

    func run(_ session: AdminSession) async throws {
      let present: JSONValue = try await session.send(.get("\(target.path)/protection"))
      if case .integer(let seconds) = present["keepSeconds"], keep.seconds > 0, keep.seconds < seconds {
        try await shortening.announce(
          fromMs: NamespaceProtection(keepSeconds: seconds).keepMs, toMs: keep.seconds * 1000,
          loss: "Messages that became trimmable more than \(Humanize.seconds(Double(keep.seconds))) ago will be deleted"
        )
      }
      try await session.send(.post("\(target.path)/protection", .object(["keepSeconds": .integer(keep.seconds)])))
      var report: Report = Report(keepSeconds: keep.seconds)
      do {
        let body: [UInt8] = try await session.answer(.get("/meridian/v1/\(target.path)/storage")).body
        report.estimate(from: try PolicyJSON.decode(StorageUsage.self, from: body, what: "answer"))
      } catch {
        Output.note("warning: the namespace is protected, but its size could not be estimated: \(error)\n")
      }
      if target.options.json { try JSONOutput.print(report) } else { for line in report.lines { print(line) } }
      for warning in report.warnings { Output.note("warning: \(warning)\n") }
    }
  }

  struct Unprotect: AdminChange {
    static let configuration: CommandConfiguration = CommandConfiguration(
      commandName: "unprotect", abstract: "End the protection of a namespace in this region.",
      discussion: """
        Messages and inactive topics that only the protection has kept are then deleted. It needs a superuser.

        Example: meridian namespaces unprotect demo/orders
        """)
    @OptionGroup var target: NamespaceTarget

    func call() -> AdminCall { .delete("\(target.path)/protection") }
  }

  private struct Report: Encodable {
    let keepSeconds: Int64
    var usage: StorageUsage?
    /// On all bookies together.
    var estimatedBytes: Double?

    mutating func estimate(from usage: StorageUsage) {
      self.usage = usage
      estimatedBytes = (usage.bytesPerSecond * Double(keepSeconds) * Double(usage.replicas)).rounded()
    }

    var lines: [String] {
      let time: String = Humanize.seconds(Double(keepSeconds))
      let done: String = "Protected: deletions are refused, and messages stay for \(time) after they become trimmable."
      guard let usage, let estimatedBytes else { return [done] }
      let perMebibyte: String = Humanize.bytes(1_048_576 * Double(keepSeconds) * Double(usage.replicas))
      let size: String =
        estimatedBytes > 0
        ? "\(Humanize.bytes(estimatedBytes)) at the current \(Humanize.bytes(usage.bytesPerSecond))/s"
        : "\(perMebibyte) for each 1M/s of messages (none arrive now)"
      let free: String = usage.freeDiskBytes.map { ", and the bookies have \(Humanize.bytes(Double($0))) free" } ?? ""
      return [
        done, "Estimated extra disk space: \(size), with a write quorum of \(usage.replicas).",
        "The namespace stores \(Humanize.bytes(Double(usage.storedBytes)))\(free).",
      ]
    }

    var warnings: [String] {
      var all: [String] = usage?.missingBrokers.map { "the estimate omits broker \($0), which did not answer" } ?? []
      if let free: Int64 = usage?.freeDiskBytes, estimatedBytes ?? 0 > Double(free) {
        all.append("the estimate exceeds the free disk space: add disks, offload to tiered storage, or shorten --keep")
      }
      return all
    }
  }
}

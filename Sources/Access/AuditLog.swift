import Bytes
import Catalog
import EventLoops
import FoundationEssentials
import Glibc
import Inputs
import Telemetry

/// Who did what, as lines of JSON in files that are rotated. A thread of its own writes them; when the disk does not keep up, lines
/// are counted as lost, and nobody waits. Thread-safe.
package final class AuditLog: Sendable {
  package enum Outcome: String, Sendable { case allowed, refused, wouldRefuse = "would be refused" }

  package struct Files: Sendable {
    package var path: String?
    package var maximumBytes = 100 << 20
    /// Older ones, beside that which is written.
    package var backups = 10

    package init() {}
  }

  private typealias Line = (timeMs: Int64, fields: [String: String?])
  private static let mostWaiting = 10_000
  private static let longestField = 2048
  private static let summaryInterval: TimeAmount = .seconds(10)

  private let path: String
  private let files: Files
  private let logger: Logger
  private let refusals: NIOLockedValueBox<RefusalBudget>
  private let thread = NIOThreadPool(numberOfThreads: 1, name: "audit")
  private let state = NIOLockedValueBox<(waiting: [Line], lost: Int, isFailing: Bool)>(([], 0, false))

  /// Nil if no file is named; throws if it cannot be written.
  package init?(_ files: Files, logger: Logger) throws(InputError) {
    guard let path = files.path else { return nil }
    (self.path, self.files, self.logger) = (path, files, logger)
    refusals = NIOLockedValueBox(RefusalBudget(files))
    try append([])
    thread.start()
  }

  package var lost: Int { state.withLockedValue { $0.lost } }

  /// Refusals beyond the ``RefusalBudget`` are only counted, and appear in a summary.
  package func record(_ principal: Principal, _ what: String, _ outcome: Outcome, _ detail: String) {
    guard outcome != .allowed else { return enqueue(principal, what, outcome, detail) }
    let (hadOmitted, isAdmitted) = refusals.withLockedValue {
      ($0.hasOmitted, $0.admits(principal, what, outcome, detail, nowMs: WallClock.nowMs()))
    }
    if isAdmitted { enqueue(principal, what, outcome, detail) } else if !hadOmitted { scheduleSummaries() }
  }

  private func scheduleSummaries() {
    MultiThreadedEventLoopGroup.singleton.any().scheduleTask(in: Self.summaryInterval) { [weak self] in
      self?.summarize(isLast: false)
    }
  }

  private func summarize(isLast: Bool) {
    let (summaries, hasOmitted) = refusals.withLockedValue {
      ($0.takeSummaries(nowMs: WallClock.nowMs(), isLast: isLast), $0.hasOmitted)
    }
    for summary in summaries {
      let detail = "\(summary.count) refusals were not recorded individually; this is the last of them"
      enqueue(summary.principal, summary.what, summary.outcome, detail)
    }
    if hasOmitted { scheduleSummaries() }
  }

  private func enqueue(_ principal: Principal, _ what: String, _ outcome: Outcome, _ detail: String) {
    let fields: [String: String?] = [
      "role": principal.role?.text, "proxy": (principal.proxy ?? principal.forwarder)?.text,
      "address": principal.address, "what": what,
      "peer": principal.peerRegion, "issuer": principal.guest?.region, "outcome": outcome.rawValue, "detail": detail,
      "proxyAddress": principal.proxyAddress, "claimedAddress": principal.claimedAddress,
    ]
    let line: Line = (
      WallClock.nowMs(),
      fields.mapValues { $0.map { String(decoding: $0.utf8.prefix(Self.longestField), as: UTF8.self) } }
    )
    let isFirst = state.withLockedValue { state in
      if state.waiting.count < Self.mostWaiting { state.waiting.append(line) } else { state.lost += 1 }
      return state.waiting.count == 1
    }
    if isFirst {
      _ = thread.runIfActive(eventLoop: MultiThreadedEventLoopGroup.singleton.any()) { self.writeWaiting() }
    }
  }

  /// Writes what waits, and ends.
  package func close() async throws {
    summarize(isLast: true)
    try await thread.runIfActive { self.writeWaiting() }
    try await thread.shutdownGracefully()
  }

  private func writeWaiting() {
    let lines = state.withLockedValue { exchange(&$0.waiting, with: []) }
    do {
      try append(
        lines.flatMap { timeMs, fields -> [UInt8] in
          var fields = fields.compactMapValues { $0 }
          fields["time"] = Date(timeIntervalSince1970: Double(timeMs) / 1000).formatted(
            Date.ISO8601FormatStyle(includingFractionalSeconds: true))
          return Array((String(decoding: try PolicyJSON.encode(fields), as: UTF8.self).printableJSON + "\n").utf8)
        })
      state.withLockedValue { $0.isFailing = false }
    } catch {
      let wasFailing = state.withLockedValue { state in
        state.lost += lines.count
        return exchange(&state.isFailing, with: true)
      }
      if !wasFailing { logger.error("failed to write audit log", metadata: ["reason": "\(error)"]) }
    }
  }

  /// The file is opened each time, so that it may be moved away.
  private func append(_ bytes: [UInt8]) throws(InputError) {
    func failure(_ code: Int32) -> InputError {
      InputError("cannot write to the audit log \(path.shown): \(String(cString: strerror(code)))")
    }
    let file = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0o600)
    guard file >= 0 else { throw failure(errno) }
    defer { Glibc.close(file) }
    let (size, written) = (lseek(file, 0, SEEK_END), write(file, bytes, bytes.count))
    guard written == bytes.count else {
      // Half a line would spoil the next one too.
      defer { ftruncate(file, size) }
      throw failure(written < 0 ? errno : ENOSPC)
    }
    guard size >= 0, size + written >= files.maximumBytes else { return }
    for number in (0..<files.backups).reversed() {
      rename(number == 0 ? path : "\(path).\(number)", "\(path).\(number + 1)")
    }
  }
}

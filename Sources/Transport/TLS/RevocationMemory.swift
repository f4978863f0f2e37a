import EventLoops
import Telemetry

/// Keeps the revocations that a CRL file loses in force. Across restarts, that needs a writable directory: brokers and proxies
/// have no storage of their own, so the copy is next to the file.
enum RevocationMemory {
  /// The contexts of a process share the copy, and its temporary file.
  private static let turn: NIOLockedValueBox<Void> = NIOLockedValueBox(())

  /// Call it before `context` is used. Blocks.
  static func complete(_ context: LibraryContext, after earlier: LibraryContext?) {
    guard let file = context.configuration.rules.revocationsFile, let lists = context.revocations else { return }
    let (copy, logger): (String, Logger) = (file + ".seen", Logger(label: "connections"))
    turn.withLockedValue { (_: inout Void) -> Void in
      // A copy that is missing or damaged is written again.
      let seen: Revocations = (try? Revocations(file: copy)) ?? Revocations()
      var hasLost: Bool = lists.keep(from: seen, unlessReplaced: true)
      if let old = earlier?.revocations, lists.keep(from: old, unlessReplaced: true) { hasLost = true }
      if hasLost {
        logger.warning(
          "CRL file has lost revocations, which stay in force; append the missing CRLs", metadata: ["file": file])
      }
      guard seen.keep(from: lists) else { return }
      do { try lists.write(to: copy) } catch {
        logger.info(
          "failed to save a copy of the CRLs; after a restart, only the CRL file applies",
          metadata: ["reason": "\(error)"])
      }
    }
  }
}

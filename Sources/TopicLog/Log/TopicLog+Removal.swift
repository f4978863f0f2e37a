import EventLoops
import Ledgers
import MetadataStore
import Telemetry

extension TopicLog {
  /// Deletes a topic that is not open, without reading what it holds: ledgers may be damaged, or their bookies away. Whoever
  /// has it open all the same loses it. No error if there is none.
  package static func remove(
    name: String, ledgers: LedgerClient, metadata: any MetadataStore, on eventLoop: any EventLoop, logger: Logger,
    archives: (any LedgerArchives)? = nil
  ) async throws {
    try await remove(
      name: name, provider: BookieLedgerProvider(client: ledgers), metadata: metadata, on: eventLoop, logger: logger,
      archives: archives)
  }

  static func remove(
    name: String, provider: any LedgerProvider, metadata: any MetadataStore, on eventLoop: any EventLoop,
    logger: Logger, archives: (any LedgerArchives)? = nil
  ) async throws {
    let log = TopicLog(
      name: name, provider: provider, metadata: metadata, configuration: .init(), cache: EntryCacheBudget(limit: 0),
      on: eventLoop, logger: logger, archives: archives)
    try await eventLoop.run { () async throws -> Void in
      defer { log.end(.deleted(topic: name)) }
      try await log.record.remove()
    }
  }
}

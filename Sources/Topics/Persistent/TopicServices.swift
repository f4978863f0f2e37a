import Catalog
import Compaction
import EventLoops
import MetadataStore
import Schemas
import Telemetry
import Transactions

/// What all persistent topics of a broker share, so that each needs only one reference to it.
final class TopicServices: Sendable {
  let configuration: LiveConfiguration
  let metadata: any MetadataStore
  let policies: PolicyStore
  let schemas: SchemaRegistry
  let compactionSlots: FairLimit
  let deletions: GlobalDeletionStore
  let leases: NamespaceLeases = NamespaceLeases()
  let peerContacts: PeerContacts = PeerContacts()
  let publishTimes: NIOLockedValueBox<LatencyHistogram> = NIOLockedValueBox(LatencyHistogram())
  let restoreInquiry: NIOLockedValueBox<(any RestoreInquiry)?> = NIOLockedValueBox(nil)
  let transactionReporter: NIOLockedValueBox<(any TransactionReporter)?> = NIOLockedValueBox(nil)

  init(
    configuration: BrokerConfiguration, metadata: any MetadataStore, policies: PolicyStore, schemas: SchemaRegistry,
    logger: Logger
  ) {
    self.configuration = LiveConfiguration(configuration)
    self.metadata = metadata
    self.policies = policies
    self.schemas = schemas
    compactionSlots = FairLimit(FairSlots.Limits(total: configuration.compaction.maxConcurrentRuns))
    deletions = GlobalDeletionStore(metadata: metadata, logger: logger)
  }

  func recordLatency(_ latency: TimeAmount, entries: Int) {
    publishTimes.withLockedValue { $0.record(nanoseconds: latency.nanoseconds, times: entries) }
  }
}

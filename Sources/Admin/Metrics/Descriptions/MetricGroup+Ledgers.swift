extension MetricGroup {
  static let ledgerClient: MetricGroup = MetricGroup(
    title: "Ledger client",
    note: "Reported by brokers, and by bookies that run auto-recovery.",
    labels: [],
    metrics: [
      .latency("bookkeeper_client_LEDGER_CREATE", "Time to create a ledger, in milliseconds."),
      .latency("bookkeeper_client_LEDGER_OPEN", "Time to open a ledger for reading, in milliseconds."),
      .latency(
        "bookkeeper_client_LEDGER_RECOVER", "Time to fence and close a ledger whose writer is gone, in milliseconds."),
      .latency("bookkeeper_client_LEDGER_DELETE", "Time to delete a ledger, in milliseconds."),
      .latency(
        "bookkeeper_client_ADD_ENTRY",
        "Time from appending an entry until the ack quorum has stored it, in milliseconds."),
      .latency("bookkeeper_client_READ_ENTRY", "Time to read a range of entries, in milliseconds."),
      .counter(
        "bookkeeper_client_NUM_ENSEMBLE_CHANGE", "Ensemble changes: replacements of a bookie in an open ledger."),
      .counter(
        "bookkeeper_client_SPECULATIVE_READ_COUNT",
        "Number of reads sent to another bookie because the first one was slow."),
      .counter("bookkeeper_client_READ_ENTRY_DM", "Number of read responses whose digest did not match."),
      .counter("bookie_watcher_BOOKIE_QUARANTINE", "Number of times a bookie was quarantined."),
      .gauge("bookie_watcher_meridian_quarantined_bookies", "Bookies that are in quarantine."),
    ])

  static let autoRecovery: MetricGroup = MetricGroup(
    title: "Auto-recovery",
    note: "Reported by each process that runs auto-recovery.",
    labels: [],
    metrics: [
      .gauge("auditor_meridian_is_auditor", "1 if this process is the region's auditor, otherwise 0."),
      .gauge(
        "auditor_meridian_under_replicated_ledgers",
        "Ledgers that wait for repair, counted up to 10,000; NaN if unknown. Only the auditor reports it."),
      .gauge(
        "auditor_meridian_unrecoverable_ledgers",
        "Under-replicated ledgers with entries that no bookie can provide; NaN if unknown. Only the auditor reports it."
      ),
      .gauge(
        "auditor_meridian_recovery_enabled",
        "1 if auto-recovery is enabled in the region, 0 if not, NaN if unknown. Only the auditor reports it."),
      .counter("auditor_NUM_UNDER_REPLICATED_LEDGERS", "Ledgers that the auditor found to be under-replicated."),
      .counter("auditor_NUM_LEDGERS_CHECKED", "Ledgers that the auditor checked."),
      .counter(
        "auditor_NUM_BOOKIE_AUDITS_DELAYED",
        "Number of lost bookies for which the auditor delayed the start of recovery."),
      .gauge(
        "auditor_NUM_LEDGERS_NOT_ADHERING_TO_PLACEMENT_POLICY",
        "Ledgers that violated the placement policy at the last check."),
      .totals("auditor_AUDIT_BOOKIES_TIME", "Completed checks for lost bookies. Only the count is reported."),
      .totals(
        "auditor_CHECK_ALL_LEDGERS_TIME", "Completed checks of the contents of all ledgers. Only the count is reported."
      ),
      .totals(
        "auditor_PLACEMENT_POLICY_CHECK_TIME", "Completed checks of the placement policy. Only the count is reported."),
      .totals("replication_worker_rereplicate", "Attempts to repair a ledger. Only the count is reported."),
      .counter("replication_worker_NUM_BYTES_READ", "Bytes read to create or verify replicas."),
      .counter("replication_worker_NUM_BYTES_WRITTEN", "Bytes written to new replicas."),
      .counter("replication_worker_NUM_ENTRIES_WRITTEN", "Entries written to new replicas."),
      .counter(
        "replication_worker_NUM_ENTRIES_UNABLE_TO_READ_FOR_REPLICATION",
        "Entries that could not be repaired because no replica was readable."),
    ])
}

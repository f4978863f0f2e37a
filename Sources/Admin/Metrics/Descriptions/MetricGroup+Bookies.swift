extension MetricGroup {
  static let bookieRequests: MetricGroup = MetricGroup(
    title: "Bookie requests",
    note: """
      Bookie metrics are reported by `meridian bookie run`, and by `meridian standalone` for each of its bookies.
      """,
    labels: ["bookie"],
    metrics: [
      .gauge("bookie_SERVER_STATUS", "1 if the bookie is writable, otherwise 0."),
      .latency(
        "bookkeeper_server_ADD_ENTRY_REQUEST", "Time from the arrival of a write until it is synced, in milliseconds."),
      .latency("bookkeeper_server_ADD_ENTRY", "Alias of bookkeeper_server_ADD_ENTRY_REQUEST."),
      .latency(
        "bookie_BOOKIE_ADD_ENTRY", "Time from the arrival of a successful write until it is synced, in milliseconds."),
      .counter(
        "bookkeeper_server_ADD_ENTRY_REJECTED",
        "Number of writes rejected because the write cache or a journal queue was full."),
      .counter(
        "bookkeeper_server_meridian_refused_adds",
        "Number of writes refused because of a fenced ledger, a wrong master key or read-only mode."),
      .latency(
        "bookkeeper_server_READ_ENTRY_REQUEST",
        "Time to find an entry in memory or on disk, excluding queueing, in milliseconds."),
      .latency("bookkeeper_server_READ_ENTRY", "Alias of bookkeeper_server_READ_ENTRY_REQUEST."),
      .latency(
        "bookkeeper_server_READ_ENTRY_SCHEDULING_DELAY", "Time that a read waited for a thread, in milliseconds."),
      .latency("bookie_BOOKIE_READ_ENTRY", "Duration of reads that were not served from a cache, in milliseconds."),
      .totals("bookkeeper_server_READ_ENTRY_FENCE_REQUEST", "Number of ledgers fenced. Only the count is reported."),
      .gauge(
        "bookkeeper_server_thread_executor_queue",
        "Number of read requests that are waiting for a thread, by priority.", labels: ["thread"]),
      .gauge("bookie_meridian_read_queue_size", "Number of read requests that are waiting for a thread."),
      .totals(
        "bookie_BOOKIE_RECOVERY_ADD_ENTRY",
        "Number of entries written during ledger recovery. Only the count is reported."),
      .totals("bookie_BOOKIE_ADD_ENTRY_BYTES", "Bytes (sum) and entries (count) written."),
      .totals("bookie_BOOKIE_READ_ENTRY_BYTES", "Bytes returned (sum) and read requests answered (count)."),
      .counter("bookie_WRITE_BYTES", "Bytes of entries written."),
      .counter("bookie_READ_BYTES", "Bytes of entries returned to readers."),
    ])

  static let journal: MetricGroup = MetricGroup(
    title: "Bookie journal",
    note: "The journal is the bookie's write-ahead log.",
    labels: ["bookie"],
    metrics: [
      .latency(
        "bookie_journal_JOURNAL_ADD_ENTRY",
        "Time until an entry is synced, in milliseconds. Failures are writes refused by a full journal disk."),
      .latency("bookie_journal_JOURNAL_SYNC", "Time to write and sync one group of entries, in milliseconds."),
      .latency(
        "bookie_journal_JOURNAL_QUEUE_LATENCY", "Time that a write waited for the journal thread, in milliseconds."),
      .gauge(
        "bookie_journal_JOURNAL_QUEUE_SIZE", "Number of entry groups waiting for the journal thread to write them."),
      .counter("bookie_journal_JOURNAL_WRITE_BYTES", "Bytes written to the journal, including padding."),
      .totals(
        "bookie_journal_JOURNAL_FORCE_WRITE_BATCH_ENTRIES",
        "Entries written to the journal (sum) and journal syncs (count)."),
      .totals(
        "bookie_journal_JOURNAL_FORCE_WRITE_BATCH_BYTES",
        "Bytes written to the journal (sum) and journal syncs (count)."),
      .counter("bookie_journal_meridian_files_created", "Journal files created."),
      .counter(
        "bookie_journal_meridian_bypassed_bytes", "Bytes written straight to entry logs instead of to the journal."),
      .gauge("bookie_JOURNAL_DIRS", "Journal directories."),
      .gauge(
        "bookie_journal_dir_usage", "Disk usage of the journal directory's file system, in percent.", labels: ["dir"]),
    ])

  static let bookieStorage: MetricGroup = MetricGroup(
    title: "Bookie storage",
    note: """
      Entries move from the write cache to entry logs. The location index records where each entry is stored.
      """,
    labels: ["bookie"],
    metrics: [
      .gauge("bookie_ledgers_count", "Ledgers stored on the bookie."),
      .gauge("bookie_ledger_num_dirs", "Ledger directories."),
      .gauge("bookie_ledger_writable_dirs", "Ledger directories that are not full."),
      .gauge(
        "bookie_ledger_dir_usage", "Disk usage of the ledger directory's file system, in percent.", labels: ["dir"]),
      .gauge(
        "bookie_meridian_dir_free_bytes", "Free space in the journal or ledger directory, in bytes.", labels: ["dir"]),
      .gauge("bookie_write_cache_size", "Bytes in the write cache."),
      .gauge("bookie_write_cache_count", "Entries in the write cache."),
      .counter("bookie_write_cache_hits", "Number of reads served from the write cache."),
      .counter("bookie_write_cache_misses", "Number of reads not served from the write cache."),
      .gauge("bookie_read_cache_size", "Bytes in the read cache."),
      .counter("bookie_read_cache_hits", "Number of reads served from the read cache."),
      .counter("bookie_read_cache_misses", "Number of reads served from neither the write cache nor the read cache."),
      .totals("bookie_read_entry", "Number of read requests answered. Only the count is reported."),
      .latency("bookie_read_locations_index_time", "Time to look up an entry in the location index, in milliseconds."),
      .latency("bookie_read_entrylog_time", "Time to read from an entry log, including read-ahead, in milliseconds."),
      .latency("bookie_readahead_time", "Alias of bookie_read_entrylog_time."),
      .totals("bookie_readahead_batch_count", "Entries read from entry logs (sum) and read operations (count)."),
      .totals("bookie_readahead_batch_size", "Bytes read from entry logs (sum) and read operations (count)."),
      .latency("bookie_flush", "Time to flush the write cache, in milliseconds."),
      .latency("bookie_flush_entrylog", "Time to sync the entry log during a flush, in milliseconds."),
      .latency("bookie_flush_locations_index", "Time to write the location index during a flush, in milliseconds."),
      .totals("bookie_flush_size", "Bytes flushed from the write cache (sum) and number of flushes (count)."),
      .counter(
        "bookie_throttled_write_requests",
        "Number of write batches that had to wait for space in the write cache or a journal queue."),
      .counter("bookie_rejected_write_requests", "Alias of bookkeeper_server_ADD_ENTRY_REJECTED."),
      .gauge(
        "bookie_meridian_waiting_write_bytes",
        "Total size, in bytes, of the writes that are waiting for space in the write cache or a journal queue."),
    ])

  static let garbageCollection: MetricGroup = MetricGroup(
    title: "Bookie garbage collection",
    note: "Garbage collection removes deleted ledgers. Entry log compaction reclaims their space.",
    labels: ["bookie"],
    metrics: [
      .gauge("bookie_ACTIVE_LEDGER_TOTAL", "Alias of bookie_ledgers_count."),
      .gauge("bookie_ACTIVE_ENTRY_LOG_TOTAL", "Number of entry log files on disk."),
      .gauge("bookie_ACTIVE_ENTRY_LOG_SPACE_BYTES", "Bytes in entry logs that belong to existing ledgers."),
      .gauge("bookie_ENTRY_LOG_SPACE_BYTES", "Total size of the entry log files, in bytes."),
      .counter("bookie_RECLAIMED_COMPACTION_SPACE_BYTES", "Bytes freed by entry log compaction."),
      .counter(
        "bookie_RECLAIMED_DELETION_SPACE_BYTES", "Bytes freed by deleting entry logs that held no live entries."),
      .counter("bookie_MAJOR_COMPACTION_TOTAL", "Major compactions completed."),
      .counter("bookie_MINOR_COMPACTION_TOTAL", "Minor compactions completed."),
      .counter(
        "bookie_DELETED_LEDGER_TOTAL", "Number of deleted ledgers removed from the bookie by garbage collection."),
      .counter("bookie_RECLAIM_FAILED_TO_DELETE", "Entry logs that could not be deleted."),
      .latency("bookie_GC_LEDGER_RUNTIME", "Duration of a scan for deleted ledgers, in milliseconds."),
      .latency("bookie_COMPACT_RUNTIME", "Duration of an entry log compaction, in milliseconds."),
      .counter(
        "bookie_meridian_over_replicated_ledgers",
        "Ledgers removed from the bookie because their metadata lists only other bookies."),
      .counter("bookie_meridian_deleted_entry_logs", "Entry logs deleted because they held no live entries."),
      .counter(
        "bookie_meridian_refused_mass_deletes",
        "Number of garbage collection runs that were refused because they would have removed too many ledgers."),
      .gauge(
        "bookie_meridian_orphaned_ledgers",
        "Stored ledgers that are missing from the metadata although they were never deleted."),
      .counter("bookie_meridian_compacted_bytes", "Bytes copied by entry log compaction."),
      .gauge("bookie_meridian_quarantined_entry_logs", "Entry logs that compaction skips because they are corrupt."),
    ])

  static let bookieHealth: MetricGroup = MetricGroup(
    title: "Bookie data integrity",
    note: "A scrub reads and verifies every stored entry.",
    labels: ["bookie"],
    metrics: [
      .counter("bookie_meridian_failed_flushes", "Flushes of the write cache that failed and were retried."),
      .counter("bookie_meridian_damaged_reads", "Number of reads that found corrupt data."),
      .counter("bookie_meridian_scrubs", "Scrubs completed."),
      .counter(
        "bookie_meridian_scrubbed_entries",
        "Number of entries verified by scrubs (integrity checks of all stored data)."),
      .counter("bookie_meridian_scrubbed_bytes", "Bytes verified by scrubs (integrity checks of all stored data)."),
      .counter(
        "bookie_meridian_scrub_damage",
        "Corrupt or missing entries found by scrubs. Each scrub counts an entry again until it is repaired."),
      .gauge("bookie_meridian_damaged_entries", "Entries known to be corrupt or missing."),
      .gauge(
        "bookie_meridian_limbo",
        "1 if the bookie may have lost entries and is waiting for auto-recovery to verify them, otherwise 0."),
      .gauge("bookie_meridian_ledgers_in_limbo", "Ledgers for which the bookie may have lost entries."),
    ])
}

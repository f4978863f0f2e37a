extension MetricGroup {
  static let offload: MetricGroup = MetricGroup(
    title: "Tiered storage", note: "Each broker reports its own work in [tiered storage](../guides/tiered-storage.md).",
    labels: ["cluster"],
    metrics: [
      .counter("meridian_offload_ledgers_total", "Ledgers that were uploaded and verified."),
      .counter("meridian_offload_written_bytes_total", "Payload bytes of the ledgers that were uploaded and verified."),
      .counter("meridian_offload_read_bytes_total", "Payload bytes that were read from offloaded ledgers."),
      .counter("meridian_offload_deleted_ledgers_total", "Ledgers that were deleted from tiered storage."),
      .counter("meridian_offload_deleted_orphans_total", "Orphaned objects and unfinished uploads that were deleted."),
      .counter(
        "meridian_offload_errors_total", "Operations that failed after retries: upload, read, delete or sweep.",
        labels: ["operation"]),
      .gauge("meridian_offload_cache_bytes", "Memory used by the cache of offloaded data."),
      .gauge(
        "meridian_offload_ineffective_policies",
        "Namespaces and topics whose offload policy is incomplete, invalid or not approved by a superuser."),
    ])
}

extension MetricGroup {
  static let load: MetricGroup = MetricGroup(
    title: "Queues and memory", note: "One series per broker.", labels: ["cluster"],
    metrics: [
      .gauge(
        "meridian_storage_window_bytes",
        "Bytes of publishes that may be in flight to the bookies. Further requests wait for their turn."),
      .gauge("meridian_unstored_bytes", "Bytes of messages that were received and are not stored yet."),
      .gauge("meridian_read_memory_bytes", "Bytes that were read for consumers and have not reached their sockets."),
      .gauge("meridian_read_memory_limit_bytes", "Limit of meridian_read_memory_bytes, at which reads wait."),
    ])

  static let bottlenecks: MetricGroup = MetricGroup(
    title: "Bottlenecks",
    note: "One series per resource. `tenant` is the tenant that causes most of the load.",
    labels: ["cluster", "resource", "tenant"],
    metrics: [
      .gauge(
        "meridian_bottleneck",
        "1 if requests waited for `storage`, `cpu` or `memory` during most of the last ten seconds.")
    ])

  static let fillingDisks: MetricGroup = MetricGroup(
    title: "Disks that fill up",
    note:
      "The value is +Inf unless a disk will be full within a day. `tenant` is the reporting broker's largest writer.",
    labels: ["cluster", "bookie", "tenant"],
    metrics: [
      .gauge("meridian_disk_full_seconds", "Estimated time until 95% of the bookie's fullest ledger disk are in use.")
    ])
}

extension MetricGroup {
  static let backups: MetricGroup = MetricGroup(
    title: "Backups",
    note:
      "One series per namespace with a backup. Every broker reports the region's values, so do not sum across brokers.",
    labels: ["cluster", "namespace"],
    metrics: [
      .gauge(
        "meridian_backup_age_seconds",
        "Age of the oldest change that the backup may lack, in seconds. Absent until the first base is complete."),
      .gauge("meridian_backup_failing", "1 if the backup's window is held back or an object is damaged, otherwise 0."),
      .gauge("meridian_backup_holes", "Periods that cannot be restored because the backup skipped messages, up to 10."),
      .gauge(
        "meridian_backup_last_hole_timestamp_seconds",
        "Unix time at which the last hole ended: the present while it lasts, or 0 if there is none."),
      .gauge("meridian_backup_backlog_bytes", "Bytes that the last round left unsaved; NaN if unknown."),
    ])
}

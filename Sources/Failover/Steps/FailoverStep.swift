/// The steps of every failover, in their order. A ``FailoverCourse`` selects those that one failover needs.
enum FailoverStep: CaseIterable, Sendable {
  case reportCancelling
  /// The target is already active, so a failover away from it ends.
  case cancel
  /// The target stores the command's options, because it activates itself once it is elected.
  case prepare
  case sendSchemas
  case reportDraining
  /// One region stores that the failover is in progress. Regions drain and collect only with such a record.
  case begin
  /// The other regions store it too. One that misses it fails the step that needs it.
  case copy
  /// The survivors cannot drain while the target waits for earlier messages of a lost region.
  case collectBeforeDrain
  case drain
  /// Skipped if the first collection still covers every lost region.
  case collect
  case reportMovingSubscriptions
  case moveSubscriptions
  /// A survivor that was active earlier sends its own backlog.
  case drainSurvivor
  /// The regions must still be alike for a series of message IDs to start.
  case verifySeries
  /// The holder stores what becomes of the series, because the target activates itself.
  case recordSeries
  case copySeries
  case reportActivating
  case activate
  case awaitElection
  case reportRedirecting
  case announce
}

import Catalog
import TopicLog

extension OffloadRules {
  /// An incomplete policy offloads nothing, and one with an invalid value also deletes nothing from the bookies. The admin
  /// API and the log report why.
  init(_ policy: OffloadPolicy) {
    self.init()
    replayCursor = Topic.progressCursorName
    guard let schedule = try? policy.schedule() else {
      deletionLagMs = nil
      return
    }
    (deletionLagMs, prefersBookies) = (schedule.deletionLagMs, schedule.prefersBookies)
    guard policy.isRequested, (try? policy.target()) != nil else { return }
    (thresholdBytes, thresholdMs) = (schedule.thresholdBytes, schedule.thresholdMs)
  }
}

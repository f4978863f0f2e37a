import Catalog

extension LinkLag {
  /// Replaces the state in tables; nil if nothing is paused, or if the link has a fault.
  package var pauseLabel: String? {
    guard state == .ok || state == .behind || state == .catchingUp else { return nil }
    if pauses?.contains(where: \.scope.isWholeLink) == true || pausedTopics ?? -1 >= topics { return "PAUSED" }
    return pauses == nil && pausedTopics == nil ? nil : "partly paused"
  }

}

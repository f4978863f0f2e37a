/// A single fault in the smallest mesh that shows it. Each is a Swift test, and a seed of the simulator.
enum ElectionDrill: UInt64, CaseIterable {
  case kill = 3_000_000
  case killOneOfThree, isolate, deafen, mute, eachLink, freeze, loseWitness, sicken, changeLeader
  case plannedFailover, disable, observe

  var plot: ElectionPlot {
    var plot: ElectionPlot = ElectionPlot([step])
    (plot.hasWitness, plot.isObserving) = (self != .killOneOfThree, self == .observe)
    if self == .killOneOfThree { plot.durability = .synchronous }
    // Without a quorum, only the lease keeps the old region from acknowledging.
    if [.isolate, .freeze, .observe].contains(self) { plot.durability = .asynchronous }
    if self == .changeLeader || self == .plannedFailover { plot.brokers = 2 }
    plot.hasLongSessions = self == .changeLeader
    return plot
  }

  private var step: ElectionPlot.Step {
    switch self {
    case .kill, .killOneOfThree: .kill
    case .isolate, .observe: .isolate
    case .deafen: .deafen
    case .mute: .mute
    case .eachLink: .cutEachLink
    case .freeze: .freeze
    case .loseWitness: .loseWitness
    case .sicken: .sicken
    case .changeLeader: .changeLeader
    case .plannedFailover: .plannedFailover
    case .disable: .disable
    }
  }
}

import Bytes
import EventLoops

/// The ways between machines. Each direction has its own delay, loss and cuts.
final class Internet {
  /// What is wrong with all ways from a machine or region to another; nil stands for everybody.
  final class Trouble {
    let from: String?
    let to: String?
    var isCut = false
    /// Packets that are lost, of a hundred.
    var loss = 0
    /// The most that a packet is late. Connections overtake each other by it.
    var jitterMs = 0

    init(from: String?, to: String?) { (self.from, self.to) = (from, to) }
  }

  let stage: Stage
  /// Whether the kernels can limit the pauses before a packet is sent again.
  var limitsRetransmission = true
  var troubles: [Trouble] = []
  /// The regions whose port for clients refuses connections.
  var deadAddresses: Set<String> = []
  /// Sees the regions and the size of each write.
  var onWrite: ((_ from: String, _ to: String, _ bytes: Int) -> Void)?
  /// Sees the server's end of each new connection.
  var onAccept: ((SimulatedWire) -> Void)?
  /// What runs under each name.
  var hosts: [String: Machine] = [:]
  private let roundTrip: TimeAmount

  /// - Parameter roundTrip: between regions.
  init(_ stage: Stage, roundTrip: TimeAmount) {
    self.stage = stage
    self.roundTrip = roundTrip
  }

  /// How long a packet takes that is sent now; nil: it is lost.
  func delay(from: Machine, to: Machine) -> TimeAmount? {
    var delay = stage.network.microseconds(50...400)
    if from.region != to.region { delay = delay + .nanoseconds(roundTrip.nanoseconds / 2) }
    for trouble in troubles where from.isMeant(by: trouble.from) && to.isMeant(by: trouble.to) {
      if trouble.isCut || stage.network.percent(trouble.loss) { return nil }
      delay = delay + stage.network.milliseconds(0...trouble.jitterMs)
    }
    return delay
  }
}

import Broker
import Bytes
import Catalog
import Election
import EventLoops
import PulsarWire

/// The rules of automatic failover. It believes only the metadata stores, the bookies and the bytes that brokers send to
/// clients.
final class VoteHistory {
  /// The newest mandate that any voter has stored.
  private(set) var latest: NamespaceMandate?
  /// Whether every voter has deleted ``latest``. Voters whose disks are restored can then reach its version again.
  private var isForgotten: Bool = false
  /// Whether there is a cause for another region to become active.
  var allowsMove: Bool = true { didSet { if !allowsMove { winners = [] } } }
  /// While a clock is stopped, two regions may serve.
  var trustsClocks: Bool = true
  /// Of all namespaces.
  private(set) var writes: Int = 0
  /// What has happened, for the message of a failure.
  private(set) var journal: [String] = []
  private var votes: [String: (life: RegionLife, wipes: Int, vote: NamespaceVote)] = [:]
  private var epoch: Int = 0
  /// By region.
  private var leaderChangedAt: [String: NIODeadline] = [:]
  /// The regions that have won an election since a move was last allowed.
  private var winners: Set<String> = []
  private let mesh: TopicSimulation
  private let witness: Witness
  private let plot: ElectionPlot

  init(_ mesh: TopicSimulation, _ witness: Witness, _ plot: ElectionPlot) {
    (self.mesh, self.witness, self.plot) = (mesh, witness, plot)
    let others: (String, RegionLife) -> Void = mesh.history.onMetadataChange
    mesh.history.onMetadataChange = { [self] key, voter in
      others(key, voter)
      if key == ElectorSeat.key { leaderChangedAt[voter.name] = mesh.stage.now }
      if key.hasPrefix(VoteKeys.prefix) { writes += 1 }
      if key == VoteKeys.key(of: Witness.topic.namespace) { stored(voter.vote, in: voter) }
      if key == PolicyKey.namespaces + "\(Witness.topic.namespace)" { stored(voter.home(of: .moving), in: voter) }
    }
    mesh.regions[0].internet.onAccept = { [self] wire in
      // A proxy is a part of the network: it can deliver late what a broker has sent in time.
      let proxy: String = ProxyHost.name(in: wire.machine.region)
      guard wire.machine.name != proxy, let peer = wire.other?.machine else { return }
      if peer.region == LibraryClient.place || peer.name == proxy { watch(wire) }
    }
  }

  func note(_ text: String) {
    mesh.stage.note(text)
    journal.append("\(mesh.stage.now.uptimeNanoseconds / 1_000_000) ms \(text)")
  }

  private func stored(_ vote: NamespaceVote?, in voter: RegionLife) {
    let before: NamespaceVote? = votes[voter.name].flatMap {
      $0.life === voter && $0.wipes == voter.metadata.wipes ? $0.vote : nil
    }
    votes[voter.name] = vote.map { (voter, voter.metadata.wipes, $0) }
    guard vote != before else { return }
    note("VOTE of \(voter.name): \(vote?.summary ?? "deleted")")
    guard let vote else {
      if before?.mandate.isDisabled == false { witness.report("votes", "\(voter.name) deletes a vote that is in use") }
      if votes.isEmpty { isForgotten = true }
      return
    }
    // Any broker may record that its region has lost the vote.
    if !vote.isLost { checkWriter(in: voter) }
    if let before, !before.isLost, !vote.isLost,
      vote.promised < before.promised || vote.mandate.version < before.mandate.version
    {
      witness.report("votes", "the vote of \(voter.name) goes back from \(before.summary) to \(vote.summary)")
    }
    if plot.isObserving, let before, vote.promised != before.promised || vote.mandate.needsLease {
      witness.report("observing", "\(voter.name) changes its vote to \(vote.summary)")
    }
    if let latest, !isForgotten, vote.mandate.version == latest.version, vote.mandate != latest {
      witness.report("votes", "\(voter.name) stores another mandate under the same version: \(vote.summary)")
    }
    if vote.mandate.holder == voter.name, vote.mandate.takeover != nil { winners.insert(voter.name) }
    guard latest.map({ vote.mandate.version > $0.version }) != false else { return }
    if let latest, vote.mandate.holder != latest.holder, !allowsMove {
      witness.report("no cause", "\(vote.mandate.holder) is elected instead of \(latest.holder)")
    }
    (latest, isForgotten) = (vote.mandate, false)
    checkNoLoss()
  }

  /// An elector whose lease the store has ended early needs a moment to find out.
  private func checkWriter(in voter: RegionLife) {
    guard !voter.isWitness, let writer = voter.metadata.lastWriter,
      writer !== voter.metadata.holder(of: ElectorSeat.key),
      mesh.stage.now > leaderChangedAt[voter.name, default: .distantPast] + .seconds(2)
    else { return }
    witness.report("votes", "\(writer.name) writes a vote, although it does not hold the elector's seat")
  }

  private func stored(_ home: NamespaceHome, in region: RegionLife) {
    guard home.epoch > epoch else { return }
    epoch = home.epoch
    note("HOME in \(region.name): \(home.region ?? "all") in epoch \(epoch)")
    if !allowsMove { witness.report("no cause", "\(region.name) begins epoch \(epoch)") }
    let hasWon: Bool = latest?.holder == region.name || winners.contains(region.name)
    if let latest, latest.needsLease, home.region != region.name || !hasWon {
      witness.report("R17, epochs", "\(region.name) begins epoch \(epoch), although \(latest.holder) is elected")
    }
  }

  /// Finds the namespace's receipts and messages among the frames that a broker writes to a client.
  private func watch(_ wire: SimulatedWire) {
    let (machine, foreignTopic): (Machine, String) = (wire.machine, "\(Mix.foreignTopic)")
    var foreignIDs: Set<UInt64> = []
    wire.other?.onWrite = decoder {
      if $0.producer.topic == foreignTopic { foreignIDs.insert($0.producer.producerID) }
      if $0.subscribe.topic == foreignTopic { foreignIDs.insert($0.subscribe.consumerID) }
    }
    wire.onWrite = decoder { [self] in
      if $0.type == .sendReceipt, !foreignIDs.contains($0.sendReceipt.producerID) { served("a receipt", by: machine) }
      if $0.type == .message, !foreignIDs.contains($0.message.consumerID) { served("a message", by: machine) }
    }
  }

  private func decoder(_ receive: @escaping (ProtoBaseCommand) -> Void) -> (ByteBuffer) -> Void {
    var unread = ByteBuffer()
    return { [self] bytes in
      unread.writeImmutableBuffer(bytes)
      while let size = unread.getInteger(at: unread.readerIndex, as: UInt32.self), unread.readableBytes >= 4 + size {
        let length = Int(unread.getInteger(at: unread.readerIndex + 4, as: UInt32.self) ?? 0)
        do {
          receive(
            try ProtoBaseCommand(serializedBytes: unread.getBytes(at: unread.readerIndex + 8, length: length) ?? []))
        } catch {
          witness.report("frames", "\(error)")
        }
        unread.moveReaderIndex(forwardBy: 4 + Int(size))
      }
    }
  }

  private func served(_ what: String, by broker: Machine) {
    guard let latest, latest.needsLease else { return }
    mesh.stage.tally.note("receipts and messages under a lease")
    guard latest.holder == broker.region else {
      guard trustsClocks else { return }
      return witness.report("R17", "\(broker.name) sends \(what) after \(latest.holder) has won \(latest.version.term)")
    }
    if latest.takeover != nil, trustsClocks {
      witness.report("R17, takeovers", "\(broker.name) sends \(what) during its takeover")
    }
    checkNoLoss()
  }

  func checkNoLoss() {
    guard let latest, latest.needsLease, latest.takeover == nil, !plot.durability.allowsLoss else { return }
    // Of three regions, a standby is completed when it is elected.
    let complete: [String] = plot.hasWitness ? latest.eligible : [latest.holder]
    for region in mesh.regions where complete.contains(region.name) {
      guard let lacking = witness.events.first(where: { $0.mustSurvive && !$0.isStored(in: region) }) else { continue }
      let role: String = region.name == latest.holder ? "is active" : "is eligible"
      witness.report("R17, no loss", "\(region.name) \(role) without the acknowledged \(lacking)")
    }
  }
}

extension RegionLife {
  /// As the metadata store has it.
  var vote: NamespaceVote? { read(NamespaceVote.self, VoteKeys.key(of: Witness.topic.namespace)) }
}

extension NamespaceVote {
  var summary: String {
    let parts: [String?] = [
      "promised \(promised)", "\(mandate.holder) holds \(mandate.version.term).\(mandate.version.revision)",
      "eligible \(mandate.eligible.joined(separator: "+"))", "epoch \(mandate.home.epoch)",
      mandate.policy.mode.rawValue,
      mandate.needsLease ? nil : "no lease needed", mandate.takeover.map { "takeover from \($0.from) (\($0.cause))" },
      mandate.successor.map { "successor \($0.region)" }, mandate.damping.isWaiting ? "damped" : nil,
    ]
    return parts.compactMap { $0 }.joined(separator: ", ")
  }
}

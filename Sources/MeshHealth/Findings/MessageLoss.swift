import Catalog
import Statistics

/// Messages of a failed or rebuilt region that one region holds and another lacks.
package struct MessageLoss: Codable, Sendable, Equatable {
  /// The region where the messages were published.
  package var origin: String
  /// The incarnation of that region.
  package var incarnation: UInt64
  package var namespace: String
  package var missingIn: String
  package var heldBy: String
  /// The affected topic partitions that are known.
  package var topics: [String] = []
  /// How many messages are missing; nil until they have been counted.
  package var messages: UInt64?
  /// Whether more messages or topics can be affected.
  package var isLowerBound: Bool = false
  /// When the newest missing message was published, by the origin's clock.
  package var newestMs: Int64
  /// True if relays are expected to deliver the messages without an operator.
  package var isRelayed: Bool?
  /// True if the difference can only be in partitions that the reports do not list. It stops no failover.
  package var isUnconfirmed: Bool?
  /// True if the origin runs again, under another incarnation.
  package var isOriginRunning: Bool?

  var originID: OriginID { OriginID(region: origin, incarnation: incarnation) }

  package var description: String {
    let amount = messages.map { "\(isLowerBound ? "at least " : "")\(Humanize.counted($0, "message"))" } ?? "messages"
    let subject =
      missingIn == origin
      ? "\(origin) was rebuilt and is missing \(amount) that it published earlier"
      : "\(missingIn) \(isUnconfirmed == true ? "may be" : "is") missing \(amount) that the failed region \(origin) published"
    let names = topics.prefix(3).map { $0.split(separator: "/").last.map(String.init) ?? $0 }
    let list = names.joined(separator: ", ") + (topics.count > 3 ? " and \(topics.count - 3) more" : "")
    return "\(subject) in \(namespace)\(topics.isEmpty ? "" : " (\(list))"); they are still stored in \(heldBy)"
      + (ISO8601.string(ms: newestMs).map { ", up to \($0)" } ?? "")
  }

  var remedy: String {
    let start: String =
      isRelayed == true
      ? "Relays deliver these messages while a path is up. If they stay missing" : "To copy the messages"
    return "\(start), run `\(refill)`. To accept the loss, run: meridian accept-loss \(origin)"
      + (missingIn == origin ? "" : " --missing-in \(missingIn)")
  }

  private var refill: String {
    Self.refillCommand(
      namespace, region: missingIn, lost: missingIn == origin || isOriginRunning == true ? nil : origin)
  }

  /// - Parameter lost: a refill refuses a region that answers.
  static func refillCommand(_ namespace: String, region: String, lost: String?) -> String {
    "meridian replication refill \(namespace) --region \(region)" + (lost.map { " --lost \($0)" } ?? "")
  }

  /// For each refill that the losses need: what is missing, and the command.
  package static func repairs(of losses: [MessageLoss]) -> [String] {
    var seen: Set<String> = []
    return losses.filter { seen.insert($0.refill).inserted }.flatMap { loss -> [String] in
      ["\(loss.description).", "To copy them, run: \(loss.refill)"]
    }
  }

  /// Why the origin's loss must not be accepted; empty if it may. An acceptance covers every region's copy.
  /// - Parameter named: the regions other than the origin whose missing messages the operator gives up.
  package static func refusal(toAccept origin: String, missingIn named: [String], among losses: [MessageLoss])
    -> [String]
  {
    let others: [MessageLoss] = losses.filter { $0.origin == origin && $0.missingIn != origin }
    let open: [MessageLoss] = others.filter { !named.contains($0.missingIn) }
    guard !open.isEmpty else { return [] }
    let all: String = Set(others.map(\.missingIn)).sorted().joined(separator: ",")
    let head: String = "nothing was accepted, because a refill can still restore messages of \(origin):"
    let tail: String = "Then repeat this command. To go on without these messages, add --missing-in \(all)."
    return [head] + repairs(of: open) + [tail]
  }
}

/// Finds lost messages by comparing the watermarks that regions report.
struct LossDetector {
  /// A message is timestamped before it is stored, so it can miss a report that is this much newer.
  private static let storageDelayMs: Double = 1000
  /// Regions that lose the origin at the same moment have last reports within this time.
  private static let contactSlackMs: Double = 5000

  /// The statuses that describe the present.
  let current: [RegionStatus]
  let accepted: [AcceptedLoss]

  var losses: [MessageLoss] {
    let all = current.flatMap { holder in holder.origins.flatMap { losses(of: $0, heldBy: holder) } }
    return all.map(notingRelays).sorted {
      ($0.origin, $0.namespace, $0.missingIn, $0.heldBy) < ($1.origin, $1.namespace, $1.missingIn, $1.heldBy)
    }
  }

  /// The regions that cannot be compared yet, so that ``losses`` may omit messages of `region`.
  func uncompared(for region: String) -> [String] {
    let survivors: [RegionStatus] = current.filter { $0.region != region }
    let running: Set<OriginID> = Set(current.map(\.origin))
    let holdings: [OriginHolding] = survivors.flatMap(\.origins).filter { $0.state != .live && $0.state != .accepted }
    let lost: Set<OriginID> = Set(holdings.map(\.origin).filter { $0.region == region }).subtracting(running)
    guard survivors.count > 1, !lost.isEmpty else { return [] }
    return survivors.filter { status in
      !status.isComplete
        || status.origins.contains { lost.contains($0.origin) && (!$0.isComplete || $0.state == .live) }
    }.map(\.region).sorted()
  }

  private func notingRelays(_ loss: MessageLoss) -> MessageLoss {
    let others: [String] = current.first { $0.region == loss.heldBy }?.state(of: loss.namespace)?.relay?.others ?? []
    let isBlocked: Bool = current.flatMap { $0.blockedRelays ?? [] }.contains {
      $0.namespace == loss.namespace && $0.origin == loss.origin
    }
    var loss: MessageLoss = loss
    if !isBlocked, loss.missingIn != loss.origin, others.contains(loss.origin), isConnected(loss) {
      loss.isRelayed = true
    }
    return loss
  }

  /// Whether the relay topology leads from the holder to the other region through regions that are running.
  private func isConnected(_ loss: MessageLoss) -> Bool {
    var links: [String: [String]] = [:]
    for status in current { links[status.region] = status.state(of: loss.namespace)?.relay?.neighbors }
    return RelayTopology(links: links).path(from: loss.heldBy, to: loss.missingIn) { $0 != loss.origin } != nil
  }

  private func losses(of holding: OriginHolding, heldBy holder: RegionStatus) -> [MessageLoss] {
    let origin = holding.origin
    guard !accepted.inForce(among: current).cover(origin, throughMs: holding.newestMs) else { return [] }
    let successor = current.first { $0.region == origin.region }
    guard successor?.origin != origin else { return [] }
    let isRebuilt = successor != nil || holding.state == .replaced
    guard isRebuilt || !current.contains(where: { $0.holding(of: origin)?.state == .live }) else { return [] }

    var losses: [MessageLoss] = []
    if isRebuilt {
      let marks = holding.marks.filter {
        !$0.isSettled(for: origin.region) && !wasRefilled($0, of: origin, heldBy: holder)
      }
      losses += group(marks, and: holding.otherNamespaces, of: holding, missingIn: origin.region, heldBy: holder.region)
        .filter { holding.refilledNamespaces?.contains($0.namespace) != true }
    }
    for survivor in current where survivor.region != holder.region && survivor.region != origin.region {
      losses += group(
        marks(of: holding, heldBy: holder, missingIn: survivor), and: [], of: holding, missingIn: survivor.region,
        heldBy: holder.region)
      for var loss in group(
        [], and: unlisted(of: holding, differingIn: survivor), of: holding, missingIn: survivor.region,
        heldBy: holder.region)
      where !losses.contains(where: { $0.namespace == loss.namespace && $0.missingIn == loss.missingIn }) {
        loss.isUnconfirmed = true
        losses.append(loss)
      }
    }
    if successor != nil {
      for index in losses.indices { losses[index].isOriginRunning = true }
    }
    return losses
  }

  /// A region that has left a namespace is no source of its refill, but a source may have sent the same messages.
  private func wasRefilled(_ mark: OriginHolding.Mark, of origin: OriginID, heldBy holder: RegionStatus) -> Bool {
    let namespace: String = mark.namespace
    guard holder.state(of: namespace) == nil, let count = mark.missing?[origin.region] else {
      return false
    }
    return current.contains { source in
      guard let theirs = source.holding(of: origin), theirs.refilledNamespaces?.contains(namespace) == true,
        let sent = theirs.marks.first(where: { $0.topic == mark.topic }), let sentCount = sent.missing?[origin.region]
      else { return false }
      return sentCount >= count && (sent.ledger, sent.entry) >= (mark.ledger, mark.entry)
    }
  }

  /// The namespaces whose unlisted partitions may differ, and which the origin had not reported as replicated.
  private func unlisted(of holding: OriginHolding, differingIn survivor: RegionStatus) -> [String] {
    guard let theirs = survivor.holding(of: holding.origin), survivor.isComplete, theirs.isComplete, holding.isComplete,
      theirs.state == .silent || theirs.state == .replaced,
      let omittedMs = [holding.omittedThroughMs, theirs.omittedThroughMs].compactMap({ $0 }).max()
    else { return [] }
    let held: Set<String> = Set(holding.otherNamespaces + holding.marks.map(\.namespace))
    return (survivor.contact(with: holding.origin)?.completeThroughMs ?? [:]).filter { namespace, throughMs in
      held.contains(namespace) && omittedMs >= throughMs
        && (holding.checksums == nil || holding.checksums?[namespace] != theirs.checksums?[namespace])
    }.map(\.key)
  }

  /// The holder's watermarks that are ahead of the survivor's, in topics that the origin replicated to both.
  private func marks(of holding: OriginHolding, heldBy holder: RegionStatus, missingIn survivor: RegionStatus)
    -> [OriginHolding.Mark]
  {
    let theirs = survivor.holding(of: holding.origin) ?? OriginHolding(origin: holding.origin, state: .silent)
    guard survivor.isComplete, theirs.isComplete, theirs.state != .live else { return [] }
    let byTopic = Dictionary(theirs.marks.map { ($0.topic, $0) }) { first, _ in first }
    let namespaces = Set(theirs.marks.map(\.namespace))
    let contact = survivor.contact(with: holding.origin)
    return holding.marks.filter { mark in
      guard !mark.isSettled(for: survivor.region) else { return false }
      // A survivor that still applies an acceptance lists no watermarks, but has no message that is newer.
      if theirs.state == .accepted, accepted.cover(holding.origin, throughMs: mark.storedAtMs) { return false }
      let other = byTopic[mark.topic]
      if let other {
        guard (other.ledger, other.entry) < (mark.ledger, mark.entry) else { return false }
      } else if let omitted = theirs.omittedThroughMs, mark.storedAtMs <= omitted {
        return false
      }
      guard let contact else {
        return namespaces.contains(mark.namespace)
          || survivor.state(of: mark.namespace)?.destinations.contains(holding.origin.region) == true
      }
      // The origin itself reported that nothing older was unreplicated, which allows for topic policies and `replicate_to`.
      guard let through = contact.completeThroughMs[mark.namespace] else { return false }
      let isCounted = other != nil && mark.missing?[survivor.region] ?? 0 > 0
      // Only the holder could have told the origin that it had been restored, and had lost these messages.
      if isCounted, let heardMs = holder.contact(with: holding.origin)?.reportedAtMs,
        Double(through) - Double(heardMs) > Self.contactSlackMs
      {
        return true
      }
      return Double(mark.storedAtMs) >= Double(through) - (isCounted ? Self.storageDelayMs : 0)
    }
  }

  /// One loss for each namespace.
  /// - Parameter others: namespaces that are affected in topics that are not known.
  private func group(
    _ marks: [OriginHolding.Mark], and others: [String], of holding: OriginHolding, missingIn region: String,
    heldBy holder: String
  ) -> [MessageLoss] {
    let byNamespace = Dictionary(grouping: marks, by: \.namespace)
    return Set(byNamespace.keys).union(others).map { namespace in
      let marks = byNamespace[namespace] ?? []
      let total = marks.reduce(UInt64(0)) { $0 &+ ($1.missing?[region] ?? 0) }
      return MessageLoss(
        origin: holding.origin.region, incarnation: holding.origin.incarnation, namespace: namespace, missingIn: region,
        heldBy: holder, topics: marks.map(\.topic).sorted(), messages: total > 0 ? total : nil,
        isLowerBound: holding.otherNamespaces.contains(namespace)
          || marks.contains { $0.missing?[region] == nil || $0.isPartial == true },
        newestMs: marks.map(\.storedAtMs).max() ?? holding.newestMs)
    }
  }
}

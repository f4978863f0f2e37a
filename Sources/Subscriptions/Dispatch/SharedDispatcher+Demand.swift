import TopicLog

/// What is worth reading.
extension SharedDispatcher {
  /// The messages that all consumers together take at this moment; 0 when reading would be in vain.
  var demand: Int {
    var sum = 0
    for member in members where takesAnything(member) || isCompleting(member) {
      sum = sum.saturatingAdd(member.permits)
    }
    return sum
  }

  private func takesAnything(_ member: Member) -> Bool { !isBlockedOnUnacked && member.canTake }

  /// Whether a consumer that holds too much takes only the rest of messages that it has a part of.
  private func isCompleting(_ member: Member) -> Bool {
    !takesAnything(member) && member.hasRoom && chunks.isIncomplete(at: member.key)
  }

  /// The positions that could be delivered now if they were read again, in the order of the log, at most `max`.
  func deliverableReplays(max: Int) -> [Position] {
    guard max > 0, !replay.isEmpty, demand > 0 else { return [] }
    guard kind == .keyShared else { return deliverableInAnyOrder(max: max) }
    var positions: [Position] = []
    var free: [ConsumerKey: Int] = [:]
    var completing: Set<ConsumerKey> = []
    for member in members {
      if isCompleting(member) { completing.insert(member.key) } else if !takesAnything(member) { continue }
      free[member.key] = member.permits
    }
    var open = free.count
    var skipped: Set<UInt16> = []
    for item in replay.ordered {
      if positions.count == max || open == 0 { break }
      if chunks.isBlocked(item.position, without: positions) { continue }
      let holder = chunks.holder(of: item.position)
      if holder == nil, keepsKeyOrder, skipped.contains(item.keyHash) { continue }
      guard let owner = holder ?? assignment.owner(item.keyHash), let permits = free[owner], permits > 0,
        holder != nil || !completing.contains(owner),
        !keepsKeyOrder || keyHolders[item.keyHash].map({ $0.consumer == owner }) ?? true
      else {
        skipped.insert(item.keyHash)
        continue
      }
      free[owner] = permits - 1
      if permits == 1 { open -= 1 }
      positions.append(item.position)
    }
    return positions
  }

  private func deliverableInAnyOrder(max: Int) -> [Position] {
    var positions: [Position] = []
    positions.reserveCapacity(min(max, replay.count))
    let isAnybodyFree = members.contains(where: takesAnything)
    for item in replay.ordered {
      if positions.count == max { break }
      if chunks.isBlocked(item.position, without: positions) { continue }
      if let holder = chunks.holder(of: item.position) {
        guard member(holder)?.hasRoom == true else { continue }
      } else if !isAnybodyFree {
        continue
      }
      positions.append(item.position)
    }
    return positions
  }
}

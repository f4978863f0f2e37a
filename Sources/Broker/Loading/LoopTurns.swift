/// Deals out event loops in rounds, in which each loop is used once. Within a round, a caller may pick a loop that is still free.
struct LoopTurns {
  /// The loops' indices, least recently used first.
  private var order: [Int] = []
  /// How many loops at the front of `order` are unused in this round.
  private var free: Int = 0

  /// Returns the index of one of `count` loops.
  mutating func next(of count: Int, preferring preferred: Int?) -> Int {
    if order.count != count { (order, free) = (Array(0..<count), 0) }
    if free == 0 { free = count }
    let chosen: Int = order.remove(at: order[..<free].firstIndex { $0 == preferred } ?? 0)
    order.append(chosen)
    free -= 1
    return chosen
  }
}

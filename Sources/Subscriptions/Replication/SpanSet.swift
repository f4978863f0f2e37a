import TopicLog

/// The positions after `after`, up to and including `last`, in one log.
struct PositionSpan: Hashable, Sendable {
  var after: Position
  var last: Position
}

extension Position {
  /// The position just before this one. It need not name an entry.
  var preceding: Position { advanced(by: -1) }

  func advanced(by entries: Int64) -> Position { Position(ledgerID: ledgerID, entryID: entryID &+ entries) }
}

/// A set of positions in one log, as ascending spans that do not touch.
struct SpanSet: Hashable, Sendable {
  private(set) var spans: [PositionSpan] = []

  var isEmpty: Bool { spans.isEmpty }
  var last: Position? { spans.last?.last }

  func contains(_ position: Position) -> Bool {
    let index = firstIndex(reaching: position)
    return index < spans.count && spans[index].after < position
  }

  /// The spans that contain a position from `first` through `last`.
  func overlapping(_ first: Position, _ last: Position) -> ArraySlice<PositionSpan> {
    spans[firstIndex(reaching: first)...].prefix { $0.after < last }
  }

  mutating func insert(after: Position, through last: Position) {
    guard after < last else { return }
    var merged = PositionSpan(after: after, last: last)
    guard let end = self.last, end >= after else { return spans.append(merged) }
    let start = firstIndex(reaching: after)
    var index = start
    while index < spans.count, spans[index].after <= last {
      merged = PositionSpan(after: min(merged.after, spans[index].after), last: max(merged.last, spans[index].last))
      index += 1
    }
    spans.replaceSubrange(start..<index, with: CollectionOfOne(merged))
  }

  mutating func formUnion(_ other: SpanSet) {
    guard let first = other.spans.first else { return }
    // Inserting in ascending order only ever changes the end of the array.
    let start = firstIndex(reaching: first.after)
    let rest = (spans[start...] + other.spans).sorted { $0.after < $1.after }
    spans.removeSubrange(start...)
    for span in rest { insert(after: span.after, through: span.last) }
  }

  mutating func remove(through position: Position) {
    spans.removeFirst(firstIndex(reaching: position))
    guard let first = spans.first else { return }
    if first.last == position { spans.removeFirst() } else { spans[0].after = max(first.after, position) }
  }

  /// Removes the positions of a span, and returns those that the set had.
  mutating func remove(_ span: PositionSpan) -> [PositionSpan] {
    let hit: ArraySlice<PositionSpan> = spans[firstIndex(reaching: span.after)...].drop { $0.last == span.after }
      .prefix { $0.after < span.last }
    guard let first = hit.first, let last = hit.last else { return [] }
    let removed: [PositionSpan] = hit.map {
      PositionSpan(after: max($0.after, span.after), last: min($0.last, span.last))
    }
    let rest: [PositionSpan] = [
      PositionSpan(after: first.after, last: span.after), PositionSpan(after: span.last, last: last.last),
    ]
    spans.replaceSubrange(hit.indices, with: rest.filter { $0.after < $0.last })
    return removed
  }

  /// Removes and returns up to `count` of the lowest spans.
  @discardableResult
  mutating func removeFirst(_ count: Int) -> SpanSet {
    let first = SpanSet(spans: Array(spans.prefix(max(0, count))))
    spans.removeFirst(first.spans.count)
    return first
  }

  private func firstIndex(reaching position: Position) -> Int {
    var (low, high) = (0, spans.count)
    while low < high {
      let middle = (low + high) / 2
      if spans[middle].last < position { low = middle + 1 } else { high = middle }
    }
    return low
  }
}

extension SpanSet {
  /// The encoding that `replication.proto` describes.
  var bounds: [UInt64] {
    var (numbers, previous) = ([UInt64](), Position.earliest)
    numbers.reserveCapacity(4 * spans.count)
    func append(_ position: Position) {
      numbers.append(UInt64(bitPattern: position.ledgerID &- previous.ledgerID))
      let base = position.ledgerID == previous.ledgerID ? previous.entryID : -1
      numbers.append(UInt64(bitPattern: position.entryID &- base))
      previous = position
    }
    for span in spans {
      append(span.after)
      append(span.last)
    }
    return numbers
  }

  init(bounds: [UInt64]) throws(InvalidReport) {
    guard bounds.count.isMultiple(of: 4) else { throw InvalidReport("a span is incomplete") }
    var previous = Position.earliest
    func position(at index: Int) throws(InvalidReport) -> Position {
      let base = bounds[index] == 0 ? previous.entryID : -1
      let next = Position(
        ledgerID: previous.ledgerID &+ Int64(bitPattern: bounds[index]),
        entryID: base &+ Int64(bitPattern: bounds[index + 1]))
      guard next >= previous, next.entryID >= -1 else { throw InvalidReport("the spans are not in ascending order") }
      previous = next
      return next
    }
    for index in stride(from: 0, to: bounds.count, by: 4) {
      insert(after: try position(at: index), through: try position(at: index + 2))
    }
  }
}

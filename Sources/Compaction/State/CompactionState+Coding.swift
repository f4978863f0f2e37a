import Bytes
import TopicLog

/// A format byte, then the fields in order as big-endian 64-bit numbers. An optional value starts with 0 or 1.
///
/// The fields for tombstones and the order come last, where release 0.2.0 ignores them.
extension CompactionState {
  private static let format: UInt8 = 0xc1

  var encoded: [UInt8] {
    var numbers: [Int64] = view.numbers
    numbers.append(run == nil ? 0 : 1)
    if let run {
      numbers += run.target.numbers + [run.startedAtMs, run.removedMessages] + run.base.numbers
      numbers.append(run.draft == nil ? 0 : 1)
      if let draft: Draft = run.draft { numbers += draft.view.numbers + draft.rewrittenThrough.numbers }
    }
    numbers += lastSuccess.map { [1, $0.finishedAtMs, $0.durationMs, $0.removedMessages] } ?? [0]
    numbers += [view, run?.base, run?.draft?.view].map { $0?.hasTombstones == true ? 1 : 0 }
    numbers += tombstones.waitingThrough.numbers + [tombstones.sinceMs]
    if let run { numbers += run.tombstonesExpireThrough.numbers + [run.order == .eventTime ? 1 : 0] }
    var buffer: ByteBuffer = ByteBuffer(bytes: [Self.format])
    for number in numbers { buffer.writeInteger(number) }
    return Array(buffer.readableBytesView)
  }

  /// An ordinary subscription that an earlier release created under the cursor's name has no state.
  init(attachment: [UInt8]?) throws(CompactionError) {
    self.init()
    guard let attachment, let first: UInt8 = attachment.first, first >= 0x80 else { return }
    guard first == Self.format else { throw .damaged("its state was written by a newer release") }
    var input: Numbers = Numbers(buffer: ByteBuffer(bytes: Array(attachment.dropFirst())))
    view = try input.view()
    if try input.flag() {
      let (target, startedAtMs, removed): (Position, Int64, Int64) = try (
        input.position(), input.count(), input.count()
      )
      run = Run(target: target, startedAtMs: startedAtMs, base: try input.view(), removedMessages: removed)
      if try input.flag() { run?.draft = try Draft(view: input.view(), rewrittenThrough: input.position()) }
    }
    if try input.flag() {
      lastSuccess = try Outcome(finishedAtMs: input.count(), durationMs: input.count(), removedMessages: input.count())
    }
    guard input.buffer.readableBytes > 0 else { return }
    view.hasTombstones = try input.flag()
    let (inBase, inDraft): (Bool, Bool) = try (input.flag(), input.flag())
    run?.base.hasTombstones = inBase
    run?.draft?.view.hasTombstones = inDraft
    tombstones = try TombstoneExpiry(waitingThrough: input.position(), sinceMs: input.next())
    run?.tombstonesExpireThrough = try input.position()
    run?.order = try input.flag() ? .eventTime : .log
  }
}

extension Position {
  fileprivate var numbers: [Int64] { [ledgerID, entryID] }
}

extension CompactedView {
  fileprivate var numbers: [Int64] {
    var numbers: [Int64] = horizon.numbers + [hasChunks ? 1 : 0, hasOpaqueEntries ? 1 : 0, lastMessage == nil ? 0 : 1]
    if let last: LastMessage = lastMessage {
      numbers += last.position.numbers + [Int64(last.batchIndex), Int64(last.batchSize)]
    }
    numbers.append(Int64(segments.count))
    for segment in segments {
      numbers += [segment.ledgerID, segment.blocks, segment.entries, segment.size] + segment.last.numbers
    }
    return numbers
  }
}

private struct Numbers {
  var buffer: ByteBuffer

  mutating func next() throws(CompactionError) -> Int64 {
    guard let number: Int64 = buffer.readInteger() else { throw .damaged("its state is truncated") }
    return number
  }

  /// A count or a time, which leaves room to add to it.
  mutating func count(addedTo total: Int64 = 0) throws(CompactionError) -> Int64 {
    let number: Int64 = try next()
    guard number >= 0, number < (1 << 56) - total else { throw .damaged("its state has the invalid number \(number)") }
    return number
  }

  mutating func flag() throws(CompactionError) -> Bool { try next() != 0 }

  mutating func position() throws(CompactionError) -> Position { try Position(ledgerID: next(), entryID: next()) }

  mutating func view() throws(CompactionError) -> CompactedView {
    var view: CompactedView = CompactedView(horizon: try position())
    view.hasChunks = try flag()
    view.hasOpaqueEntries = try flag()
    if try flag() {
      view.lastMessage = try CompactedView.LastMessage(
        position: position(), batchIndex: Int32(clamping: next()), batchSize: Int32(clamping: next()))
    }
    var (entries, size): (Int64, Int64) = (0, 0)
    for _ in 0..<max(0, try next()) {
      let segment: CompactedView.Segment = try CompactedView.Segment(
        ledgerID: next(), blocks: count(), entries: count(addedTo: entries), size: count(addedTo: size),
        last: position())
      (entries, size) = (entries + segment.entries, size + segment.size)
      view.segments.append(segment)
    }
    return view
  }
}

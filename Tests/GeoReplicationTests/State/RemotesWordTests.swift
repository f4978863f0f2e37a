import TestSupport
import EventLoops
import GeoReplication
import Testing
import TopicLog

private typealias World = ReplicatorWorld

/// What a remote says that it has, and what of that can be true.
@Suite(.oneCore) struct RemotesWordTests {
  @Test func aWatermarkAheadOfTheLogIsNotBelieved() {
    var world = World()
    world.append()
    world.perform(world.state.start())
    let ahead = Position(ledgerID: 1, entryID: 5)
    let actions = world.state.opened(
      epoch: world.epoch, watermark: ahead, firstAvailable: world.log[0].position, head: world.head.position)
    #expect(actions == [.closeStream(epoch: world.epoch), .retry(after: .seconds(10))])
    #expect(world.state.isStuck)
    #expect(world.state.reason.contains("up to 1:5, but the local log ends at 1:0"))
    #expect(world.state.acknowledged == .earliest)
    #expect(world.state.lastStored == nil)
    // The operator deleted the topic there.
    world.perform(world.state.retry())
    world.open()
    #expect(!world.state.isStuck && world.state.reason.isEmpty)
    #expect(world.wire.count == 1)
  }

  @Test func anotherEntryAtTheWatermarkIsNotTheRemotes() {
    var world = World()
    for _ in 0..<3 { world.append() }
    world.perform(world.state.start())
    #expect(world.state.isOther(world.head.position, epoch: world.epoch + 1).isEmpty)
    #expect(world.state.isOther(world.head.position, epoch: world.epoch).first == .closeStream(epoch: world.epoch))
    #expect(world.state.isStuck && world.state.acknowledged == .earliest)
    #expect(world.state.reason.contains("restored from an older copy"))
  }

  @Test func aRemoteIsNotBelievedToHaveWhatItWasNeverSent() {
    var world = World()
    for _ in 0..<3 { world.append() }
    world.perform(world.state.start())
    world.open()
    // Another region's word, not that of what is under way.
    let ahead = Position(ledgerID: 1, entryID: 4)
    let actions = world.state.stored(through: ahead, epoch: world.epoch, now: world.now)
    #expect(actions == [.closeStream(epoch: world.epoch), .retry(after: .milliseconds(100))])
    #expect(world.state.reason.contains("up to 1:4, but this region has sent none after 1:2"))
    #expect(world.state.acknowledged == .earliest && world.state.refusals == 1)
    // The log has that entry now, and it is still owed.
    for _ in 0..<3 { world.append() }
    world.perform(world.state.retry())
    world.remote = [ahead]
    world.open()
    #expect(world.state.stage.isBackingOff && world.state.acknowledged == .earliest)
    world.remote = []
    world.perform(world.state.retry())
    world.open()
    #expect(world.wire.count == 6)
  }

  @Test func whatAnEarlierProcessSentMayArriveLate() {
    var world = World()
    for _ in 0..<3 { world.append() }
    world.state = ReplicatorState(
      markDelete: .earliest, head: world.head.position, epoch: 5, configuration: .init(), now: world.now,
      nowMs: world.nowMs)
    world.perform(world.state.start())
    _ = world.state.opened(
      epoch: world.epoch, watermark: nil, firstAvailable: world.log[0].position, head: world.head.position)
    let first = ReplicatorState.EntryFacts(
      position: world.log[0].position, bytes: 1, messages: 1, storedAtMs: 0, localMessages: 1, localBytes: 1)
    _ = world.state.send(first, now: world.now)
    let actions = world.state.stored(through: world.head.position, epoch: world.epoch, now: world.now)
    #expect(actions == [.markDelete(first.position), .read])
  }

  /// A Pulsar cluster that remembers an earlier life of this region drops what it sends, with a receipt.
  @Test func whatIsDroppedAsADuplicateWhenItIsNewIsStillOwed() {
    var world = World()
    world.perform(world.state.start())
    world.open()
    for _ in 0..<2 { world.append() }
    world.read()
    for _ in 0..<2 {
      let actions = world.state.repeated(epoch: world.epoch, now: world.now)
      #expect(actions.first == .closeStream(epoch: world.epoch))
      world.perform(actions)
      #expect(world.state.reason.contains("drops 1:0 as a duplicate") && world.cursor == .earliest)
      #expect(world.state.dropped?.entryID == 0, "also when it is sent again")
      world.perform(world.state.retry())
      world.open()
    }
    // Its operator has switched deduplication off.
    world.arrive()
    world.hear()
    #expect(world.cursor.entryID == 0 && world.state.dropped == nil)
    // What was sent before may well be a duplicate.
    world.perform(world.state.repeated(epoch: world.epoch, now: world.now))
    #expect(world.cursor.entryID == 1)
  }

  /// The same with what waited when this process started: it may have been sent by an earlier one, or never.
  @Test(arguments: [false, true])
  func whatWaitedAtTheStartIsADuplicateOnlyIfSomethingWasSent(isFirst: Bool) {
    var world = World()
    world.append()
    world.state = ReplicatorState(
      markDelete: .earliest, head: world.head.position, epoch: 5, configuration: .init(), now: world.now,
      nowMs: world.nowMs)
    if isFirst { world.state.begin() }
    world.perform(world.state.start())
    world.open()
    world.perform(world.state.repeated(epoch: world.epoch, now: world.now))
    #expect(world.state.stage == (isFirst ? .backingOff(.replicate) : .open(.sending, .unsupported)))
    #expect(world.cursor == (isFirst ? .earliest : world.head.position))
  }

  @Test func aTopicThatWasMadeAgainGoesOnBehindTheWatermarkOrNotAtAll() {
    var world = World()
    let watermark = Position(ledgerID: 1, entryID: 5)
    world.perform(world.state.start())
    _ = world.state.opened(
      epoch: world.epoch, watermark: watermark, firstAvailable: nil, head: .earliest)
    #expect(world.state.stage.flow == .sending)
    #expect(world.state.contradiction(firstUnread: Position(ledgerID: 2, entryID: 0)).isEmpty)
    let facts = ReplicatorState.EntryFacts(
      position: Position(ledgerID: 2, entryID: 0), bytes: 1, messages: 1, storedAtMs: 0, localMessages: 1,
      localBytes: 1)
    var other = world.state
    #expect(other.send(facts, now: world.now) == watermark)
    #expect(!world.state.contradiction(firstUnread: Position(ledgerID: 1, entryID: 3)).isEmpty)
    #expect(world.state.isStuck)
  }
}

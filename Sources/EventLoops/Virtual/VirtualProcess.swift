import CLinux

/// The loops of one process in a ``World``. It can be stopped, and has a clock and a network of its own. Confined to the world.
public final class VirtualProcess: EventLoopGroup, @unchecked Sendable {
  /// The process that the caller runs in; nil in real time.
  public static var current: VirtualProcess? { meridian_current_world() == nil ? nil : Loop.current?.process }

  /// How far its wall clock is ahead of the world's, in milliseconds.
  public var clockErrorMs: Int64 = 0
  package var bootClock: VirtualBootClock = VirtualBootClock()
  /// What it has instead of sockets: see `VirtualNetwork` of Transport.
  public var network: AnyObject?
  /// Called on each of its loops after every turn.
  public var afterTurn: (() -> Void)?
  /// While true, nothing runs in it. One that never goes on has crashed.
  public var isStopped = false {
    didSet {
      for loop in loops {
        loop.isStopped.store(isStopped, ordering: .relaxed)
        world.wake(loop)
      }
    }
  }

  var loops: [Loop] = []
  private unowned let world: World
  private var turn = 0

  init(world: World) { self.world = world }

  /// Each loop in its turn.
  public func next() -> any EventLoop {
    turn += 1
    return loops[turn % loops.count]
  }

  /// The loop that the caller is on, if it is one of these; else the next one.
  public func any() -> any EventLoop { loops.first { $0.isCurrent } ?? next() }

  /// All loops.
  public func makeIterator() -> EventLoopIterator { EventLoopIterator(loops) }
}

import PulsarWire

/// Decides where the frames of a routed connection go. A channel is one of its connections to brokers.
///
/// Only the client changes a route. If a broker's refusal or close removed it, that could undo the client's next attempt, whose
/// messages would then go to a broker that ignores them.
struct RouteTable {
  typealias Channel = Int

  enum Destination: Equatable {
    case channel(Channel)
    case allChannels
    /// The frame is a ``TopicRequest``.
    case owner
  }

  /// It takes what any broker can answer, including requests to transaction coordinators.
  static let first: Channel = 0
  static let capacity: Int = 100_000

  private var routes: [FrameHead.Handle: Channel] = [:]

  /// Routes that the client has abandoned count too. A new connection starts without them.
  var isFull: Bool { routes.count >= Self.capacity }

  mutating func open(_ handle: FrameHead.Handle, at channel: Channel) { routes[handle] = channel }

  /// For a channel that never opened.
  mutating func remove(_ channel: Channel) { routes = routes.filter { $0.value != channel } }

  mutating func route(fromClient head: FrameHead) -> Destination {
    switch head.type {
    case .producer?, .subscribe?, .getOrCreateSchema?: return .owner
    // A broker ignores an answer that it has not asked for.
    case .ping?, .pong?, .authResponse?: return .allChannels
    case .closeProducer?, .closeConsumer?:
      return .channel(head.handle.flatMap { routes.removeValue(forKey: $0) } ?? Self.first)
    default: return .channel(head.handle.flatMap { routes[$0] } ?? Self.first)
    }
  }

  /// Whether the client gets a broker's frame. It could not tell a former owner's last frames from the new owner's.
  func passes(_ head: FrameHead, from channel: Channel) -> Bool {
    if head.type == .pong || head.type == .connected { return channel == Self.first }
    return (head.handle.flatMap { routes[$0] } ?? channel) == channel
  }
}

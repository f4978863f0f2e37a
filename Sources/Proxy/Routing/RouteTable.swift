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

  static let capacity: Int = 100_000

  /// It takes what any broker can answer, including requests to transaction coordinators.
  var main: Channel = 0
  private var routes: [FrameHead.Handle: Channel] = [:]
  /// The producers and consumers that their broker has closed, and the client has not opened again.
  private var dismissed: Set<FrameHead.Handle> = []

  /// Routes that the client has abandoned count too. A new connection starts without them.
  var isFull: Bool { routes.count >= Self.capacity }

  mutating func open(_ handle: FrameHead.Handle, at channel: Channel) {
    routes[handle] = channel
    dismissed.remove(handle)
  }

  mutating func noteClosedByBroker(_ handle: FrameHead.Handle) {
    if routes[handle] != nil { dismissed.insert(handle) }
  }

  /// Whether the client still believes that it has a producer or consumer there.
  func isInUse(_ channel: Channel) -> Bool { routes.contains { $0.value == channel && !dismissed.contains($0.key) } }

  func channel(of handle: FrameHead.Handle) -> Channel? { routes[handle] }

  func hasRoutes(to channel: Channel) -> Bool { routes.values.contains(channel) }

  /// For a channel that never opened.
  mutating func remove(_ channel: Channel) { routes = routes.filter { $0.value != channel } }

  mutating func route(fromClient head: FrameHead) -> Destination {
    switch head.type {
    case .producer?, .subscribe?, .getOrCreateSchema?: return .owner
    // A broker ignores an answer that it has not asked for.
    case .ping?, .pong?, .authResponse?: return .allChannels
    case .closeProducer?, .closeConsumer?:
      guard let handle = head.handle, let channel = routes.removeValue(forKey: handle) else { return .channel(main) }
      dismissed.remove(handle)
      return .channel(channel)
    default: return .channel(head.handle.flatMap { routes[$0] } ?? main)
    }
  }

  /// Whether the client gets a broker's frame. It could not tell a former owner's last frames from the new owner's.
  func passes(_ head: FrameHead, from channel: Channel) -> Bool {
    if head.type == .pong || head.type == .connected { return channel == main }
    return (head.handle.flatMap { routes[$0] } ?? channel) == channel
  }
}

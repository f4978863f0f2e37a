import EventLoops

/// What a simulated process has instead of sockets. ``Listener`` and ``Connection`` use it by themselves, so the code above
/// them, TLS included, is the same in a simulation.
public protocol VirtualNetwork: AnyObject {
  /// Listens on a port. `accept` gets each new wire on the loop of `group` that it belongs to.
  /// - Returns: the address that was bound.
  func listen(port: Int, group: any EventLoopGroup, accept: @escaping (any Wire, any EventLoop) -> Void) throws
    -> SocketAddress
  /// Gives a port back.
  func stopListening(port: Int)
  /// Calls `completion` once, on `eventLoop`.
  func connect(
    host: String, port: Int, on eventLoop: any EventLoop, timeout: TimeAmount,
    completion: @escaping (Result<any Wire, ConnectionError>) -> Void)
}

extension VirtualProcess {
  /// The caller's network, if that is a simulated one.
  static var currentNetwork: (any VirtualNetwork)? { current?.network as? any VirtualNetwork }
}

import Bytes
import EventLoops
import Glibc

/// What carries a ``Connection``'s bytes: a socket, memory within the process, or a simulated network.
///
/// It behaves as a socket that does not block and tells of changes once (edge-triggered): after ``WireResult/wouldBlock``, or a
/// read that did not fill its room, it calls `descriptorReady` of its connection when there is more to do. Everything happens on
/// the connection's loop. It is called once for each gathered write and each read, never for a message.
public protocol Wire: AnyObject {
  /// This end's address.
  var localAddress: SocketAddress? { get }
  /// The other end's address.
  var remoteAddress: SocketAddress? { get }
  /// Begins to tell `connection` of changes; how things stand now is a change too.
  func attach(_ connection: Connection) throws
  /// Reads what is there; 0 bytes are the end of the stream.
  func read(into room: UnsafeMutableRawBufferPointer) -> WireResult
  /// Sends as much as goes at once of what `pieces` hold, in order.
  func write(_ pieces: UnsafeBufferPointer<iovec>) -> WireResult
  /// Sends what was lost again after `pause` at the latest, where the system can do that.
  func limitRetransmission(to pause: TimeAmount)
  /// Limits the bytes that the system keeps before it can send them.
  func limitUnsent(to bytes: Int)
  /// Ends the stream to the other end.
  func closeOutput()
  /// Ends everything and lets go of the connection. `resets`: the other end sees a reset instead of an end.
  func close(resets: Bool)
}

extension Wire {
  /// Nothing is lost on a wire, unless it says otherwise.
  public func limitRetransmission(to pause: TimeAmount) {}

  /// Only a socket has such a buffer.
  public func limitUnsent(to bytes: Int) {}
}

/// What came of a read or write.
public enum WireResult {
  case bytes(Int)
  case wouldBlock
  /// The wire is broken; the code is one of `errno`.
  case failed(CInt)
}

import Bytes
import PulsarWire

extension ProtoBaseCommand {
  /// Decodes a whole frame that is not one of the commands sent with every message.
  init(frame: ByteBuffer) throws(PulsarWireError) {
    var bytes: ByteBuffer = frame
    guard
      case .other(let command)? = try PulsarFrameDecoder(maxMessageSize: frame.readableBytes).decode(buffer: &bytes)?
        .command
    else { throw .malformedCommand("the command has more than one type") }
    self = command
  }

  /// - Parameter requestID: `.max` if it concerns the connection.
  static func error(_ requestID: UInt64, _ code: ProtoServerError, _ message: String) -> ProtoBaseCommand {
    ProtoBaseCommand(ProtoCommandError.with { ($0.requestID, $0.error, $0.message) = (requestID, code, message) })
  }

  var frame: ByteBuffer {
    var bytes = ByteBuffer()
    // Encoding fails only without a required field, and the proxy sends only its errors and commands that it has decoded.
    try? PulsarFrameEncoder.encode(self, into: &bytes)
    return bytes
  }
}

import EventLoops
import LinkWire
import PulsarClient

/// The compression setting of a broker, and the compressors of its link connections. Thread-safe.
final class LinkCompressors: Sendable {
  private struct Shared {
    var setting: LinkCompression
    var pacers: [Int: CompressionPacer] = [:]
    var compressors: [ObjectIdentifier: ConnectionCompressor] = [:]
  }

  private let shared: NIOLockedValueBox<Shared>

  init(_ setting: LinkCompression) { shared = NIOLockedValueBox(Shared(setting: setting)) }

  func change(to setting: LinkCompression) {
    shared.withLockedValue { shared in
      shared.setting = setting
      for compressor in shared.compressors.values { compressor.setting.withLockedValue { $0 = setting } }
    }
  }

  /// Returns nil if the remote broker does not accept compressed frames. Call it on the connection's loop.
  func compressor(of connection: PulsarConnection) -> ConnectionCompressor? {
    guard connection.linkCapabilities.contains(.compression) else { return nil }
    let (key, loop): (ObjectIdentifier, any EventLoop) = (ObjectIdentifier(connection), connection.eventLoop)
    if let known = shared.withLockedValue({ $0.compressors[key] }) { return known }
    let compressor: ConnectionCompressor = shared.withLockedValue { shared in
      let pacer: CompressionPacer = shared.pacers[loop.id] ?? CompressionPacer(on: loop)
      let compressor: ConnectionCompressor = ConnectionCompressor(of: connection, setting: shared.setting, pacer: pacer)
      shared.pacers[loop.id] = pacer
      shared.compressors[key] = compressor
      return compressor
    }
    connection.closeFuture.whenComplete { [shared] _ in shared.withLockedValue { $0.compressors[key] = nil } }
    return compressor
  }
}

extension ReplicationService {
  /// Applies a new value of `linkCompression`, also to open streams.
  package func setCompression(_ setting: LinkCompression) { compressors.change(to: setting) }
}

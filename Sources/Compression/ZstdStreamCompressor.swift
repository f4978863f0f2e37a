import Bytes
import CZstd

/// Writes one endless zstd frame, so that later data can refer to earlier data. Not thread-safe, and unusable after an error.
package final class ZstdStreamCompressor {
  package let level: Int
  private let context: OpaquePointer

  package init(level: Int, windowLog: Int32) throws(CompressionError) {
    guard let context = ZSTD_createCCtx() else { throw .library(.zstd, "out of memory") }
    self.context = context
    self.level = level
    try Self.check(ZSTD_CCtx_setParameter(context, ZSTD_c_compressionLevel, Int32(clamping: level)))
    try Self.check(ZSTD_CCtx_setParameter(context, ZSTD_c_windowLog, windowLog))
    guard level > 4 else { return }
    // The default tables of these levels are sized for a larger window, and take up to 80 MiB.
    try Self.check(ZSTD_CCtx_setParameter(context, ZSTD_c_hashLog, 18))
    try Self.check(ZSTD_CCtx_setParameter(context, ZSTD_c_chainLog, 19))
  }

  deinit { ZSTD_freeCCtx(context) }

  /// Appends compressed bytes to `output`. After a call with `flush`, the output expands to all input so far.
  package func compress(_ bytes: ByteBuffer, flush: Bool, into output: inout ByteBuffer) throws(CompressionError) {
    try bytes.withUnsafeReadableBytes { source throws(CompressionError) in
      var input: ZSTD_inBuffer = ZSTD_inBuffer(src: source.baseAddress, size: source.count, pos: 0)
      var unflushed: Int = 0
      repeat {
        let size: Int = ZSTD_compressBound(input.size - input.pos) + unflushed
        output.writeWithUnsafeMutableBytes(minimumWritableBytes: size) { room in
          var target: ZSTD_outBuffer = ZSTD_outBuffer(dst: room.baseAddress, size: room.count, pos: 0)
          unflushed = ZSTD_compressStream2(context, &target, &input, flush ? ZSTD_e_flush : ZSTD_e_continue)
          return target.pos
        }
        try Self.check(unflushed)
      } while input.pos < input.size || (flush && unflushed > 0)
    }
  }

  private static func check(_ result: Int) throws(CompressionError) {
    if ZSTD_isError(result) != 0 { throw .library(.zstd, String(cString: ZSTD_getErrorName(result))) }
  }
}

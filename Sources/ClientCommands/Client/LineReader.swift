import Bytes
import EventLoops
import Glibc
import Inputs

/// Reads the lines of a file or of standard input, on a thread that may block; one caller after the other.
///
/// A line ends with `\n` or `\r\n`, and a byte-order mark is no part of the first one.
final class LineReader: @unchecked Sendable {
  private let descriptor: Int32
  private let name: String
  private var buffer = ByteBuffer()
  private var hasBegun = false
  private var hasEnded = false
  private var hasLineEnd = false

  /// Opens a file; `nil` or `-` is standard input.
  init(path: String?) throws {
    guard let path, path != "-" else {
      (descriptor, name) = (STDIN_FILENO, "standard input")
      return
    }
    (descriptor, name) = (open(path, O_RDONLY | O_CLOEXEC), path)
    guard descriptor >= 0 else { throw Self.failure(path, errno) }
  }

  deinit {
    if descriptor != STDIN_FILENO { Glibc.close(descriptor) }
  }

  /// The next line without its end; `nil` at the end of the input or when the user interrupts.
  func next(_ interrupt: Interrupt) async throws -> ByteBuffer? {
    if hasBegun, let line = nextInBuffer() { return line }
    return try await NIOThreadPool.singleton.runIfActive { try self.read(interrupt) }
  }

  /// Everything to the end, as one message.
  func rest(_ interrupt: Interrupt) async throws -> ByteBuffer {
    try await NIOThreadPool.singleton.runIfActive {
      while !self.hasEnded, !interrupt.isSet { try self.fill(interrupt) }
      defer { self.buffer.clear() }
      return self.buffer
    }
  }

  private func read(_ interrupt: Interrupt) throws -> ByteBuffer? {
    while true {
      try checkLineEnds()
      if try begin(), let line = nextInBuffer() { return line }
      if hasEnded { return nil }
      try fill(interrupt)
      if interrupt.isSet { return nil }
    }
  }

  /// Spreadsheets can write as old Macs did, with `\r` behind each line: all of it would be one message.
  private func checkLineEnds() throws {
    guard hasEnded, !hasLineEnd, buffer.readableBytesView.dropLast().contains(UInt8(ascii: "\r")) else { return }
    throw CommandFailure(
      "\(name) uses \\r as its line ending; save it with \\n or \\r\\n, or publish it unchanged with --whole")
  }

  /// Passes over a byte-order mark.
  /// - Returns: whether enough was read to tell whether there is one.
  private func begin() throws -> Bool {
    guard !hasBegun else { return true }
    let start = buffer.readableBytesView
    guard let first = start.first else { return hasEnded }
    guard first < 0xEF || start.count >= 4 || hasEnded else { return false }
    let marked = TextEncoding.marked(start)
    let encoding = marked?.encoding ?? TextEncoding.unmarked(start)
    guard encoding == .utf8 else {
      throw CommandFailure("\(name) is encoded in \(encoding); save it as UTF-8, or publish it unchanged with --whole")
    }
    buffer.moveReaderIndex(forwardBy: marked?.markLength ?? 0)
    hasBegun = true
    return true
  }

  private func nextInBuffer() -> ByteBuffer? {
    if let end = buffer.readableBytesView.firstIndex(of: UInt8(ascii: "\n")) {
      hasLineEnd = true
      let line = buffer.readSlice(length: end - buffer.readerIndex) ?? ByteBuffer()
      buffer.moveReaderIndex(forwardBy: 1)
      return Self.withoutReturn(line)
    }
    guard hasEnded, buffer.readableBytes > 0 else { return nil }
    defer { buffer.clear() }
    return Self.withoutReturn(buffer)
  }

  private static func withoutReturn(_ line: ByteBuffer) -> ByteBuffer {
    guard line.readableBytesView.last == UInt8(ascii: "\r") else { return line }
    var line = line
    line.moveWriterIndex(to: line.writerIndex - 1)
    return line
  }

  private func fill(_ interrupt: Interrupt) throws {
    var wait = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
    while poll(&wait, 1, 100) == 0 {
      if interrupt.isSet { return }
    }
    buffer.discardReadBytes()
    var reason: CInt = 0
    let count = buffer.writeWithUnsafeMutableBytes(minimumWritableBytes: 1 << 16) { bytes in
      let count = Glibc.read(descriptor, bytes.baseAddress, bytes.count)
      if count < 0 { reason = errno }
      return max(0, count)
    }
    guard reason == 0 || reason == EINTR || reason == EAGAIN else { throw Self.failure(name, reason) }
    if count == 0, reason == 0 { hasEnded = true }
  }

  private static func failure(_ name: String, _ reason: CInt) -> CommandFailure {
    CommandFailure("cannot read \(name): \(String(cString: strerror(reason)))")
  }
}

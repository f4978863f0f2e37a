import Bytes
import Glibc

/// Prints one line, escaped. It hides `Swift.print` in this module, so that no command prints a name unescaped by accident.
func print(_ line: String = "") { Output.line(line) }

/// Prints several lines, each escaped.
func print(_ lines: [String]) { Output.lines(lines) }

/// Standard output and standard error. Text is escaped here, because almost any line can quote a user or a peer.
package enum Output {
  /// Prints one line on standard output. A line break in the text is escaped too.
  package static func line(_ text: String = "") { ProgressLine.hidden { Swift.print(text.printable) } }

  /// Prints several lines on standard output.
  package static func lines(_ lines: [String]) {
    for text in lines { line(text) }
  }

  /// Prints a JSON document on standard output.
  package static func json(_ document: String, terminator: String = "\n") {
    ProgressLine.hidden(endsLine: terminator == "\n") { Swift.print(document.printableJSON, terminator: terminator) }
  }

  /// Prints lines that contain color codes. The caller has escaped their text.
  static func styled(_ lines: [String]) {
    ProgressLine.hidden { for text in lines { Swift.print(text) } }
  }

  /// Writes one line, or the start of one, to standard error. Only a final line break is kept.
  package static func note(_ text: String) {
    let endsLine = text.utf8.last == UInt8(ascii: "\n")
    let line = String(printable: text.utf8.dropLast(endsLine ? 1 : 0))
    ProgressLine.hidden(endsLine: endsLine) { _ = write((endsLine ? line + "\n" : line).utf8, to: STDERR_FILENO) }
  }

  /// Writes all bytes unchanged. Blocks.
  /// - Returns: whether they were taken; not when a reader has gone, or a disk is full: `errno` has the reason.
  package static func write(_ bytes: some Sequence<UInt8>, to descriptor: CInt) -> Bool {
    Array(bytes).withUnsafeBytes { all in
      var rest = all
      while !rest.isEmpty {
        let count = Glibc.write(descriptor, rest.baseAddress, rest.count)
        if count < 0, errno == EINTR { continue }
        guard count > 0 else { return false }
        rest = UnsafeRawBufferPointer(rebasing: rest[count...])
      }
      return true
    }
  }
}

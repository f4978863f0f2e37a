import Glibc
import MeshHealth

/// Draws whole screens on a terminal, on its alternate page.
package struct Terminal {
  let isInteractive: Bool

  package static var isOutputTerminal: Bool { isatty(STDOUT_FILENO) == 1 }

  static var supportsColor: Bool { isOutputTerminal && getenv("NO_COLOR") == nil }

  static var supportsUnicode: Bool {
    let locale: String = (getenv("LC_ALL") ?? getenv("LC_CTYPE") ?? getenv("LANG")).map { String(cString: $0) } ?? ""
    return locale.uppercased().contains("UTF-8") || locale.uppercased().contains("UTF8") || locale.isEmpty
  }

  func enter() {
    guard isInteractive else { return }
    write("\u{1B}[?1049h\u{1B}[?25l")
  }

  func leave() {
    guard isInteractive else { return }
    write("\u{1B}[?25h\u{1B}[?1049l")
  }

  /// Replaces what is shown; lines that do not fit are cut.
  func draw(_ lines: [String]) {
    let size = Self.size
    var text = "\u{1B}[H"
    for line in lines.prefix(max(1, size.rows - 1)) {
      text += Self.cut(line, to: size.columns) + "\u{1B}[K\r\n"
    }
    write(text + "\u{1B}[J")
  }

  static var size: (rows: Int, columns: Int) { size(of: STDOUT_FILENO) }

  static func size(of descriptor: CInt) -> (rows: Int, columns: Int) {
    var window = winsize()
    guard ioctl(descriptor, UInt(TIOCGWINSZ), &window) == 0 else { return (40, 160) }
    return (window.ws_row > 0 ? Int(window.ws_row) : 40, window.ws_col > 0 ? Int(window.ws_col) : 160)
  }

  /// Cuts a line to a width; colour codes take no room.
  static func cut(_ line: String, to width: Int) -> String {
    var result = ""
    var shown = 0
    var inCode = false
    for character in line {
      if character == "\u{1B}" { inCode = true }
      if inCode {
        result.append(character)
        if character.isLetter { inCode = false }
      } else {
        shown += TextWidth.of(character: character)
        if shown <= width { result.append(character) }
      }
    }
    return result
  }

  private func write(_ text: String) {
    _ = Output.write(text.utf8, to: STDOUT_FILENO)
  }
}

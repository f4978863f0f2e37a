import Glibc

/// Gathers lines for standard output, and writes them in one go.
struct OutputBuffer {
  let isTerminal: Bool = Terminal.isOutputTerminal
  private var bytes: [UInt8] = []

  mutating func add(line: some Sequence<UInt8>) {
    bytes.append(contentsOf: line)
    bytes.append(UInt8(ascii: "\n"))
  }

  /// - Returns: whether the output still takes something; not when its reader has gone.
  mutating func flush() -> Bool {
    defer { bytes.removeAll(keepingCapacity: true) }
    return Output.write(bytes, to: STDOUT_FILENO)
  }
}

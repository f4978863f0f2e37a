import Bytes
import JSONCoding
import AdminClient
import Commands
import FoundationEssentials
import Glibc
import MeshHealth

/// `meridian ledgers read`: the entries of a ledger, for people, for programs, or as the bytes they are.
struct LedgerReadCommand: AsyncParsableCommand {
  enum Format: String, CaseIterable, ExpressibleByArgument { case text, hex, raw }

  static let configuration = CommandConfiguration(
    commandName: "read", abstract: "Read entries of a ledger, without fencing or closing it.",
    discussion: """
      The text format replaces unprintable bytes with dots, hex shows a hex dump next to the text, and raw writes the \
      payloads unchanged, back to back. --json prints one object per entry, with the payload in base64. In a topic's \
      ledger, each entry is a message or a batch, preceded by Pulsar's metadata.

      Example: meridian ledgers read 7 --from 10 --through 12 --format hex
      Example: meridian ledgers read 7 --format raw --output ledger-7.bin
      """)

  @OptionGroup var target: LedgerTarget
  @Option(help: "First entry to read.") var from: Int64 = 0
  @Option(help: "Last entry to read; defaults to the end of the ledger.") var through: Int64?
  @Option(help: "Output format: text, hex or raw.") var format = Format.text
  @Option(name: .shortAndLong, help: ArgumentHelp("Write to a file, which must not already exist.", valueName: "file"))
  var output: String?

  func validate() throws {
    guard from >= 0, through ?? from >= from else {
      throw ValidationError("--from must be 0 or more, and --through must not be less than --from")
    }
    guard !target.options.json || format == .text else { throw ValidationError("Specify --json or --format, not both") }
  }

  func run() async throws {
    let file = try output.map { try Self.create($0) } ?? STDOUT_FILENO
    defer { if file != STDOUT_FILENO { close(file) } }
    try await target.options.withSession { session in
      var next: Int64? = from
      var entries = 0
      var bytes = 0
      while let start = next {
        var query = target.query + [("from", "\(start)"), ("max_bytes", "\(4 << 20)")]
        if let through { query.append(("through", "\(through)")) }
        let page: JSONValue
        do {
          page = try await session.send(.get(LedgersCommand.path("ledger/entries"), query: query))
        } catch let error as AdminClientError where start > from || (start == 0 && through == nil) {
          let isEnd = await session.isMissing(.entryNotFound, error) {
            try await session.send(.get(LedgersCommand.path("ledger/metadata"), query: target.query)) != .null
          }
          guard isEnd else { throw error }
          break
        }
        for entry in page["entries"].array {
          guard let payload = Data(base64Encoded: entry["payloadBase64"].text) else {
            throw CommandFailure("the server's response contains an entry that cannot be decoded")
          }
          entries += 1
          bytes += payload.count
          if output == nil { ProgressLine.end() } else { ProgressLine.step("Reading the ledger", "entry \(entry)") }
          guard Output.write(try rendered(entry, payload), to: file) else {
            throw CommandFailure("cannot write to \(output ?? "the output"): \(String(cString: strerror(errno)))")
          }
        }
        next = page["next"].integerValue
        if let through, let following = next, following > through { next = nil }
      }
      if let output {
        print("\(entries) entries, \(Humanize.bytes(Double(bytes))) of payload, written to \(output)")
      } else if entries == 0, !target.options.json, format != .raw {
        let isClosed = try await target.summary(session)["state"] == .string("CLOSED")
        print(
          isClosed
            ? "ledger \(target.ledger) is empty"
            : "ledger \(target.ledger) is being written, and no entry is known to be acknowledged yet")
      }
    }
  }

  private static func create(_ path: String) throws -> CInt {
    let descriptor = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o644)
    guard descriptor >= 0 else {
      throw CommandFailure("cannot create \(path): \(String(cString: strerror(errno)))")
    }
    return descriptor
  }

  private func rendered(_ entry: JSONValue, _ payload: Data) throws -> Data {
    if target.options.json {
      return Data(try JSONOutput.line(entry) + [0x0a])
    }
    let head = "--- entry \(entry["entryId"].text.printable), \(payload.count) bytes\n"
    switch format {
    case .raw:
      guard output == nil, Terminal.isOutputTerminal else { return payload }
      return Data(String(printable: payload, keepingLayout: true).utf8)
    case .text: return Data("\(head)\(Self.text(payload))\n".utf8)
    case .hex: return Data((head + Self.hex(payload)).utf8)
    }
  }

  /// What of the bytes is text; dots for the rest.
  static func text(_ bytes: Data) -> String {
    if let text = String(validating: bytes, as: UTF8.self),
      text.unicodeScalars.allSatisfy({ $0 == "\n" || $0 == "\t" || $0.isPrintable })
    {
      return text
    }
    return String(decoding: bytes.map { (0x20..<0x7f).contains($0) ? $0 : UInt8(ascii: ".") }, as: UTF8.self)
  }

  /// Sixteen bytes a line: where they are, in hexadecimal, and as text.
  static func hex(_ bytes: Data) -> String {
    func digits(_ value: Int, _ count: Int) -> String {
      let text = String(value, radix: 16)
      return String(repeating: "0", count: max(0, count - text.count)) + text
    }
    var lines = ""
    let all = [UInt8](bytes)
    for start in stride(from: 0, to: all.count, by: 16) {
      let row = all[start..<min(start + 16, all.count)]
      var line = digits(start, 8) + "  "
      for index in 0..<16 {
        line += index < row.count ? digits(Int(row[start + index]), 2) + " " : "   "
        if index == 7 { line += " " }
      }
      lines += line + " |" + String(decoding: row.map { (0x20..<0x7f).contains($0) ? $0 : 0x2e }, as: UTF8.self) + "|\n"
    }
    return lines
  }
}

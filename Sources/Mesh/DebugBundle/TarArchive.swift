import MeshOperations

/// A POSIX ustar archive in memory. Its members are regular files that only their owner can read.
struct TarArchive {
  /// A relative path that is safe to extract, whatever names it was made from.
  struct Path: Hashable, Sendable, CustomStringConvertible {
    /// Three directories of this length, each with a suffix, fit ustar's prefix field of 155 bytes.
    private static let longestName: Int = 44

    fileprivate var components: [String] = []

    var description: String { components.joined(separator: "/") }

    static func / (parent: Path, name: String) -> Path { parent.children([name])[0] }

    /// A different path for each name, even on a file system that ignores case.
    func children(_ names: [String]) -> [Path] {
      var uses: [String: Int] = [:]
      return names.map { name in
        let bytes: [UInt8] = name.utf8.prefix(Self.longestName).enumerated().map { index, byte in
          byte.isWordByte || index > 0 && ".-".utf8.contains(byte) ? byte : UInt8(ascii: "_")
        }
        let safe: String = bytes.isEmpty ? "_" : String(decoding: bytes, as: UTF8.self)
        let use: Int = uses[safe.lowercased(), default: 0] + 1
        uses[safe.lowercased()] = use
        return Path(components: components + [use == 1 ? safe : "\(safe)+\(use)"])
      }
    }

    static let top: Path = Path()
  }

  private static let block: Int = 512

  private let root: Path
  private let modifiedAtMs: Int64
  private var members: [UInt8] = []

  /// - Parameter directory: contains all members.
  init(directory: String, modifiedAtMs: Int64) { (root, self.modifiedAtMs) = (.top / directory, modifiedAtMs) }

  var bytes: [UInt8] { members + repeatElement(0, count: 2 * Self.block) }

  mutating func add(_ content: [UInt8], at path: Path) throws {
    let components: [String] = root.components + path.components
    var header: [UInt8] = Array(repeating: 0, count: Self.block)
    func put(_ text: String, at offset: Int, width: Int) throws {
      guard text.utf8.count <= width else { throw MeshError("\(path) exceeds the limits of the tar format") }
      header.replaceSubrange(offset..<offset + text.utf8.count, with: text.utf8)
    }
    func put(_ number: Int, at offset: Int, digits: Int) throws {
      let octal: String = String(number, radix: 8)
      try put(String(repeating: "0", count: max(0, digits - octal.count)) + octal + "\0", at: offset, width: digits + 1)
    }
    try put(components[components.count - 1], at: 0, width: 100)
    try put(0o600, at: 100, digits: 7)
    for ownerOrGroup in [108, 116] { try put(0, at: ownerOrGroup, digits: 7) }
    try put(content.count, at: 124, digits: 11)
    try put(Int(max(0, modifiedAtMs / 1000)), at: 136, digits: 11)
    try put("0", at: 156, width: 1)
    try put("ustar\u{0}00", at: 257, width: 8)
    try put(components.dropLast().joined(separator: "/"), at: 345, width: 155)
    // The checksum counts its own field as spaces.
    try put(String(repeating: " ", count: 8), at: 148, width: 8)
    try put(header.reduce(0) { $0 + Int($1) }, at: 148, digits: 6)
    members += header
    members += content
    members += repeatElement(0, count: (Self.block - content.count % Self.block) % Self.block)
  }
}

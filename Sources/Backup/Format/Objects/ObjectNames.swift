import EventLoops

/// The random parts of names and keys.
enum ObjectNames {
  /// `TIME-RANDOM`.
  static func unique() -> String { "\(max(0, WallClock.nowMs()))-\(hex(randomBytes(8)))" }

  static func isUnique(_ name: some StringProtocol) -> Bool {
    let parts: [Substring] = String(name).split(separator: "-", omittingEmptySubsequences: false)
    return parts.count == 2 && parts.allSatisfy(isHex) && parts[1].utf8.count == 16
  }

  static func isHex(_ text: some StringProtocol) -> Bool {
    (1...64).contains(text.utf8.count)
      && text.utf8.allSatisfy { (0x30...0x39).contains($0) || (0x61...0x66).contains($0) }
  }

  static func hex(_ bytes: some Sequence<UInt8>) -> String {
    bytes.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
  }

  /// Outside the simulator, `Chance` returns the kernel's cryptographic random numbers.
  static func randomBytes(_ count: Int) -> [UInt8] {
    var chance = Chance()
    return (0..<count).map { _ in UInt8(truncatingIfNeeded: chance.next()) }
  }
}

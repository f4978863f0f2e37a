import EventLoops

/// The ID of an upload in a store that does not issue IDs: its start time and a random number, in hexadecimal digits.
struct UploadID: Hashable {
  static let length: Int = 24

  let text: String
  let startedMs: Int64

  init() {
    startedMs = WallClock.nowMs()
    let random: Int64 = Chance.number(in: 0...(1 << 48 - 1))
    text = String(startedMs, radix: 16).padded(to: 12) + String(random, radix: 16).padded(to: 12)
  }

  init?(_ text: String) {
    guard text.utf8.count == Self.length, text.utf8.allSatisfy("0123456789abcdef".utf8.contains),
      let startedMs = Int64(text.prefix(12), radix: 16)
    else { return nil }
    (self.text, self.startedMs) = (text, startedMs)
  }
}

extension String {
  func padded(to width: Int) -> String { String(repeating: "0", count: Swift.max(0, width - utf8.count)) + self }
}

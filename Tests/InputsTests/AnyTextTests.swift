import TestSupport
import Inputs
import Testing

/// Whatever somebody types is read or refused with a sentence.
@Suite(.oneCore) struct AnyTextTests {
  @Test func noTextCrashesAReader() {
    let pieces = [
      "1", "9", "0", "99999999999", ".", "-", "+", ":", "/", ",", " ", "\r\n", "s", "m", "h", "MB", "bit", "[", "]",
      "(",
      ")", "::", "pulsar://", "T", "Z", "2026-", "é", "\u{FEFF}", "%", "\0", "\\", "=", "true", "latest",
    ]
    let readers: [(String) throws -> Void] = [
      { _ = try DurationText.read($0) }, { _ = try SizeText.read($0) }, { _ = try RateText.read($0) },
      { _ = try TimeText.read($0) }, { _ = try MessageIDText.read($0) }, { _ = try BooleanText.read($0) },
      { _ = try HostText.read($0) }, { _ = try HostText.readName($0) }, { _ = try PropertiesText.read($0) },
      { _ = try ServiceURLText.read($0, schemes: [.init("pulsar", port: 6650)]) }, { _ = try PathText.read($0) },
      { _ = try WordText.read($0, of: ["true", "latest", "1"]) },
    ]
    var chance = Chance(seed: 5)
    for _ in 0..<5000 {
      let text = chance.text(of: pieces, atMost: 8)
      for read in readers {
        do {
          try read(text)
        } catch {
          let sentence = "\(error)"
          #expect(error is InputError && !sentence.contains(where: \.isNewline), "\(text.shown)")
        }
      }
      _ = (ListText.read(text), PropertiesText.isForm(of: text), TextFile.decode(Array(text.utf8)))
    }
  }
}

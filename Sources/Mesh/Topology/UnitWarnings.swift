/// Collects the values of one file whose unit may not be the one that was meant.
final class UnitWarnings {
  private(set) var lines: [String] = []
  private var seen: Set<String> = []

  /// People write `M` for months.
  func check(duration text: String, of key: String) {
    guard text.split(whereSeparator: { !$0.isLetter }).contains("M") else { return }
    let meaning: String = text.replacing("M", with: " minutes ").split(separator: " ").joined(separator: " ")
    add("`\(key): \(text)` means \(meaning), not months; write m for minutes, or days such as 180d")
  }

  /// The admin API counts a retention in minutes and megabytes.
  func check(retention text: String, of key: String, unit: String, kept: String, example: String) {
    guard !text.contains(where: \.isLetter) else { return }
    add("`\(key): \(text)` has no unit, so it means \(text) \(unit) (\(kept)); add a unit, as in \(example)")
  }

  private func add(_ line: String) { if seen.insert(line).inserted { lines.append(line) } }
}

/// An empty file whose name says which journal file was begun last. No later file would reveal the loss of that one.
///
/// It is named only after that file is durable, so an outdated mark raises no alarm. Earlier releases ignore it.
struct NewestFileMark: Equatable {
  private static let suffix: String = ".newest"

  let firstSequence: UInt64
  let logID: UInt64

  var name: String { "\(String(firstSequence, radix: 16))-\(String(logID, radix: 16))\(Self.suffix)" }

  static func all(among names: [String]) -> [NewestFileMark] {
    names.filter { $0.hasSuffix(suffix) }.compactMap { name in
      let numbers: [UInt64] = name.dropLast(suffix.count).split(separator: "-").compactMap { UInt64($0, radix: 16) }
      return numbers.count == 2 && numbers[0] < 1 << 63 ? Self(firstSequence: numbers[0], logID: numbers[1]) : nil
    }
  }

  func write(in directory: String, _ files: any StorageFiles) throws(BookieError) {
    let older: [NewestFileMark] = Self.all(among: try files.list(directory)).filter { $0 != self }
    _ = try files.open(directory + "/" + name, .write)
    for mark in older { try files.remove(directory + "/" + mark.name) }
    try files.syncDirectory(directory)
  }
}

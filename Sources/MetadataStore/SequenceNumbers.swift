/// The numbers that a sequence can continue from. Dumps and bookies raise sequences to numbers of their own.
enum SequenceNumbers {
  static let usable: Range<Int64> = 0..<(1 << 62)

  static func error(_ name: String, at number: Int64) -> MetadataError {
    .storage("the sequence \(name) cannot continue from \(number): expected 0 to 2^62.")
  }
}

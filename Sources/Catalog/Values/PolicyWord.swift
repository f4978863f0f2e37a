import Inputs

/// One of a few words in a policy. It is read in any letter case, and an error names all of them.
public protocol PolicyWord: RawRepresentable, Codable, CaseIterable where RawValue == String {}

extension PolicyWord {
  /// Reads the word.
  public init(from decoder: any Decoder) throws {
    let container = try decoder.singleValueContainer()
    let text = try container.decode(String.self)
    let words = Self.allCases.map(\.rawValue)
    guard let word = try? WordText.read(text, of: words), let value = Self(rawValue: word) else {
      throw DecodingError.dataCorruptedError(
        in: container, debugDescription: WordText.unknown(text, of: words).description)
    }
    self = value
  }
}

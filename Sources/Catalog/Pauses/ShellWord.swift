/// Quotes the arguments of commands that operators paste into a shell.
package enum ShellWord {
  package static func quoted(_ word: String) -> String {
    let scalars: String.UnicodeScalarView = word.unicodeScalars
    // zsh expands a leading equals sign.
    if let first = scalars.first, first != "=", scalars.allSatisfy(isPlain) { return word }
    guard scalars.contains(where: isInvisible) else {
      return "'" + scalars.map { $0 == "'" ? #"'\''"# : String($0) }.joined() + "'"
    }
    // A terminal acts on pasted control characters even between quotes.
    let escaped: [String] = word.utf8.map { byte in
      isPlain(Unicode.Scalar(byte)) ? String(Unicode.Scalar(byte)) : "\\\(byte >> 6)\(byte >> 3 & 7)\(byte & 7)"
    }
    return "$'" + escaped.joined() + "'"
  }

  private static func isPlain(_ scalar: Unicode.Scalar) -> Bool {
    scalar.isASCII && (scalar.properties.isAlphabetic || "0123456789-=:._/,".unicodeScalars.contains(scalar))
  }

  private static func isInvisible(_ scalar: Unicode.Scalar) -> Bool {
    [.control, .format, .lineSeparator, .paragraphSeparator].contains(scalar.properties.generalCategory)
  }
}

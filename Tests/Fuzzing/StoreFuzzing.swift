import Bytes
@testable import ObjectStore

/// The responses of object stores, and the files that hold their keys.
enum StoreFuzzing {
  static func xml(_ bytes: [UInt8]) throws {
    let quoted = XMLElement(name: "Key", text: String(decoding: bytes, as: UTF8.self))
    precondition(XMLReader.read(ByteBuffer(string: quoted.encoded)) == quoted, "text is read as markup")
    guard let root = XMLReader.read(ByteBuffer(bytes: bytes)) else { throw Refusal() }
    precondition(depth(of: root) <= 16, "the depth is not limited")
    precondition(XMLReader.read(ByteBuffer(bytes: bytes + "<a/>".utf8)) == nil, "a second root is accepted")
    // Only the reader meets other names.
    guard hasPlainNames(root) else { return }
    let written = Array(root.encoded.utf8)
    precondition(XMLReader.read(ByteBuffer(bytes: written)) == root, "it is not read back")
    let cut = written.prefix(bytes.reduce(0) { $0 + Int($1) } % written.count)
    precondition(XMLReader.read(ByteBuffer(bytes: cut)) == nil, "a truncated document is accepted")
  }

  private static func depth(of element: XMLElement) -> Int { 1 + (element.children.map(depth).max() ?? 0) }

  private static func hasPlainNames(_ element: XMLElement) -> Bool {
    isPlain(element.name) && element.children.allSatisfy(hasPlainNames)
  }

  private static func isPlain(_ name: String) -> Bool {
    name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "_") }
  }

  static func credentials(_ bytes: [UInt8]) throws {
    func read(_ text: String) -> [String: String] { CredentialsFile.values(in: text, profile: "default") }
    let text = String(decoding: bytes, as: UTF8.self)
    let values = read(text)
    precondition(!values.values.joined().contains(where: \.isNewline), "a value spans lines")
    precondition(read(text + "\n[other]\naws_access_key_id = other\n") == values, "another profile's key is used")
    let windows = bytes.flatMap { $0 == 10 ? [13, 10] : [$0] }
    precondition(read(String(decoding: windows, as: UTF8.self)) == values, "line ends change the values")
    let plain = values.filter { isPlain($0.key) && $0.value.allSatisfy { $0.isASCII && $0 != "\"" } }
    precondition(read(plain.map { "\($0.key) = \"\($0.value)\"\n" }.joined()) == plain, "it is not read back")
    guard
      let key = AccessKey(
        id: values["aws_access_key_id"], secret: values["aws_secret_access_key"],
        sessionToken: values["aws_session_token"])
    else { throw Refusal() }
    let sent = key.id + (key.sessionToken ?? "")
    precondition(sent.utf8.allSatisfy { (0x21...0x7e).contains($0) }, "a key could break out of its header")
  }
}

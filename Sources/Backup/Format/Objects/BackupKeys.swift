import COpenSSL
import FoundationEssentials
import Inputs

/// The keys of a key file, one per line. The last one encrypts new objects, and all of them decrypt.
package struct BackupKeys: Sendable, CustomStringConvertible {
  struct Key: Sendable {
    let id: [UInt8]
    private let secret: [UInt8]

    fileprivate init(secret: [UInt8]) throws {
      self.secret = secret
      id = Array(try Self.hmac(Array("key id".utf8), key: secret).prefix(8))
    }

    func derive(from context: [UInt8]) throws -> [UInt8] { try Self.hmac(context, key: secret) }

    private static func hmac(_ input: [UInt8], key: [UInt8]) throws -> [UInt8] {
      var output = [UInt8](repeating: 0, count: 32)
      guard EVP_Q_mac(nil, "HMAC", nil, "SHA256", nil, key, key.count, input, input.count, &output, 32, nil) != nil
      else {
        ERR_clear_error()
        throw BackupError(.invalid, "failed to derive a key: OpenSSL does not provide HMAC-SHA256")
      }
      return output
    }
  }

  private static let label: String = "meridian-backup-key:"

  let current: Key
  private let all: [Key]

  /// - Parameter file: for errors, which never quote the text.
  package init(text: String, file: String = "backup.key") throws {
    var keys: [Key] = []
    for (index, line) in text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).enumerated() {
      let content = String(line.trimmed)
      if content.isEmpty || content.hasPrefix("#") { continue }
      guard content.hasPrefix(Self.label),
        let secret = Data(base64Encoded: String(content.dropFirst(Self.label.count))),
        secret.count == 32
      else {
        throw BackupError(
          .invalid,
          "invalid key in line \(index + 1) of \(file.shown): expected a key from 'meridian backup create-key'")
      }
      keys.append(try Key(secret: Array(secret)))
    }
    guard let last = keys.last else {
      throw BackupError(.invalid, "\(file.shown) contains no key: create one with 'meridian backup create-key'")
    }
    (current, all) = (last, keys)
  }

  /// Blocks while it reads the file.
  package init(file: String) throws { try self.init(text: TextFile.read(file), file: file) }

  /// A line for a key file, with a new key.
  package static func newLine() -> String { label + Data(ObjectNames.randomBytes(32)).base64EncodedString() + "\n" }

  package var currentID: String { ObjectNames.hex(current.id) }
  package var ids: [String] { all.map { ObjectNames.hex($0.id) } }
  package var description: String { ids.joined(separator: ", ") }

  func key(withID id: [UInt8]) -> Key? { all.first { $0.id == id } }
}

import Bytes
import JSONCoding

/// Offload policies contain the credentials of an object store. The admin API accepts them but never returns them.
extension JSONValue {
  /// What is shown in place of a secret, as in cluster settings.
  private static let hidden: JSONValue = .string("***")

  /// Drivers take free-form settings too, so secrets are recognized by the words in their keys.
  private static func isSecret(_ key: String) -> Bool {
    let key = Array(key.lowercased().utf8)
    let words = ["secret", "password", "token", "accountkey", "account.key", "privatekey", "private_key"]
    return words.contains { word in key.indices.contains { key[$0...].starts(with: word.utf8) } }
      || key.suffix(10).elementsEqual("credential".utf8) || key.suffix(11).elementsEqual("credentials".utf8)
  }

  /// The value with `***` in place of each secret.
  package var hidingSecrets: JSONValue {
    switch self {
    case .array(let items): return .array(items.map(\.hidingSecrets))
    case .object(var fields):
      for (key, value) in fields {
        // A key file is a path.
        let isSecret = Self.isSecret(key) && !key.hasSuffix("KeyFile") && value != .null && value != .string("")
        fields[key] = isSecret ? Self.hidden : value.hidingSecrets
      }
      return .object(fields)
    default: return self
    }
  }

  /// The value with each `***` replaced by the stored secret, so that a policy can be read, changed and written back.
  package func keepingSecrets(of stored: JSONValue?) -> JSONValue {
    guard case .object(var fields) = self, case .object(let known)? = stored else { return self }
    for (key, value) in fields {
      fields[key] =
        value == Self.hidden && Self.isSecret(key) ? known[key] ?? value : value.keepingSecrets(of: known[key])
    }
    return .object(fields)
  }
}

extension NamespacePolicies {
  /// The policies as the admin API shows them.
  package var hidingSecrets: NamespacePolicies {
    var shown = self
    shown.offloadPolicies = self.offloadPolicies?.hidingSecrets
    return shown
  }
}

extension TopicPolicies {
  /// The policies as the admin API shows them.
  package var hidingSecrets: TopicPolicies {
    var shown = self
    shown.offloadPolicies = self.offloadPolicies?.hidingSecrets
    return shown
  }
}

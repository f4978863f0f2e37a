import Bytes
import Inputs
import JSONCoding

/// Offload policies contain the credentials of an object store. The admin API accepts them but never returns them.
extension JSONValue {
  /// What is shown in place of a secret, as in cluster settings.
  private static let hidden: JSONValue = .string("***")

  /// Drivers take free-form settings too, so secrets are recognized by the words in their keys.
  private static func isSecret(_ key: String) -> Bool {
    let name: String = key.lowercased().filter(\.isLetter)
    let words: [String] = [
      "secret", "password", "passwd", "token", "accountkey", "privatekey", "connectionstring", "signature", "azuresas",
    ]
    // A key file is a path.
    return !name.hasSuffix("keyfile") && words.contains { name.contains($0) }
      || ["key", "sas", "credential", "credentials"].contains { name.hasSuffix($0) }
  }

  /// Whether a value is an address with a user or a query, or a connection string.
  static func containsSecret(_ text: String) -> Bool {
    let text: String = text.lowercased()
    guard !text.hasPrefix("file:///") else { return false }
    return text.contains("@") && text.contains(":") || ["?", "sig=", "accountkey="].contains { text.contains($0) }
  }

  /// The value with `***` in place of each secret.
  package var hidingSecrets: JSONValue {
    switch self {
    case .string(let text): return Self.containsSecret(text) ? Self.hidden : self
    case .array(let items): return .array(items.map(\.hidingSecrets))
    case .object(var fields):
      for (key, value) in fields { fields[key] = value.shown(under: key) }
      return .object(fields)
    default: return self
    }
  }

  /// An offload policy as the admin API shows it.
  package var shownAsOffloadPolicy: JSONValue {
    guard case .object(var fields) = hidingSecrets else { return hidingSecrets }
    // An invalid priority is shown as it was stored.
    if case .string(let text)? = fields[OffloadFields.readPriority],
      let name = try? OffloadFields.jsonName(ofReadPriority: text)
    {
      fields[OffloadFields.readPriority] = JSONValue.string(name)
    }
    return .object(fields)
  }

  private func shown(under key: String) -> JSONValue {
    Self.isSecret(key) && self != .null && self != .string("") ? Self.hidden : hidingSecrets
  }

  /// The value with each `***` replaced by the stored secret, so that a policy can be read, changed and written back.
  package func keepingSecrets(of stored: JSONValue?) -> JSONValue {
    guard case .object(var fields) = self, case .object(let known)? = stored else { return self }
    for (key, value) in fields {
      fields[key] = value == known[key]?.shown(under: key) ? known[key] : value.keepingSecrets(of: known[key])
    }
    return .object(fields)
  }
}

extension String {
  /// A policy's value as errors show it.
  var shownUnlessSecret: String { (JSONValue.containsSecret(self) ? "***" : self).shown }
}

extension NamespacePolicies {
  /// The policies as the admin API shows them.
  package var hidingSecrets: NamespacePolicies {
    var shown: NamespacePolicies = withOffloadSettingsInForce
    shown.backup?.series = ""
    shown.offloadPolicies = self.offloadPolicies?.shownAsOffloadPolicy
    return shown
  }
}

extension TopicPolicies {
  /// The policies as the admin API shows them.
  package var hidingSecrets: TopicPolicies {
    var shown = self
    shown.offloadPolicies = self.offloadPolicies?.shownAsOffloadPolicy
    return shown
  }
}

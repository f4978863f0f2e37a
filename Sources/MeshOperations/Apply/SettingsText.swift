import Bytes
import Catalog
import JSONCoding

/// Writes the settings of a namespace as the sections of a mesh file.
enum SettingsText {
  private typealias Entry = (path: ArraySlice<String>, value: JSONValue)

  static func lines(_ values: NameMap<JSONValue>) -> [String] {
    var sections: [SettingSection: [Entry]] = [:]
    for (key, value) in values {
      let setting: NamespaceSetting = NamespaceSetting(key)
      sections[setting.section, default: []].append((path(of: setting)[...], value))
    }
    return SettingSection.allCases.flatMap { FlowText.block($0.rawValue, nested(sections[$0] ?? [])) }
  }

  private static func nested(_ entries: [Entry]) -> [String] {
    let groups: [Name: [Entry]] = Dictionary(grouping: entries) { Name($0.path.first ?? "") }
    return groups.sorted { $0.key < $1.key }.flatMap { name, group in
      group[0].path.count == 1
        ? FlowText.entry(name.text, group[0].value)
        : FlowText.block(name.text, nested(group.map { ($0.path.dropFirst(), $0.value) }))
    }
  }

  private static func path(of setting: NamespaceSetting) -> [String] {
    switch setting.kind {
    case .own(let key): path(of: key)
    case .subscription(let name): [name]
    case .topic(let topic, _, let key): [shortName(topic)] + path(of: key)
    }
  }

  private static func path(of key: PolicySyncKey) -> [String] {
    switch key {
    case .grant(let role): [role]
    case .topicGrant(let topic, let role): [(try? TopicName(topic)).map(shortName) ?? topic, role]
    case .backlogQuota(let type): ["backlogQuota", type]
    case .property(let name): ["properties", name]
    case .policy, .subscriptionGrant: ["\(key)"]
    }
  }

  private static func shortName(_ topic: TopicName) -> String {
    topic.isPersistent && !topic.localName.utf8.contains(UInt8(ascii: "/")) ? topic.localName : "\(topic)"
  }
}

import AdminAPI
import Bytes
import Catalog
import JSONCoding

/// Compares the shared policies that several regions have for one namespace. A value without I/O.
package struct PolicyComparison: Sendable {
  /// A key whose value is not the same in all regions.
  package struct Difference: Encodable, Sendable, Equatable {
    /// Nil for the namespace itself.
    package let topic: String?
    package let key: String
    /// By region; `null` where the key is not set. A region that overrides the key is left out.
    package let values: [String: JSONValue]
  }

  private let reports: [(region: String, report: PolicySyncReport)]
  private let ignored: [String]

  /// - Parameters:
  ///   - reports: of the regions that have the namespace.
  ///   - ignored: the keys of the namespace that are about to be set everywhere.
  package init(_ reports: [(region: String, report: PolicySyncReport)], ignoring ignored: String?...) {
    (self.reports, self.ignored) = (reports, ignored.compactMap { $0 })
  }

  /// Those of the namespace first, then by topic and key.
  package var differences: [Difference] { Self.differences(among: reports, ignoring: ignored) }

  /// The differences that an operator must decide on. A region where nothing was ever set does not cause any.
  package var conflicts: [Difference] { Self.differences(among: configured, ignoring: ignored) }

  /// The region whose values all others get if there are no conflicts; nil if no region has the namespace.
  package var naturalSource: String? { (configured.first ?? reports.first)?.region }

  private var configured: [(region: String, report: PolicySyncReport)] {
    reports.filter { _, report in
      report.hasHistory || report.values.keys.contains { !report.overrides.contains($0) }
        || report.topics?.values.contains { topic in topic.values.keys.contains { !topic.overrides.contains($0) } }
          == true
    }
  }

  private static func differences(
    among reports: [(region: String, report: PolicySyncReport)], ignoring ignored: [String]
  ) -> [Difference] {
    let topics = Set(reports.flatMap { $0.report.topics?.keys ?? [] }.map(Name.init)).sorted().map(\.text)
    return ([nil] + topics).flatMap { (topic: String?) -> [Difference] in
      let views = reports.map { region, report -> (region: String, view: PolicySyncReport.Topic) in
        guard let topic else { return (region, .init(values: report.values, overrides: report.overrides)) }
        return (region, report.topics?[topic] ?? .init(values: [:], overrides: []))
      }
      return Set(views.flatMap(\.view.values.keys).map(Name.init)).sorted().map(\.text).compactMap { key in
        var values: [String: JSONValue] = [:]
        for (region, view) in views where !view.overrides.contains(key) { values[region] = view.values[key] ?? .null }
        let isIgnored = topic == nil && ignored.contains(key)
        return Set(values.values).count > 1 && !isIgnored ? Difference(topic: topic, key: key, values: values) : nil
      }
    }
  }
}

import JSONCoding
import TestSupport
import Testing

@testable import Backup

/// Most fields are optional, so one that was renamed would be dropped from existing backups without an error.
@Suite(.oneCore) struct StoredFieldTests {
  private let topic = #"{"name": "persistent://a/b/t", "id": 7}"#
  private let position = #"{"ledgerID": 3, "entryID": 4}"#
  private let schema = """
    {"version": 9, "type": 1, "data": "e30=", "properties": {"k": "v"}, "timestampMs": 1, "isDeleted": true, "aliasOf": 2}
    """

  @Test func aManifestOfVersion1IsReadInFull() throws {
    let text = """
      {"series": {"id": "ab", "namespace": "a/b", "region": "us", "incarnation": 5}, "number": 2, "keepMs": 1000,
       "previous": "000000000001-5-0123456789abcdef", "writtenAtMs": 9, "policies": {"residencyDeny": ["eu"]},
       "coverage": {"coveredThroughMs": 8, "restorableThroughMs": 7,
         "bases": [{"firstManifest": 1, "lastManifest": 1, "completedAtMs": 5}],
         "holes": [{"manifest": 2, "afterMs": 6, "reason": "full"}]},
       "packs": [{"name": "5-0123456789abcdef", "header": "AAAA", "index": {"offset": 48, "length": 9}, "base": 1}],
       "deletions": [{"topic": \(topic), "atMs": 6}], "inboundLagMs": {"eu": 12}, "inboundCurrentSinceMs": {"eu": 3}}
      """
    #expect(try lostFields(of: text, as: Manifest.self) == [])
  }

  @Test func anIndexOfVersion1IsReadInFull() throws {
    let text = """
      {"runs": [{"topic": \(topic), "after": \(position), "through": \(position), "isView": true, "entries": 1,
         "bytes": 2, "earliestMs": 3, "latestMs": 4, "hasTransactions": true, "hasChunks": true, "hasLate": true,
         "hasReplicateTo": true, "block": {"offset": 48, "length": 9}}],
       "states": [{"topic": \(topic), "atMs": 2, "createdAtMs": 1, "trimmedThrough": \(position), "isCompacted": true,
         "savedThrough": \(position), "terminatedAt": \(position), "schemas": [\(schema)],
         "withdrawn": [{"after": \(position), "through": \(position)}],
         "gaps": {"eu": [{"fromLedgerId": 1, "fromEntryId": 2, "throughLedgerId": 3, "throughEntryId": 4,
           "recordedAtMs": 5, "reason": "skipped"}]},
         "subscriptions": [{"name": "s", "createdAtMs": 1, "createdAfter": \(position), "markDelete": \(position),
           "acknowledged": [{"first": \(position), "last": \(position)}], "properties": {"k": 1}, "attachment": "e30=",
           "batches": [{"position": \(position), "remaining": [-9223372036854775807]}], "generationEpoch": 6}]}],
       "metadata": [{"topic": "persistent://a/b/t", "atMs": 1, "partitions": 3, "properties": {"k": "v"},
         "policies": {"local": {"messageTTLInSeconds": 5}}, "schemas": [\(schema)]}],
       "metadataScanMs": 1}
      """
    #expect(try lostFields(of: text, as: PackIndex.self) == [])
  }

  private func lostFields(of text: String, as type: (some Codable).Type) throws -> Set<String> {
    let written = try JSON.encode(JSON.decode(type, from: Array(text.utf8)))
    return try Set(leaves(JSONValue(parsing: Array(text.utf8)))).subtracting(leaves(JSONValue(parsing: written)))
  }

  private func leaves(_ value: JSONValue) -> [String] {
    switch value {
    case .object(let fields): fields.flatMap { field in leaves(field.value).map { "\(field.key).\($0)" } }
    case .array(let values): values.flatMap(leaves)
    default: ["\(value)"]
    }
  }
}

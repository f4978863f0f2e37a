import Catalog
import FoundationEssentials
import PulsarWire
import TestSupport
import Testing

@testable import Schemas

/// The answers of Apache Pulsar 4.0.8, recorded by Tests/Interop/schema_verdicts.py.
@Suite(.oneCore) struct PulsarVerdictTests {
  private struct Sample: Decodable {
    var group: String
    var type: String
    var schema: String
    var properties: [String: String]
  }

  private struct Question: Decodable {
    var group: String
    var ask: String
    var strategy: SchemaCompatibilityStrategy
    var history: [Int]
    var verdicts: String
  }

  private var groups: [String: [SchemaDefinition]] = [:]
  private var questions: [Question] = []

  init() throws {
    let tests = #filePath.split(separator: "/").dropLast(3).joined(separator: "/")
    for line in try Data(contentsOf: URL(filePath: "/\(tests)/Interop/schema-verdicts.jsonl")).split(separator: 10) {
      guard let sample = try? JSONDecoder().decode(Sample.self, from: line) else {
        questions.append(try JSONDecoder().decode(Question.self, from: line))
        continue
      }
      var schema = SchemaDefinition(try #require(SchemaTypeNames.type(named: sample.type)), sample.schema)
      schema.properties = sample.properties
      if schema.type == .keyValue, let pair = KeyValueDefinition(json: schema.data) { schema.data = pair.binary }
      groups[sample.group, default: []].append(schema)
    }
  }

  /// The samples that Meridian accepts whatever Pulsar says, because applications work with them.
  private func tolerated(_ question: Question) -> [Int] {
    switch question.group {
    case "definitions":
      let refused = Array(4...12) + [2, 40, 43, 44, 51, 59, 65, 68, 69, 72, 73, 75, 76, 78, 81, 82, 105, 106]
      return (0..<question.verdicts.count).filter { !refused.contains($0) }
    // Defaults for the second branch of a union.
    case "defaults": return [85, 86, 91]
    // JSON Schemas with different ids.
    case "types": return question.history == [13] || question.history == [14] ? [13, 14] : []
    // Other root messages. Samples 1 and 3 give their field different types.
    case "native":
      let isConsumer = question.ask == "subscribe"
      if question.strategy == .alwaysIncompatible, !isConsumer { return [] }
      let comparesAll = question.strategy.checksEveryVersion && !(isConsumer && question.strategy == .forwardTransitive)
      return comparesAll && question.history.contains(1) ? [2] : [2, 3]
    default: return []
    }
  }

  @Test func verdictsAreThoseOfPulsar() throws {
    #expect(questions.count > 300)
    for question in questions {
      let schemas = try #require(groups[question.group])
      let history = SchemaHistory(of: question.history.map { schemas[$0] })
      let isConsumer = question.ask == "subscribe"
      var expected = question.verdicts
      if isConsumer, question.strategy == .alwaysIncompatible {
        // Pulsar refuses every consumer here, even one with the topic's own schema.
        let backward = questions.first { $0.group == question.group && $0.ask == "subscribe" }
        expected = try #require(backward).verdicts
      } else if question.ask == "compatibility" {
        // Pulsar's test can fail an older version, although its upload returns that version. Ours predicts the upload.
        expected = String(expected.enumerated().map { question.history.contains($0) ? "y" : $1 })
      }
      let extra = tolerated(question)
      expected = String(expected.enumerated().map { extra.contains($0) ? "y" : $1 })
      let verdicts = schemas.map {
        isConsumer ? history.acceptsConsumer($0, question.strategy) : history.accepts($0, question.strategy)
      }
      #expect(String(verdicts.map { $0 ? "y" : "." }) == expected, "\(question)")
      for (schema, isAccepted) in zip(schemas, verdicts) where isAccepted && !isConsumer {
        #expect(history.accepts(schema, question.strategy, from: .region), "\(question)")
      }
    }
  }

  @Test(arguments: [UInt64(1)]) func mutatedDefinitionsGetConsistentVerdicts(seed: UInt64) throws {
    var random = SeededGenerator(seed: seed)
    func mutated(_ bytes: [UInt8]) -> [UInt8] {
      var bytes = bytes
      let place = Int.random(in: bytes.indices, using: &random)
      switch Int.random(in: 0..<4, using: &random) {
      case 0: bytes.remove(at: place)
      case 1: bytes[place] = .random(in: 0...255, using: &random)
      default: bytes[place] = bytes[Int.random(in: bytes.indices, using: &random)]
      }
      return bytes
    }
    for original in groups.sorted(by: { $0.key < $1.key }).flatMap(\.value) where !original.data.isEmpty {
      for _ in 0..<([.keyValue, .protobufNative].contains(original.type) ? 20 : 2) {
        var changed = original
        changed.data = mutated(original.data)
        let (before, after) = (SchemaHistory(of: [original]), SchemaHistory(of: [changed]))
        #expect(after.accepts(changed) && after.acceptsConsumer(changed))
        if ParsedSchema(changed).malformation != nil {
          #expect(before.accepts(changed, from: .region))
        } else if ParsedSchema(original).malformation == nil {
          #expect(before.accepts(changed, .backward) == after.accepts(original, .forward))
        }
        guard let json = KeyValueDefinition(binary: changed.data)?.json,
          let pair = KeyValueDefinition(json: mutated(Array(json.utf8)))
        else { continue }
        #expect(KeyValueDefinition(binary: pair.binary) == pair)
        #expect(KeyValueDefinition(json: Array(try #require(pair.json).utf8)) == pair)
      }
    }
  }
}

import Catalog
import LogModel

/// Reads what the copies of a namespace say about transactions.
struct EvidenceReader: Sendable {
  let namespace: NamespaceName
  let sites: [String: any RefillSite]

  func topics(in region: String) async throws -> [TopicName: TransactionEvidence] {
    var (all, page): ([TopicName: TransactionEvidence], [TopicName]) = ([:], [])
    repeat {
      page = try await sites[region]?.refillTopics(in: namespace, after: page.last).stored ?? []
      for topic in page { all[topic] = TransactionEvidence() }
    } while page.count == RefillListing.pageSize
    return all
  }

  /// Adds every page of each copy's answer.
  func ask(
    _ evidence: inout RefillVerdicts.Evidence,
    _ question: (TopicName, TransactionEvidence) -> TransactionEvidence.Question?
  ) async throws {
    for (region, copies) in evidence.sorted(by: { $0.key < $1.key }) {
      var steps: [RefillStep] = copies.sorted { $0.key < $1.key }.compactMap { topic, copy in
        question(topic, copy).map { RefillStep(topic, .examine(question: $0, after: .earliest)) }
      }
      while !steps.isEmpty {
        let answers: [RefillAnswer] = try await sites[region]?.require(steps, in: namespace, of: region) ?? []
        for (step, answer) in zip(exchange(&steps, with: []), answers) {
          guard let page = answer.evidence, case .examine(let asked, _) = step.action else { continue }
          evidence[region]?[step.topic]?.add(page: page)
          if let next = page.next { steps.append(RefillStep(step.topic, .examine(question: asked, after: next))) }
        }
      }
    }
  }
}

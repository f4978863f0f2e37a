import Broker
import Catalog
import Ownership

/// Sends the console's queries to the brokers that own the topics, and combines their answers.
struct RegionTopics: Sendable {
  /// The names are on the wire between brokers.
  enum Query: Codable, Sendable {
    case ranking(query: TopicRanking.Query)
    case facts(query: TopicFacts.Query)
    case messages(query: MessagePeek)
  }

  /// An error is part of the answer, so that it keeps its code.
  struct Answer: Codable, Sendable {
    var ranking: TopicRanking?
    var facts: [TopicFacts]?
    var messages: ListPage<MessagePreview>?
    var error: BrokerError?
  }

  /// It is read with GET, because the audit log records every POST.
  static let peerPath: String = "/meridian/v1/peer/topics"
  /// The names in one query. Even if every byte is escaped twice, they fit into the head of an HTTP request.
  private static let maximumNameBytes: Int = 8000

  let services: AdminServices
  private let own: OwnedTopics

  init(_ services: AdminServices) { (self.services, own) = (services, OwnedTopics(services: services)) }

  /// Answers for this broker only.
  func answer(_ query: Query) async -> Answer {
    do {
      switch query {
      case .ranking(let query): return Answer(ranking: try await own.ranking(query))
      case .facts(let query): return Answer(facts: try await own.facts(query))
      case .messages(let query): return Answer(messages: try await own.messages(query))
      }
    } catch {
      return Answer(error: (error as? PolicyError).map(BrokerError.init) ?? .wrap(error))
    }
  }

  func ranking(_ query: TopicRanking.Query) async -> (ranking: TopicRanking, problems: [String]) {
    let brokers: [BrokerSession?] = [nil] + (services.ownership?.others ?? [])
    let answers: [Answer] = await ask(brokers.map { ($0, .ranking(query: query)) }, timeout: .seconds(2))
    let parts: [TopicRanking] = answers.compactMap(\.ranking)
    return (
      TopicRanking(parts.flatMap(\.entries), omitted: parts.reduce(0) { $0 + $1.omitted }, limit: query.limit),
      answers.compactMap(\.error?.message)
    )
  }

  /// One element for each topic of the query, in its order.
  func facts(_ query: TopicFacts.Query) async throws -> (facts: [TopicFacts], problems: [String]) {
    var batches: [(owner: BrokerSession?, topics: [TopicName], bytes: Int)] = []
    for topic in query.topics {
      // Only a topic that is to be loaded is assigned an owner.
      let owner: BrokerSession? =
        query.loads ? try await services.ownership?.remoteOwner(of: topic) : services.ownership?.successor(of: topic)
      let bytes: Int = topic.description.utf8.count
      if let index = batches.lastIndex(where: { $0.owner?.broker == owner?.broker }),
        owner == nil || batches[index].bytes + bytes <= Self.maximumNameBytes
      {
        batches[index].topics.append(topic)
        batches[index].bytes += bytes
      } else {
        batches.append((owner, [topic], bytes))
      }
    }
    let queries: [(BrokerSession?, Query)] = batches.map { batch in
      var part: TopicFacts.Query = query
      part.topics = batch.topics
      return (batch.owner, .facts(query: part))
    }
    let answers: [Answer] = await ask(queries, timeout: .seconds(query.loads || query.findsBlockingMessages ? 5 : 2))
    let known: [TopicName: TopicFacts] = Dictionary(answers.flatMap { $0.facts ?? [] }.map { ($0.topic, $0) }) { $1 }
    let facts: [TopicFacts] = query.topics.map {
      known[$0] ?? TopicFacts(unknown: $0, to: query.to, services.policies, reason: "its broker did not answer")
    }
    return (facts, answers.compactMap(\.error?.message) + facts.compactMap(\.problem))
  }

  func messages(_ query: MessagePeek) async throws -> ListPage<MessagePreview> {
    let owner: BrokerSession? = try await services.ownership?.remoteOwner(of: query.topic)
    let answer: Answer = await ask(owner, .messages(query: query), timeout: .seconds(30))
    guard let page = answer.messages else {
      throw answer.error ?? BrokerError(.internalError, "The owner of \(query.topic) returned an empty response")
    }
    return page
  }

  private func ask(_ queries: [(BrokerSession?, Query)], timeout: Duration) async -> [Answer] {
    await queries.concurrentMap { broker, query in await ask(broker, query, timeout: timeout) }
  }

  /// - Parameter broker: nil for this broker.
  private func ask(_ broker: BrokerSession?, _ query: Query, timeout: Duration) async -> Answer {
    guard let broker, let forward = services.sources.linkInspection?.forward else { return await answer(query) }
    do {
      let text: String = String(decoding: try PolicyJSON.encode(query), as: UTF8.self)
      let body: [UInt8] = try await forward(broker, "GET", Self.peerPath, ["query": text], timeout)
      return try PolicyJSON.decode(Answer.self, from: body, what: "response from \(broker.broker)")
    } catch {
      return Answer(error: .wrap(error))
    }
  }
}

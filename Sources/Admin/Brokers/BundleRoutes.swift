import Bytes
import Catalog
import JSONCoding
import Ownership

/// Moving and splitting the bundles of a namespace.
struct BundleRoutes {
  private struct Positions: Encodable {
    var namespace: String
    var bundle: String
    var topicHashPositions: NameMap<UInt32> = [:]
  }

  var services: AdminServices

  func register(_ routes: inout RouteBuilder) {
    let one = "\(AdminRoutes.base)/namespaces/:tenant/:namespace"
    routes.put("\(one)/unload", needs: .operate) { try await unload($0, .whole) }
    routes.put("\(one)/:bundle/unload", needs: .operate) { try await unload($0, HashRange($0.parameter("bundle"))) }
    routes.put("\(one)/:bundle/split", needs: .operate) { try await split($0) }
    routes.delete("\(one)/:range", needs: .administer) { try await delete($0) }
    routes.get("\(one)/:bundle/topicHashPositions", needs: .administer) { request in
      let bundle = try await bundle(request)
      var topics: [TopicName] = []
      for name in request.queryList("topics") { topics += try await services.parts(of: TopicName(name)) }
      if topics.isEmpty { topics = try await services.broker.catalog.listTopics(in: bundle.namespace, mode: .all) }
      var answer = Positions(namespace: bundle.namespace.description, bundle: bundle.range.description)
      for topic in topics where bundle.contains(topic) {
        answer.topicHashPositions[topic.description] = topic.bundleHash
      }
      return try .json(answer)
    }
  }

  /// The bundle in the path, or the one with the most topics (`LARGEST`) or the most bytes a second (`HOT`).
  private func bundle(_ request: AdminRequest) async throws -> BundleName {
    let (namespace, text) = try (request.namespace, request.parameter("bundle"))
    let map = BundleMap(try await services.policies.policies(for: namespace).bundles)
    var weights: [HashRange: Double] = [:]
    switch text {
    case "LARGEST":
      for topic in try await services.broker.catalog.listTopics(in: namespace, mode: .all) {
        weights[map.range(of: topic.bundleHash), default: 0] += 1
      }
    case "HOT":
      for (topic, stats) in await services.statsByBroker().flatMap({ $0.topics ?? [:] })
      where topic.namespace == namespace {
        weights[map.range(of: topic.bundleHash), default: 0] += stats.msgThroughputIn + stats.msgThroughputOut
      }
    default:
      let range = try HashRange(text)
      try map.require(range)
      return BundleName(namespace, range)
    }
    return BundleName(namespace, weights.max { $0.value < $1.value }?.key ?? map.range(of: 0))
  }

  private func unload(_ request: AdminRequest, _ range: HashRange) async throws -> AdminResponse {
    let namespace = try request.namespace
    let map = BundleMap(try await services.policies.policies(for: namespace).bundles)
    // Pulsar's tools may name a broker by its URL.
    let broker = request.query["destinationBroker"]?.split(separator: "/").last.map(String.init)
    if let broker, !services.brokerNames.contains(broker) { throw BundleOwnership.unknown(broker) }
    let isOfWholeBundles =
      map.range(of: range.lower).lower == range.lower && map.range(of: range.upper - 1).upper == range.upper
    if let ownership = services.ownership, isOfWholeBundles {
      try await ownership.unload(BundleName(namespace, range), to: broker)
    } else {
      if broker != nil, !isOfWholeBundles { try map.require(range) }
      try await NamespaceRoutes.forEachTopic(in: namespace, range: range, services) {
        try await services.broker.operations.unloadTopic($0)
      }
    }
    return .noContent(
      warning: isOfWholeBundles
        ? nil : "\(range) is not a bundle of \(namespace): its topics were closed, but did not move")
  }

  /// As in Pulsar, this only closes the bundle's topics. The range stays in the namespace, and no message is deleted.
  private func delete(_ request: AdminRequest) async throws -> AdminResponse {
    let bundle: BundleName = try BundleName(request.namespace, HashRange(request.parameter("range")))
    try await BundleMap(services.policies.policies(for: bundle.namespace).bundles).require(bundle.range)
    let force: Bool = try request.flag("force")
    try await NamespaceRoutes.forEachTopic(in: bundle.namespace, range: bundle.range, services) { topic in
      guard force else { throw PolicyError(code: .notEmpty, "Cannot delete non empty bundle: it contains \(topic)") }
      try await services.broker.operations.unloadTopic(topic)
    }
    return .noContent
  }

  private func split(_ request: AdminRequest) async throws -> AdminResponse {
    let bundle = try await bundle(request)
    let (settings, unloads) = (services.configuration.balance, try request.flag("unload"))
    let name = request.query["splitAlgorithmName"] ?? ""
    guard let algorithm = name.isEmpty ? settings.splitAlgorithm : SplitAlgorithm(rawValue: name) else {
      let known = SplitAlgorithm.allCases.map(\.rawValue).joined(separator: ", ")
      throw PolicyError(.preconditionFailed, "Unsupported namespace bundle split algorithm \(name): expected \(known)")
    }
    var topics: [UInt32: Traffic] = [:]
    if algorithm == .topicCount {
      for topic in try await services.broker.catalog.listTopics(in: bundle.namespace, mode: .all)
      where bundle.contains(topic) {
        topics[topic.bundleHash] = Traffic(topics: 1)
      }
    } else if algorithm == .flow {
      if let redirect = try services.redirect(request, to: services.ownership?.watch.map.owner(of: bundle)) {
        return redirect
      }
      for (topic, traffic) in await services.sources.member?.handover.traffic() ?? [] where bundle.contains(topic) {
        topics[topic.bundleHash, default: Traffic()] += traffic
      }
    }
    let positions = algorithm == .positions ? try request.json([UInt32].self, "list of positions") : []
    let cuts = algorithm.cuts(of: bundle.range, topics: topics, limit: settings.bundleLimit, positions: positions)
    guard !cuts.isEmpty else {
      throw PolicyError(
        .preconditionFailed, "Split algorithm \(algorithm.rawValue) found no position at which to split \(bundle)")
    }
    try await services.policies.split(bundle, at: cuts)
    return unloads ? try await unload(request, bundle.range) : .noContent
  }
}

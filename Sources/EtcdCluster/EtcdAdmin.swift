import Bytes
import EventLoops
import HTTP
import Inputs
import MetadataStore
import Protobuf
import Transport

/// Inspects and repairs an etcd cluster. Unlike the metadata store, it addresses single members, and works without a quorum.
package actor EtcdAdmin {
  private typealias Endpoint = EtcdConfiguration.Endpoint
  private typealias Answer = Result<WireStatus, EtcdError>

  private enum Alarm: Int32 {
    case space = 1
    case corruption = 2
  }

  private let configuration: EtcdConfiguration
  private var clients: [Endpoint: GRPCClient] = [:]
  /// Where each member answered in the last view, by its ID.
  private var addresses: [String: Endpoint] = [:]

  init(_ configuration: EtcdConfiguration) { self.configuration = configuration }

  /// - Parameter url: a metadata store URL.
  package init(url: String, tls: EtcdConfiguration.TLS?, rules: TLSRules = TLSRules()) throws {
    var configuration: EtcdConfiguration = try EtcdConfiguration(
      url: String(url.trimmed.trimmingPrefix("metadata-store:")))
    configuration.tls = tls ?? configuration.tls
    configuration.tls?.rules = rules
    self.configuration = configuration
  }

  package func close() async {
    while let (_, client) = clients.popFirst() { await client.close() }
  }

  /// Throws if no member answers.
  package func view() async throws(EtcdError) -> EtcdView {
    var answers: [Endpoint: Answer] = await statuses(of: configuration.endpoints)
    let list: WireMemberList = try await call("Cluster/MemberList", WireEmpty(), at: Self.bestInformed(answers))
    func found(_ member: WireMember) -> (at: Endpoint, status: WireStatus)? {
      for case (let endpoint, .success(let status)) in answers where status.header.memberID == member.id {
        return (endpoint, status)
      }
      return nil
    }
    func endpoints(_ member: WireMember) -> [Endpoint] { member.clients.compactMap { EtcdURL($0)?.endpoint } }
    let unasked: [Endpoint] = list.members.filter { found($0) == nil }.flatMap(endpoints).filter { answers[$0] == nil }
    answers.merge(await statuses(of: unasked)) { _, new in new }

    var view = EtcdView(members: [])
    addresses = [:]
    for wire in list.members {
      var member = EtcdMember(
        id: String(wire.id, radix: 16), ownName: wire.name, peerURLs: wire.peers, clientURLs: wire.clients,
        isLearner: wire.isLearner)
      if let (endpoint, status) = found(wire) {
        addresses[member.id] = endpoint
        member.status = EtcdMember.Status(
          version: status.version, bytes: status.bytes, bytesInUse: status.bytesInUse, hasLeader: status.leader != 0,
          isLeader: status.leader == wire.id,
          appliedIndex: status.appliedIndex, revision: status.header.revision)
        if status.errors.contains(where: { $0.contains("NOSPACE") }) { view.hasSpaceAlarm = true }
        if status.errors.contains(where: { $0.contains("CORRUPT") }) { view.hasCorruptionAlarm = true }
      } else if case .failure(let error)? = endpoints(wire).first.flatMap({ answers[$0] }) {
        member.problem = error.description
      }
      view.members.append(member)
    }
    view.members.sort { $0.name < $1.name }
    return view
  }

  /// Gives a member a new identity, so that it can join without data. The others must not count on its votes or its log.
  package func replace(_ member: EtcdMember, in view: EtcdView) async throws {
    guard view.hasQuorum(without: member.id) else {
      throw EtcdError(
        "the members other than \(member.name) have no quorum; start them, or restore the metadata from a backup")
    }
    var request = WireMemberRemove()
    request.id = UInt64(member.id, radix: 16) ?? 0
    try await changeMembers("Cluster/MemberRemove", request, avoiding: member.id, isDoneIf: "not found")
    addresses[member.id] = nil
    do { try await add(peerURLs: member.peerURLs, avoiding: member.id) } catch {
      throw EtcdError(
        "removed \(member.name), but failed to add it again: \(error); empty its data directory, and start it with `meridian etcd run`"
      )
    }
  }

  func add(peerURLs: [String], avoiding id: String? = nil) async throws {
    var request = WireMemberAdd()
    request.peers = peerURLs
    try await changeMembers("Cluster/MemberAdd", request, avoiding: id, isDoneIf: "already exist")
  }

  /// Discards all history. Watches that are behind read their keys again.
  package func compact() async throws {
    let view: EtcdView = try await view()
    var request = WireCompaction()
    (request.revision, request.physical) = (view.members.compactMap(\.status?.revision).min() ?? 0, true)
    do throws(EtcdError) {
      let _: WireEmpty = try await call("KV/Compact", request, at: anyMember(), timeout: .seconds(600))
    } catch {
      if !error.description.contains("has been compacted") { throw error }
    }
  }

  /// Defragments one member at a time, the leader last, and only while all are up to date.
  package func defragment(onDone: @Sendable (_ name: String, _ before: Int64, _ after: Int64) -> Void) async throws {
    var view: EtcdView = try await settledView(attempts: 1)
    let isLeader: (EtcdMember) -> Bool = { $0.status?.isLeader == true }
    for member in view.members.filter({ !isLeader($0) }) + view.members.filter(isLeader) {
      guard let endpoint = addresses[member.id] else { throw EtcdError("member \(member.name) has left the cluster") }
      let _: WireEmpty = try await call("Maintenance/Defragment", WireEmpty(), at: endpoint, timeout: .seconds(600))
      view = try await settledView(attempts: 30)
      onDone(member.name, member.status?.bytes ?? 0, view.members.first { $0.id == member.id }?.status?.bytes ?? 0)
    }
  }

  /// Disarms the space alarms, unless a member is so full that the next writes would raise them again.
  package func disarmSpaceAlarm() async throws {
    for member in try await view().members {
      guard let status = member.status, let endpoint = addresses[member.id], let quota = try await quota(at: endpoint)
      else { continue }
      guard Double(status.bytes) < 0.95 * quota else {
        throw EtcdError(
          "member \(member.name) still uses \(status.bytes) bytes, which is at or near its quota; raise --quota-backend-bytes, or delete topics"
        )
      }
    }
    for id in try await members(with: .space) { try await disarm(.space, of: id) }
  }

  /// What to do about each corruption alarm.
  package func corruptionRemedies(in view: EtcdView) async throws -> [String] {
    try await members(with: .corruption).map { id -> String in
      if let name = view.member(withID: id)?.name {
        return "member \(name) has damaged data; run `meridian etcd replace \(name)`, and restart it"
      }
      return id == 0
        ? "etcd has not identified the damaged member; restore the metadata from a backup"
        : "the damaged member has been replaced; run `meridian etcd clear-alarm`"
    }
  }

  /// Disarms the corruption alarms of members that have left the cluster, which etcd would keep forever.
  package func disarmReplacedMembers(in view: EtcdView) async throws {
    for id in try await members(with: .corruption) where id != 0 && view.member(withID: id) == nil {
      try await disarm(.corruption, of: id)
    }
  }

  private func members(with alarm: Alarm) async throws -> [UInt64] {
    let list: WireAlarmList = try await call(
      "Maintenance/Alarm", WireAlarmRequest(), at: anyMember(), timeout: .seconds(10))
    return list.alarms.filter { $0.kind == alarm.rawValue }.map(\.memberID)
  }

  private func disarm(_ alarm: Alarm, of id: UInt64) async throws {
    var request = WireAlarmRequest()
    (request.action, request.memberID, request.kind) = (2, id, alarm.rawValue)
    let _: WireEmpty = try await call("Maintenance/Alarm", request, at: anyMember(), timeout: .seconds(10))
  }

  private func quota(at endpoint: Endpoint) async throws -> Double? {
    let url: EtcdURL? = EtcdURL("\(configuration.tls == nil ? "http" : "https")://\(endpoint)")
    let text: [UInt8] = try await url?.get("/metrics", tls: configuration.tls ?? .init(), timeout: .seconds(10)) ?? []
    let name: [UInt8] = Array("etcd_server_quota_backend_bytes ".utf8)
    let line: ArraySlice<UInt8>? = text.split(separator: 10).first { $0.starts(with: name) }
    return line.flatMap { Double(String(decoding: $0.dropFirst(name.count), as: UTF8.self)) }.flatMap {
      $0 > 0 ? $0 : nil
    }
  }

  private func settledView(attempts: Int) async throws -> EtcdView {
    let view: EtcdView = try await view()
    guard let obstacle = view.obstacleToDefragmenting else { return view }
    guard attempts > 1 else { throw EtcdError("cannot defragment until every member is up to date; \(obstacle)") }
    try await pause(for: .seconds(1))
    return try await settledView(attempts: attempts - 1)
  }

  /// etcd refuses a change until its members have been connected for five seconds.
  /// - Parameter reply: part of the error that shows that an earlier attempt took effect.
  private func changeMembers(_ method: String, _ request: some Message, avoiding id: String?, isDoneIf reply: String)
    async throws
  {
    let deadline: NIODeadline = .now() + .seconds(45)
    while true {
      do throws(EtcdError) {
        let _: WireEmpty = try await call(method, request, at: anyMember(except: id), timeout: .seconds(10))
        return
      } catch {
        if error.description.contains("etcdserver: "), error.description.contains(reply) { return }
        if error.isDenied || .now() > deadline { throw error }
      }
      try await pause(for: .seconds(1))
    }
  }

  private func anyMember(except id: String? = nil) throws(EtcdError) -> Endpoint {
    guard let found = addresses.filter({ $0.key != id }).randomElement() else {
      throw EtcdError("no etcd member answers")
    }
    return found.value
  }

  private static func bestInformed(_ answers: [Endpoint: Answer]) throws(EtcdError) -> Endpoint {
    var best: (endpoint: Endpoint, index: UInt64)?
    var errors: [EtcdError] = []
    for (endpoint, answer) in answers {
      switch answer {
      case .success(let status): if status.appliedIndex >= best?.index ?? 0 { best = (endpoint, status.appliedIndex) }
      case .failure(let error): errors.append(error)
      }
    }
    guard let best else {
      throw EtcdError(
        "no etcd member answers: " + errors.map(\.description).sorted().joined(separator: "; "),
        isDenied: errors.contains(where: \.isDenied))
    }
    return best.endpoint
  }

  private func statuses(of endpoints: [Endpoint]) async -> [Endpoint: Answer] {
    let answers: [Answer] = await endpoints.concurrentMap { await self.status(at: $0) }
    return Dictionary(zip(endpoints, answers)) { first, _ in first }
  }

  private func status(at endpoint: Endpoint) async -> Answer {
    do { return .success(try await call("Maintenance/Status", WireEmpty(), at: endpoint)) } catch {
      return .failure(error)
    }
  }

  private func call<Response: Message>(
    _ method: String, _ request: some Message, at endpoint: Endpoint, timeout: TimeAmount = .seconds(2)
  ) async throws(EtcdError) -> Response {
    do {
      var bytes = ByteBuffer()
      try request.serialize(into: &bytes)
      return try await Response(
        serializedBytes: client(for: endpoint).unary("/etcdserverpb." + method, bytes, timeout: timeout))
    } catch let error as GRPCError {
      // The next connection reads the certificates again, which may have been renewed.
      if error.code == .unavailable { await clients.removeValue(forKey: endpoint)?.close() }
      let isDenied: Bool =
        [.permissionDenied, .unauthenticated].contains(error.code) || error.message.contains("permission denied")
      throw EtcdError(
        error.message.hasPrefix("\(endpoint)") ? error.message : "\(endpoint): \(error.message)", isDenied: isDenied)
    } catch {
      throw EtcdError("\(endpoint): \(ErrorText.describe(error))")
    }
  }

  private func client(for endpoint: Endpoint) async throws -> GRPCClient {
    if let known = clients[endpoint] { return known }
    var member = GRPCClient.Configuration(host: endpoint.host, port: endpoint.port)
    member.tls = try await configuration.tls?.context(protocols: ["h2"])
    let client: GRPCClient = clients[endpoint] ?? GRPCClient(member, on: MultiThreadedEventLoopGroup.singleton.next())
    clients[endpoint] = client
    return client
  }
}

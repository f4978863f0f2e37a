import Bytes
import Commands
import Credentials
import EventLoops
import HTTP
import Inputs
import JSONCoding
import Transport

/// The API server of the cluster that this process runs in, as its pod's service account.
struct KubernetesAPI {
  struct Options: ParsableArguments {
    @Option(help: ArgumentHelp("Directory with the service account's token, ca.crt and namespace.", valueName: "dir"))
    var serviceAccount: PathArgument = PathArgument("/var/run/secrets/kubernetes.io/serviceaccount")
  }

  enum Resource: String {
    case pods, deployments
    case claims = "persistentvolumeclaims"
    case statefulSets = "statefulsets"
  }

  private static let attempts: Int = 6
  private static let patience: TimeAmount = .seconds(15)

  let namespace: String
  private let host: String
  private let port: Int
  private let directory: String
  private let tls: TLSContext

  init(_ options: Options) throws {
    guard let host = Arguments.environment("KUBERNETES_SERVICE_HOST"),
      let port = Arguments.environment("KUBERNETES_SERVICE_PORT").flatMap({ Int($0) }), (1...65_535).contains(port)
    else {
      throw CommandFailure("this command runs in a pod: it needs KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT")
    }
    (self.host, self.port, directory) = (host, port, options.serviceAccount.path)
    namespace = String(try TextFile.read(directory + "/namespace").trimmed)
    tls = try TLSContext(TLSConfiguration(trustRootsFile: directory + "/ca.crt"), role: .client)
  }

  /// The object at a path below `/api/v1/`; nil if there is none.
  func get(_ path: String) async throws -> JSONValue? {
    let (status, body) = try await send("GET", path, nil)
    if status == 404, body["reason"] == .string("NotFound") { return nil }
    guard status == 200, body["metadata"] != .null else { throw Self.failure("GET", path, status, body) }
    return body
  }

  /// Creates or replaces an object. False if somebody else was first.
  func write(_ method: String, _ path: String, _ object: JSONValue) async throws -> Bool {
    let (status, body) = try await send(method, path, JSON.encode(object))
    guard status == 409 || (200..<300).contains(status) else { throw Self.failure(method, path, status, body) }
    return status != 409
  }

  /// Sets an annotation of a StatefulSet in the pod's namespace, if the StatefulSet exists.
  func annotate(statefulSet name: String, _ key: String, _ value: String) async throws {
    try await patch(
      .statefulSets, name, .object(["metadata": .object(["annotations": .object([key: .string(value)])])]))
  }

  /// Merges `changes` into an object, if it exists.
  func patch(_ resource: Resource, _ name: String, _ changes: JSONValue, dryRun: Bool = false) async throws {
    let path: String = path(resource, name)
    let (status, body) = try await send("PATCH", path + (dryRun ? "?dryRun=All" : ""), JSON.encode(changes))
    guard status == 200 || status == 404 && body["reason"] == .string("NotFound") else {
      throw Self.failure("PATCH", path, status, body)
    }
  }

  /// Deletes an object, but not a successor with the same name. A StatefulSet leaves its pods running.
  func delete(_ resource: Resource, _ name: String, uid: String) async throws {
    let options: JSONValue = .object([
      "preconditions": .object(["uid": .string(uid)]),
      "propagationPolicy": .string(resource == .statefulSets ? "Orphan" : "Background"),
    ])
    let (status, body) = try await send("DELETE", path(resource, name), JSON.encode(options))
    guard [200, 202, 404, 409].contains(status) else {
      throw Self.failure("DELETE", path(resource, name), status, body)
    }
  }

  /// The job's deadline limits the wait.
  func awaitDeletion(_ resource: Resource, _ name: String, uid: String) async throws {
    while try await get(path(resource, name))?["metadata"]["uid"].text == uid { try await pause(for: .seconds(1)) }
  }

  /// The pods in the namespace that match a label selector.
  func pods(_ selector: String) async throws -> [JSONValue] {
    try await get("\(collection(.pods))?labelSelector=\(AdminSession.escape(selector))")?["items"].array ?? []
  }

  /// The number of pods that a StatefulSet in the pod's namespace is set to; 0 if there is none.
  func replicas(ofStatefulSet name: String) async throws -> Int {
    Int(try await get(path(.statefulSets, name))?["spec"]["replicas"].integerValue ?? 0)
  }

  func path(_ resource: Resource, _ name: String) -> String { "\(collection(resource))/\(AdminSession.escape(name))" }

  private func collection(_ resource: Resource) -> String {
    let group: String = resource == .pods || resource == .claims ? "/api/v1" : "/apis/apps/v1"
    return "\(group)/namespaces/\(AdminSession.escape(namespace))/\(resource.rawValue)"
  }

  private static func failure(_ method: String, _ path: String, _ status: Int, _ body: JSONValue) -> CommandFailure {
    let message: String = body["message"] == .null ? "" : ": \(body["message"].text)"
    return CommandFailure("Kubernetes answered \(method) \(path) with status \(status)\(message)")
  }

  /// Every request may be repeated: a write that did arrive the first time is a conflict the second time.
  private func send(_ method: String, _ path: String, _ body: [UInt8]?) async throws -> (Int, JSONValue) {
    var attempt: Int = 1
    while true {
      // The kubelet replaces the token while a long command runs.
      let token: String = String(try TextFile.read(directory + "/token").trimmed)
      do {
        let answer: HTTPAnswer = try await exchange(method, path, body, token: token)
        let status: Int = answer.head.status
        if status != 429 && status < 500 || attempt == Self.attempts {
          return (status, (try? JSON.decode(JSONValue.self, from: Array(answer.body.readableBytesView))) ?? .null)
        }
      } catch {
        guard attempt < Self.attempts, !(error is TLSError) else {
          throw CommandFailure(
            "cannot reach the Kubernetes API at \(HostText(host: host, port: port)): \(ErrorText.describe(error))")
        }
      }
      try await pause(for: .milliseconds(250 << attempt))
      attempt += 1
    }
  }

  private func exchange(_ method: String, _ path: String, _ body: [UInt8]?, token: String) async throws -> HTTPAnswer {
    let connection: HTTPClientConnection = try await .connect(
      host: host, port: port, tls: tls, on: MultiThreadedEventLoopGroup.singleton.next(), timeout: Self.patience,
      maximumAnswer: 8 << 20)
    let alarm: Scheduled<Void> = connection.eventLoop.scheduleTask(in: Self.patience) { connection.close() }
    defer {
      alarm.cancel()
      connection.close()
    }
    var fields: [(String, String)] = [
      ("Host", "\(HostText(host: host, port: port))"), ("Accept", "application/json"), ("User-Agent", "meridian"),
      ("Authorization", "Bearer \(token)"),
    ]
    let type: String = method == "PATCH" ? "application/merge-patch+json" : "application/json"
    let target: String = path.hasPrefix("/") ? path : "/api/v1/" + path
    if let body { fields += [("Content-Type", type), ("Content-Length", "\(body.count)")] }
    return try await connection.send(
      HTTPRequestHead(method: method, target: target, headers: HTTPHeaders(fields)),
      body: body.map { ByteBuffer(bytes: $0) })
  }
}

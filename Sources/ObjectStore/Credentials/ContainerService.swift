import Inputs

/// The service that gives a container its role: an ECS task role, or EKS Pod Identity.
struct ContainerService: Sendable {
  private static let taskHost: String = "169.254.170.2"
  /// The agents of ECS and EKS.
  private static let agentHosts: Set<String> = [taskHost, "169.254.170.23", "fd00:ec2::23"]

  /// Without a path.
  let endpoint: Endpoint
  /// The path and query, exactly as the variable has them.
  let target: String
  private let tokenFile: String?
  private let token: String?

  /// Returns nil unless the platform has set its variables. No address is tried on the chance that it answers.
  init?(environment: [String: String]) throws(ObjectStoreError) {
    let relative: String? = environment["AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"]
    guard relative?.hasPrefix("/") != false else {
      throw ObjectStoreError(.invalid, "invalid AWS_CONTAINER_CREDENTIALS_RELATIVE_URI: expected a path")
    }
    guard
      let url = relative.map({ "http://\(Self.taskHost)\($0)" }) ?? environment["AWS_CONTAINER_CREDENTIALS_FULL_URI"]
    else { return nil }
    let start: String.Index = url.firstRange(of: "://")?.upperBound ?? url.startIndex
    let end: String.Index = url[start...].firstIndex { $0 == "/" || $0 == "?" } ?? url.endIndex
    let server: Endpoint = try Endpoint(String(url[..<end]))
    // The request contains a token, and the response a secret.
    guard server.isTLS || server.isLoopback || Self.agentHosts.contains(IPAddressText.canonical(server.host) ?? "")
    else {
      throw ObjectStoreError(
        .invalid,
        "invalid AWS_CONTAINER_CREDENTIALS_FULL_URI \(server): expected HTTPS, loopback, or the agent of ECS or EKS")
    }
    endpoint = server
    target = (url[end...].hasPrefix("/") ? "" : "/") + String(url[end...])
    tokenFile = environment["AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"]
    token = environment["AWS_CONTAINER_AUTHORIZATION_TOKEN"]
  }

  /// The file is read each time, because Kubernetes rotates it.
  func authorization() async throws -> String? {
    var text: String? = token
    if let tokenFile { text = String(try await CredentialsFile.read(tokenFile).trimmed) }
    guard text?.hasControlCharacters != true else {
      throw ObjectStoreError(.denied, "invalid container authorization token: expected one line")
    }
    return text
  }
}

import Commands
import Inputs
import JSONCoding

/// `meridian kubernetes volumes`: Kubernetes refuses every change to a StatefulSet's `volumeClaimTemplates`.
struct KubernetesVolumesCommand: AsyncParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "volumes", abstract: "Enlarge the volumes of StatefulSets.",
    discussion: """
      If a size has grown, the command expands the claims and deletes the StatefulSet without its pods, so that Helm \
      creates it with the new size. It refuses a smaller size, another storage class, and a claim that cannot expand.

      Example: meridian kubernetes volumes us-meridian-bookie/data/4/200Gi/fast
      """)

  private struct Volume {
    let statefulSet: String
    let template: String
    let claims: [String]
    let size: String
    let bytes: Double
    let storageClass: JSONValue

    init(_ text: String) throws {
      let parts: [String] = text.split(separator: "/", omittingEmptySubsequences: false).map(String.init)
      guard parts.count == 5, !parts.prefix(2).contains(""), let pods = Int(parts[2]), (1...10_000).contains(pods),
        let bytes = Self.bytes(parts[3])
      else { throw ValidationError("invalid volume \(text.shown): expected e.g. us-meridian-bookie/data/4/200Gi/fast") }
      (statefulSet, template, size, self.bytes) = (parts[0], parts[1], parts[3], bytes)
      claims = (0..<pods).map { "\(parts[1])-\(parts[0])-\($0)" }
      storageClass = parts[4].isEmpty ? .null : .string(parts[4] == "-" ? "" : parts[4])
    }

    /// Reads a Kubernetes quantity. The API server respells them, such as 1.5Gi as 1536Mi.
    static func bytes(_ quantity: String) -> Double? {
      let units: [Substring: Double] = [
        "m": 1e-3, "": 1, "k": 1e3, "M": 1e6, "G": 1e9, "T": 1e12, "P": 1e15, "E": 1e18,
        "Ki": 0x1p10, "Mi": 0x1p20, "Gi": 0x1p30, "Ti": 0x1p40, "Pi": 0x1p50, "Ei": 0x1p60,
      ]
      let digits: Substring = quantity.prefix { "0123456789.".contains($0) }
      guard let number = Double(digits), let unit = units[quantity.dropFirst(digits.count)] else { return nil }
      return (number * unit).rounded()
    }
  }

  @Argument(help: "Volumes, as STATEFULSET/TEMPLATE/PODS/SIZE/CLASS. CLASS is empty for the default, or - for none.")
  var volumes: [String] = []
  @Flag(help: "Check, and change nothing.") var dryRun: Bool = false
  @OptionGroup var cluster: KubernetesAPI.Options

  func validate() throws {
    guard try !volumes.map(Volume.init).isEmpty else { throw ValidationError("specify at least one volume") }
  }

  func run() async throws {
    let api: KubernetesAPI = try KubernetesAPI(cluster)
    var growing: [Volume] = []
    var uids: [String: String] = [:]
    for volume in try volumes.map(Volume.init) {
      guard let found = try await api.get(api.path(.statefulSets, volume.statefulSet)), try grows(volume, in: found)
      else { continue }
      try await expand(volume, api, dryRun: true)
      growing.append(volume)
      uids[volume.statefulSet] = found["metadata"]["uid"].text
    }
    guard !dryRun else { return }
    for volume in growing { try await expand(volume, api, dryRun: false) }
    for (name, uid) in uids {
      try await api.delete(.statefulSets, name, uid: uid)
      // It exists until its pods are released, and Helm would try to change it.
      try await api.awaitDeletion(.statefulSets, name, uid: uid)
    }
  }

  private func grows(_ volume: Volume, in statefulSet: JSONValue) throws -> Bool {
    let templates: [JSONValue] = statefulSet["spec"]["volumeClaimTemplates"].array
    guard let spec = templates.first(where: { $0["metadata"]["name"].text == volume.template })?["spec"] else {
      throw refusal(volume, "the StatefulSet has no such volume")
    }
    guard spec["storageClassName"] == volume.storageClass else {
      throw refusal(volume, "a volume keeps its storage class")
    }
    let size: String = spec["resources"]["requests"]["storage"].text
    guard let bytes = Volume.bytes(size), bytes <= volume.bytes else {
      throw refusal(volume, "a volume cannot shrink from \(size) to \(volume.size)")
    }
    return bytes < volume.bytes
  }

  private func expand(_ volume: Volume, _ api: KubernetesAPI, dryRun: Bool) async throws {
    let resources: JSONValue = .object(["requests": .object(["storage": .string(volume.size)])])
    for name in volume.claims {
      guard let claim = try await api.get(api.path(.claims, name)),
        Volume.bytes(claim["spec"]["resources"]["requests"]["storage"].text) ?? 0 < volume.bytes
      else { continue }
      do {
        try await api.patch(.claims, name, .object(["spec": .object(["resources": resources])]), dryRun: dryRun)
      } catch { throw refusal(volume, "\(error)") }
      if !dryRun { print("\(name) now requests \(volume.size)") }
    }
  }

  private func refusal(_ volume: Volume, _ reason: String) -> CommandFailure {
    CommandFailure(lines: [
      "cannot change the volume \(volume.template) of \(volume.statefulSet): \(reason)",
      "Restore the value. To apply it to new volumes only, run `kubectl delete statefulset \(volume.statefulSet) "
        + "--cascade=orphan`, and upgrade again.",
    ])
  }
}

import AdminClient
import Bytes
import Credentials
import EventLoops
import JSONCoding
import MeshHealth
import MeshOperations

/// The diagnostics of all regions as a tar archive. Every file passes through one `Redactor`.
package struct DebugBundle: Sendable {
  /// How much has been collected.
  package struct Progress: Sendable {
    package var requests: Int = 0
    /// The regions and reports that are not finished.
    package var pending: [String]
  }

  /// Redacted, like its copy in the archive.
  package let manifest: BundleManifest
  package let tar: [UInt8]

  /// Asks all regions in parallel.
  /// - Parameters:
  ///   - directory: the archive's top-level directory.
  ///   - metricsLimit: the most bytes of metrics to keep for each broker.
  ///   - report: called on any thread, one call at a time.
  package static func collect(
    from mesh: MeshClient, directory: String, version: String, metricsLimit: Int,
    report: @escaping @Sendable (Progress) -> Void
  ) async throws -> DebugBundle {
    let startMs: Int64 = WallClock.nowMs()
    let names: [String] = mesh.regions.map(name(of:))
    let progress: NIOLockedValueBox<Progress> = NIOLockedValueBox(Progress(pending: names + ["doctor"]))
    @Sendable func update(_ change: (inout Progress) -> Void) {
      progress.withLockedValue {
        change(&$0)
        report($0)
      }
    }
    update { _ in }
    async let overview: (lag: MeshLag, items: [BundleItem]) = overview(of: mesh)
    let paths: [TarArchive.Path] = (TarArchive.Path.top / "regions").children(names)
    let regions: [(region: BundleManifest.Region, items: [BundleItem])] = await Array(names.indices).concurrentMap {
      index in
      defer { update { $0.pending.removeAll { $0 == names[index] } } }
      return await RegionCollector(mesh: mesh, index: index, directory: paths[index], metricsLimit: metricsLimit) {
        update { $0.requests += 1 }
      }.collect(name: names[index])
    }
    let (lag, items) = try await overview
    update { $0.pending = [] }
    let known: Set<String> = Set(lag.regions.map(\.name) + lag.links.map(\.lag.to))
    let others: [BundleManifest.Region] = known.subtracting(lag.regions.filter(\.wasAsked).map(\.name)).sorted().map {
      .init(name: $0, status: .notAsked, reason: "Add its --context or --admin-url to collect its files.")
    }
    let manifest: BundleManifest = BundleManifest(
      createdAtMs: startMs, createdBy: version, isComplete: regions.allSatisfy { $0.region.status == .complete },
      regions: regions.map(\.region) + others, files: items.map(\.entry))
    return try DebugBundle(
      manifest, items + regions.flatMap(\.items), directory: directory, redactor: await redactor(for: mesh.regions))
  }

  private init(_ manifest: BundleManifest, _ items: [BundleItem], directory: String, redactor: Redactor) throws {
    let index: JSONValue = try JSONValue(parsing: JSON.encode(manifest))
    let items: [BundleItem] = [BundleItem(.top / "manifest.json", .json(index))] + items
    var redactor: Redactor = redactor
    for case .json(let value)? in items.map(\.content) { redactor.learn(from: value) }
    var archive: TarArchive = TarArchive(directory: directory, modifiedAtMs: manifest.createdAtMs)
    for item in items {
      switch item.content {
      case .json(let value)?:
        let text: String = String(decoding: try JSON.encode(redactor.redact(value), isIndented: true), as: UTF8.self)
        try archive.add(Array((text.printableJSON + "\n").utf8), at: item.path)
      case .text(let text)?: try archive.add(redactor.redact(lines: text), at: item.path)
      case .metrics(let text)?:
        var metrics: MetricsRedactor = MetricsRedactor(redactor)
        try archive.add(metrics.redact(text), at: item.path)
      case nil: break
      }
    }
    tar = archive.bytes
    self.manifest = manifest.redacted(by: redactor)
  }

  /// The context's name, or else the host and port.
  private static func name(of region: RegionEndpoint) -> String {
    region.name
      ?? String(
        region.adminURL.split(separator: "@").last?.split(separator: "://").last?.prefix { !"/?".contains($0) } ?? "")
  }

  /// Knows the command's own credentials, because a gateway's error page can quote them.
  private static func redactor(for regions: [RegionEndpoint]) async -> Redactor {
    let proofs: [Proof?] = await regions.concurrentMap { try? await $0.identity.credential?.proof() }
    return proofs.reduce(into: Redactor()) { $0.learn(secret: $1?.secret ?? "") }
  }

  /// The output of `lag`, `links list` and `doctor`.
  private static func overview(of mesh: MeshClient) async throws -> (lag: MeshLag, items: [BundleItem]) {
    async let survey: LinkSurvey = LinkInspector(mesh).survey()
    async let checks: [DoctorRow] = Doctor(mesh, listener: nil, isStrict: false).run()
    let lag: MeshLag = await mesh.collector().collect(withSubscriptions: true) { WallClock.nowMs() }
    let links: LinkSurvey = await survey
    let findings: [DoctorRow] = await checks
    // No text is wrapped, because a secret that spans two lines would not be recognized.
    let style: LagScreen.Style = .init(color: false, unicode: false, namespaces: 100, history: true, columns: nil)
    let doctor: [String] = findings.flatMap { finding -> [String] in
      let line: String = "[\(finding.status.rawValue)] \(finding.of), \(finding.check): \(finding.found)"
      return [line] + [finding.advice, finding.hint].compactMap { $0.map { "    " + $0 } }
    }
    let files: [(name: String, content: BundleItem.Content)] = [
      ("lag.txt", .init(lines: LagScreen(lag: lag, verdict: lag.verdict(), style: style).lines)),
      ("lag.json", try .init(encoding: LagDocument(lag: lag, verdict: lag.verdict()))),
      ("links.json", try .init(encoding: links)),
      ("doctor.txt", .init(lines: doctor.map(\.printable))), ("doctor.json", try .init(encoding: findings)),
    ]
    return (lag, files.map { BundleItem(.top / $0.name, $0.content) })
  }
}

extension BundleManifest {
  fileprivate func redacted(by redactor: Redactor) -> BundleManifest {
    func redact(_ text: inout String?) { text = text.map { redactor.redact($0) } }
    var copy: BundleManifest = self
    for region in regions.indices {
      redact(&copy.regions[region].adminUrl)
      redact(&copy.regions[region].reason)
      for file in regions[region].files.indices { redact(&copy.regions[region].files[file].reason) }
    }
    return copy
  }
}

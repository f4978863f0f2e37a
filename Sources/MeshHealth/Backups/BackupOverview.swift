/// The backups in the console's overview and on a namespace's page.
package struct BackupOverview: Encodable {
  private static let listed: Int = 10

  let count: Int
  /// The most urgent ones.
  let backups: [BackupHealth]

  init?(_ all: [BackupHealth]) {
    guard !all.isEmpty else { return nil }
    (count, backups) = (all.count, Array(all.prefix(Self.listed)))
  }

  /// - Parameter regions: those of the namespace, because unrelated regions can have one of the same name.
  package init?(of namespace: String, in regions: [String], members: [MeshView.Member], showsErrors: Bool) {
    let own: [BackupHealth] = BackupHealth.all(in: members).filter {
      $0.report.namespace == namespace && regions.contains($0.region)
    }
    self.init(showsErrors ? own : own.map(\.withoutErrors))
  }
}

import AdminAPI
import CBuildInfo

/// The release and the commit of this binary.
package enum Version {
  /// What `--version` prints. Packaging scripts take the second word as the version.
  package static var line: String {
    let commit = String(cString: meridian_build_commit())
    return "meridian \(Release.version) (commit \(commit.isEmpty ? "unknown" : commit))"
  }
}

import Foundation
import PackagePlugin

/// A build plugin that compiles the files in a target's `Assets` directory into its function `embeddedAssets()`.
///
/// SwiftPM's `embedInCode` writes an array element for each byte, which is slow to compile. These are string literals, and
/// they are in a function body, so a changed file does not change the module's interface or recompile its importers.
@main
struct EmbedAssets: BuildToolPlugin {
  /// A shell script, so that the build has no tool to compile first. Its arguments are the output and the inputs.
  private static let script: String = #"""
    set -e
    exec >"$1"
    shift
    echo 'func embeddedAssets() -> [(name: String, base64: String)] { ['
    for file; do
      printf '("%s", "' "${file##*/}"
      base64 -w0 "$file"
      echo '"),'
    done
    echo '] }'
    """#

  func createBuildCommands(context: PluginContext, target: any Target) throws -> [Command] {
    let directory: URL = target.directoryURL.appending(path: "Assets")
    var files: [URL] = []
    for name in try FileManager.default.contentsOfDirectory(atPath: directory.path).sorted() {
      // Editors leave these behind.
      if name.hasPrefix(".") || name.hasPrefix("#") || name.hasSuffix("~") { continue }
      if !name.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || "._-".contains($0)) }) {
        Diagnostics.error("invalid asset name \"\(name)\": expected ASCII letters, digits, '.', '_' and '-'")
      }
      files.append(directory.appending(path: name))
    }
    let output: URL = context.pluginWorkDirectoryURL.appending(path: "EmbeddedAssets.swift")
    return [
      .buildCommand(
        displayName: "Embedding the assets of \(target.name)", executable: URL(filePath: "/bin/sh"),
        arguments: ["-c", Self.script, "sh", output.path] + files.map(\.path), inputFiles: files, outputFiles: [output])
    ]
  }
}

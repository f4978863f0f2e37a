import Commands
import MeshOperations

/// Ends a command with an error message; the exit code is 1.
package struct CommandFailure: MultilineError, CustomStringConvertible {
  package let lines: [String]

  package var description: String { lines.joined(separator: " ") }

  package init(_ description: String) {
    lines = [description]
  }

  package init(lines: [String]) {
    self.lines = lines
  }
}

extension MeshError: MultilineError {}

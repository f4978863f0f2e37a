/// Why a mesh command cannot do what it was asked: what, where, and what to do.
public struct MeshError: Error, CustomStringConvertible, Sendable, Equatable {
  /// The lines of the message, not yet escaped.
  public let lines: [String]
  /// Whether a region answered with 409.
  var isConflict: Bool = false
  /// Whether a region answered with 405.
  var isUnsupported: Bool = false

  /// The message on one line.
  public var description: String { lines.joined(separator: " ") }

  /// An error with its sentence.
  public init(_ description: String) { lines = [description] }

  package init(lines: [String]) { self.lines = lines }
}

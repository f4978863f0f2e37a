import Bytes

/// Writes what happens, for people to read, to a `LogHandler`.
///
/// A value: a copy has its own level and metadata. A message whose level is off costs one comparison; neither its text nor its
/// metadata are made.
public struct Logger: Sendable {
  /// Facts that belong to a message, by name.
  public typealias Metadata = [String: String]

  private struct Source {
    let label: String
    let handler: any LogHandler
    /// Facts that every message of this logger has.
    var metadata: Metadata = [:]
  }

  @Boxed private var source: Source
  /// The lowest level that is written.
  public var logLevel: Level
  /// What the messages come from, such as the name of a region.
  public var label: String { source.label }

  /// A logger that writes where `LoggingSystem` says.
  public init(label: String) {
    self.init(label: label, factory: LoggingSystem.factory)
  }

  /// A logger that writes to the handler that `factory` makes for its label.
  public init(label: String, factory: (String) -> any LogHandler) {
    let handler = factory(label)
    _source = Boxed(Source(label: label, handler: handler))
    logLevel = handler.initialLevel
  }

  /// A fact that every message of this logger has from now on. A message's own fact of the same name beats it.
  public subscript(metadataKey key: String) -> String? {
    get { source.metadata[key] }
    set { source.metadata[key] = newValue }
  }

  /// Writes a message if its level is on.
  /// - Parameter file: names the module that the message comes from.
  @inlinable
  public func log(
    level: Level, _ message: @autoclosure () -> String, metadata: @autoclosure () -> Metadata = [:],
    file: String = #fileID
  ) {
    guard level >= logLevel else { return }
    write(level, message(), metadata(), file)
  }

  @usableFromInline
  func write(_ level: Level, _ message: String, _ own: Metadata, _ file: String) {
    source.handler.log(
      Entry(
        level: level, label: label, message: message, metadata: source.metadata.merging(own) { $1 },
        source: String(file.prefix { $0 != "/" })))
  }
}

extension Logger {
  /// Writes a message that helps to follow every step.
  @inlinable
  public func trace(
    _ message: @autoclosure () -> String, metadata: @autoclosure () -> Metadata = [:], file: String = #fileID
  ) {
    log(level: .trace, message(), metadata: metadata(), file: file)
  }

  /// Writes a message that helps to find a fault.
  @inlinable
  public func debug(
    _ message: @autoclosure () -> String, metadata: @autoclosure () -> Metadata = [:], file: String = #fileID
  ) {
    log(level: .debug, message(), metadata: metadata(), file: file)
  }

  /// Writes a message about the ordinary course of things.
  @inlinable
  public func info(
    _ message: @autoclosure () -> String, metadata: @autoclosure () -> Metadata = [:], file: String = #fileID
  ) {
    log(level: .info, message(), metadata: metadata(), file: file)
  }

  /// Writes a message about something rare that is in order.
  @inlinable
  public func notice(
    _ message: @autoclosure () -> String, metadata: @autoclosure () -> Metadata = [:], file: String = #fileID
  ) {
    log(level: .notice, message(), metadata: metadata(), file: file)
  }

  /// Writes a message about something that went wrong and is dealt with.
  @inlinable
  public func warning(
    _ message: @autoclosure () -> String, metadata: @autoclosure () -> Metadata = [:], file: String = #fileID
  ) {
    log(level: .warning, message(), metadata: metadata(), file: file)
  }

  /// Writes a message about something that failed.
  @inlinable
  public func error(
    _ message: @autoclosure () -> String, metadata: @autoclosure () -> Metadata = [:], file: String = #fileID
  ) {
    log(level: .error, message(), metadata: metadata(), file: file)
  }

  /// Writes a message about something that somebody has to look at now.
  @inlinable
  public func critical(
    _ message: @autoclosure () -> String, metadata: @autoclosure () -> Metadata = [:], file: String = #fileID
  ) {
    log(level: .critical, message(), metadata: metadata(), file: file)
  }
}

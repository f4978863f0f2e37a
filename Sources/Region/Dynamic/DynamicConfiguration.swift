import Admin
import Catalog
import EventLoops
import Inputs
import MetadataStore
import Telemetry

/// Stores the region's ``DynamicSettings`` in the metadata store, and keeps one broker up to date with them. Thread-safe.
final class DynamicConfiguration: DynamicSettingsAuthority {
  typealias Observer = @Sendable (StandaloneConfiguration) async -> Void

  /// Each setting has its own record, so concurrent changes do not conflict, and a damaged record affects no other setting.
  static let prefix: String = "/region/configuration/"

  private struct State {
    var current: StandaloneConfiguration
    var values: [String: String] = [:]
    var observer: Observer?
  }

  /// The configuration file and the flags.
  let base: StandaloneConfiguration
  private let metadata: any MetadataStore
  private let logger: Logger
  private let state: NIOLockedValueBox<State>
  /// Keeps an older read from being applied after a newer one.
  private let reloads: ConcurrencyLimit = ConcurrencyLimit(1)

  /// Reads the stored values. This must precede the loading of topics: the file may have a shorter retention, for example.
  init(over base: StandaloneConfiguration, metadata: any MetadataStore, logger: Logger) async throws {
    (self.base, self.metadata, self.logger) = (base, metadata, logger)
    state = NIOLockedValueBox(State(current: base))
    try await reload()
  }

  var current: StandaloneConfiguration { state.withLockedValue { $0.current } }
  var names: [String] { DynamicSettings.names.sorted() }

  /// Calls `observer` after each change, one call at a time.
  func follow(in parts: Assembly, on loop: any EventLoop, _ observer: @escaping Observer) {
    state.withLockedValue { $0.observer = observer }
    let task: Task<Void, Never> = Task(on: loop) { [self] in
      while !Task.isCancelled {
        await logger.attempt("watch the dynamic settings", level: .debug) {
          let events: AsyncStream<MetadataEvent> = try await metadata.watch(prefix: Self.prefix)
          try await reload()
          for await _ in events { try await reload() }
        }
        await pauseUnlessCancelled(for: .seconds(1))
      }
    }
    parts.add("the dynamic settings") { task.cancel() }
  }

  func storedValues() async throws -> [String: String] {
    try await metadata.list(prefix: Self.prefix).reduce(into: [:]) {
      $0[String($1.key.dropFirst(Self.prefix.count))] = String(decoding: $1.value, as: UTF8.self)
    }
  }

  func set(_ name: String, to value: String) async throws {
    try requireDynamic(name, to: "update")
    if let problem = DynamicSettings.overriding(base, with: [name: value]).skipped[name] {
      throw PolicyError(.preconditionFailed, "Invalid dynamic-config value for \(name): \(problem)")
    }
    try await metadata.put(Self.prefix + name, Array(value.trimmed.utf8))
    try await reload()
  }

  func remove(_ name: String) async throws {
    // Another release may have stored a key that this one does not know.
    if try await storedValues()[name] == nil { try requireDynamic(name, to: "delete") }
    try await metadata.delete(Self.prefix + name)
    try await reload()
  }

  func apply(to configuration: inout AdminServerConfiguration) {
    state.withLockedValue {
      configuration.defaults = $0.current.broker.defaults
      configuration.balance = $0.current.balance
      configuration.showsTopicMetrics = $0.current.exposeTopicLevelMetricsInPrometheus
      configuration.showsConsumerMetrics = $0.current.exposeConsumerLevelMetricsInPrometheus
    }
  }

  private func requireDynamic(_ name: String, to action: String) throws {
    guard !DynamicSettings.names.contains(name) else { return }
    throw PolicyError(
      .preconditionFailed,
      "Can't \(action) non-dynamic configuration \(name.shown): \(DynamicSettings.whyNotDynamic(name))")
  }

  private func reload() async throws {
    try await reloads.withSlot {
      let values: [String: String] = try await storedValues()
      let before: State = state.withLockedValue { $0 }
      guard values != before.values else { return }
      let (configuration, skipped) = DynamicSettings.overriding(base, with: values)
      state.withLockedValue { ($0.current, $0.values) = (configuration, values) }
      await before.observer?(configuration)
      for name in Set(values.keys).union(before.values.keys).sorted() where values[name] != before.values[name] {
        if let reason = skipped[name] {
          logger.warning("ignored stored dynamic setting", metadata: ["key": name, "reason": reason])
        } else if let value = values[name] {
          logger.notice("applied dynamic setting", metadata: ["key": name, "value": value])
        } else {
          logger.notice("removed dynamic setting", metadata: ["key": name])
        }
      }
    }
  }
}

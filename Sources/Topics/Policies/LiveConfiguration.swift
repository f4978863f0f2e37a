import Bytes
import EventLoops

/// A broker's configuration, shared with its topics. The dynamic settings change while the broker runs. Thread-safe.
package final class LiveConfiguration: Sendable {
  /// The configuration at startup. Reading it takes no lock, so code that runs per message uses it for static settings.
  package let initial: BrokerConfiguration
  private let state: NIOLockedValueBox<(value: Boxed<BrokerConfiguration>, revision: UInt64)>

  init(_ configuration: BrokerConfiguration) {
    initial = configuration
    state = NIOLockedValueBox((Boxed(configuration), 0))
  }

  /// Boxed, so that the large value is not copied under the lock.
  package var current: Boxed<BrokerConfiguration> { state.withLockedValue { $0.value } }

  /// The number of replacements so far.
  package var revision: UInt64 { state.withLockedValue { $0.revision } }

  package func replace(with configuration: BrokerConfiguration) {
    state.withLockedValue { $0 = (Boxed(configuration), $0.revision + 1) }
  }
}

import Commands
import Compression
import PulsarClient

extension CompressionCodec: ExpressibleByArgument {
  /// The codec of that name.
  public init?(argument: String) {
    switch argument.lowercased() {
    case "none": self = .none
    case "lz4": self = .lz4
    case "zlib": self = .zlib
    case "zstd": self = .zstd
    default: return nil
    }
  }

  /// The names.
  public static var allValueStrings: [String] { ["none", "lz4", "zstd", "zlib"] }

  /// The name, as help shows it.
  public var defaultValueDescription: String {
    switch self {
    case .none: "none"
    case .lz4: "lz4"
    case .zlib: "zlib"
    case .zstd: "zstd"
    }
  }
}

/// How a command's producer publishes.
struct BatchingOptions: ParsableArguments {
  @Flag(inversion: .prefixedNo, help: "Batch several messages into one entry.") var batching = true
  @Option(help: ArgumentHelp("Maximum size of a batch.", valueName: "size")) var batchMaxBytes = SizeArgument(
    128 << 10)
  @Option(help: "Maximum number of messages in a batch.") var batchMaxMessages = 1000
  @Option(help: ArgumentHelp("How long a batch waits for more messages (default 1ms).", valueName: "duration"))
  var batchDelay: DurationArgument?
  @Option(help: "Compression type of the payloads.") var compression = CompressionCodec.none

  func validate() throws {
    guard batchMaxMessages > 0, batchMaxBytes.bytes > 0 else {
      throw ValidationError("--batch-max-messages and --batch-max-bytes must be 1 or more")
    }
  }

  var configuration: ProducerConfiguration {
    var configuration = ProducerConfiguration()
    configuration.batchingEnabled = batching
    configuration.batchingMaxBytes = batchMaxBytes.bytes
    configuration.batchingMaxMessages = batchMaxMessages
    configuration.batchingMaxPublishDelay = batchDelay?.amount ?? .milliseconds(1)
    configuration.compression = compression
    return configuration
  }
}

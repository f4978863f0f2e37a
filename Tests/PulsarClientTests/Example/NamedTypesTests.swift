import TestSupport
import PulsarClient
import Testing

@Suite(.oneCore) struct NamedTypesTests {
  /// That this compiles with one import shows it.
  @Test func anApplicationThatImportsOnlyTheLibraryCanNameTheTypesOfItsAPI() throws {
    let timeout: TimeAmount = .seconds(5)
    let payload: ByteBuffer = ByteBuffer(string: "hello")
    let group: any EventLoopGroup = MultiThreadedEventLoopGroup.singleton
    let logger = Logger(label: "application")
    var configuration = ClientConfiguration()
    configuration.tls = TLSConfiguration()
    configuration.backoff = BackoffPolicy(initial: .milliseconds(5))
    configuration.operationTimeout = timeout
    let client = try PulsarClient(
      serviceURL: "pulsar://localhost", configuration: configuration, group: group, logger: logger)
    var settings = ProducerConfiguration()
    settings.compression = CompressionCodec.zstd
    settings.accessMode = ProtoProducerAccessMode.exclusive
    settings.schema = ProtoSchema.with { $0.type = .json }
    settings.properties = [MessageProperty(key: "team", value: "blue")]
    #expect(client.configuration.operationTimeout == timeout && settings.schema?.type == .json)
    #expect(String(buffer: Message(payload).payload) == "hello")
    #expect(PulsarClientError.broker(ProtoServerError.consumerBusy, "") != .closed)
  }
}

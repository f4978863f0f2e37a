// What the library's API is made of: an application that imports only PulsarClient can name it.
@_exported import struct Bytes.ByteBuffer
@_exported import enum Compression.CompressionCodec
@_exported import protocol EventLoops.EventLoopGroup
@_exported import class EventLoops.MultiThreadedEventLoopGroup
@_exported import struct EventLoops.TimeAmount
@_exported import struct PulsarWire.MessageProperty
@_exported import struct PulsarWire.ProtoSchema
@_exported import enum PulsarWire.ProtoProducerAccessMode
@_exported import enum PulsarWire.ProtoServerError
@_exported import struct PulsarWire.TransactionID
@_exported import struct Telemetry.Logger
@_exported import struct Transport.BackoffPolicy
@_exported import struct Transport.TLSConfiguration

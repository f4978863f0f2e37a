// Written by Tools/protogen from pulsar.proto: change that, then run scripts/protos.sh.
// swift-format-ignore-file

import Bytes
import FoundationEssentials
import Protobuf

/// A position as a client sees it. Ledger and entry ids are signed 64-bit numbers carried as uint64:
/// "earliest" is (-1, -1) and "latest" is (2^63-1, 2^63-1).
public struct ProtoMessageIdData: Message {
  public var ledgerID: UInt64 { get { _ledgerID ?? 0 } set { _ledgerID = newValue } }
  public var hasLedgerID: Bool { _ledgerID != nil }
  public mutating func clearLedgerID() { _ledgerID = nil }
  public var entryID: UInt64 { get { _entryID ?? 0 } set { _entryID = newValue } }
  public var hasEntryID: Bool { _entryID != nil }
  public mutating func clearEntryID() { _entryID = nil }
  public var partition: Int32 { get { _partition ?? -1 } set { _partition = newValue } }
  public var hasPartition: Bool { _partition != nil }
  public mutating func clearPartition() { _partition = nil }
  public var batchIndex: Int32 { get { _batchIndex ?? -1 } set { _batchIndex = newValue } }
  public var hasBatchIndex: Bool { _batchIndex != nil }
  public mutating func clearBatchIndex() { _batchIndex = nil }
  public var ackSet: [Int64] = []
  public var batchSize: Int32 { get { _batchSize ?? 0 } set { _batchSize = newValue } }
  public var hasBatchSize: Bool { _batchSize != nil }
  public mutating func clearBatchSize() { _batchSize = nil }
  public var firstChunkMessageID: ProtoMessageIdData { get { _firstChunkMessageID?.value ?? ProtoMessageIdData() } set { _firstChunkMessageID = Boxed(newValue) } }
  public var hasFirstChunkMessageID: Bool { _firstChunkMessageID != nil }
  public mutating func clearFirstChunkMessageID() { _firstChunkMessageID = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _ledgerID: UInt64?
  private var _entryID: UInt64?
  private var _partition: Int32?
  private var _batchIndex: Int32?
  private var _batchSize: Int32?
  private var _firstChunkMessageID: Boxed<ProtoMessageIdData>?

  public var missingField: String? {
    if _ledgerID == nil { return "MessageIdData.ledgerId" }
    if _entryID == nil { return "MessageIdData.entryId" }
    if let value = _firstChunkMessageID?.value, let missing = value.missingField { return missing }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _ledgerID = try reader.uint64()
      case 16: _entryID = try reader.uint64()
      case 24: _partition = try reader.int32()
      case 32: _batchIndex = try reader.int32()
      case 40: self.ackSet.append(try reader.int64())
      case 42:
        var list = try reader.nested()
        while !list.isAtEnd { self.ackSet.append(try list.int64()) }
      case 48: _batchSize = try reader.int32()
      case 58: try reader.message(&_firstChunkMessageID)
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.message(58, _firstChunkMessageID)
    writer.int32(48, _batchSize)
    for value in self.ackSet.reversed() { writer.int64(40, value) }
    writer.int32(32, _batchIndex)
    writer.int32(24, _partition)
    writer.uint64(16, _entryID)
    writer.uint64(8, _ledgerID)
  }
}

public struct ProtoKeyValue: Message {
  public var key: String { get { _key ?? "" } set { _key = newValue } }
  public var hasKey: Bool { _key != nil }
  public mutating func clearKey() { _key = nil }
  public var value: String { get { _value ?? "" } set { _value = newValue } }
  public var hasValue: Bool { _value != nil }
  public mutating func clearValue() { _value = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _key: String?
  private var _value: String?

  public var missingField: String? {
    if _key == nil { return "KeyValue.key" }
    if _value == nil { return "KeyValue.value" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _key = try reader.byteString().text
      case 18: _value = try reader.byteString().text
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.string(18, _value)
    writer.string(10, _key)
  }
}

public struct ProtoKeyLongValue: Message {
  public var key: String { get { _key ?? "" } set { _key = newValue } }
  public var hasKey: Bool { _key != nil }
  public mutating func clearKey() { _key = nil }
  public var value: UInt64 { get { _value ?? 0 } set { _value = newValue } }
  public var hasValue: Bool { _value != nil }
  public mutating func clearValue() { _value = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _key: String?
  private var _value: UInt64?

  public var missingField: String? {
    if _key == nil { return "KeyLongValue.key" }
    if _value == nil { return "KeyLongValue.value" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _key = try reader.byteString().text
      case 16: _value = try reader.uint64()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.uint64(16, _value)
    writer.string(10, _key)
  }
}

/// Both ends are included.
public struct ProtoIntRange: Message {
  public var start: Int32 { get { _start ?? 0 } set { _start = newValue } }
  public var hasStart: Bool { _start != nil }
  public mutating func clearStart() { _start = nil }
  public var end: Int32 { get { _end ?? 0 } set { _end = newValue } }
  public var hasEnd: Bool { _end != nil }
  public mutating func clearEnd() { _end = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _start: Int32?
  private var _end: Int32?

  public var missingField: String? {
    if _start == nil { return "IntRange.start" }
    if _end == nil { return "IntRange.end" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _start = try reader.int32()
      case 16: _end = try reader.int32()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.int32(16, _end)
    writer.int32(8, _start)
  }
}

public struct ProtoEncryptionKeys: Message {
  public var key: String { get { _key ?? "" } set { _key = newValue } }
  public var hasKey: Bool { _key != nil }
  public mutating func clearKey() { _key = nil }
  public var value: Data { get { _value ?? Data() } set { _value = newValue } }
  public var hasValue: Bool { _value != nil }
  public mutating func clearValue() { _value = nil }
  public var metadata: [ProtoKeyValue] = []
  public var unknownFields = UnknownFields()
  public init() {}
  private var _key: String?
  private var _value: Data?

  public var missingField: String? {
    if _key == nil { return "EncryptionKeys.key" }
    if _value == nil { return "EncryptionKeys.value" }
    for value in self.metadata { if let missing = value.missingField { return missing } }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _key = try reader.byteString().text
      case 18: _value = try reader.bytes()
      case 26: try reader.message(&self.metadata)
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    for value in self.metadata.reversed() { writer.message(26, value) }
    writer.bytes(18, _value)
    writer.string(10, _key)
  }
}

public struct ProtoSchema: Message {
  public var name: String { get { _name ?? "" } set { _name = newValue } }
  public var hasName: Bool { _name != nil }
  public mutating func clearName() { _name = nil }
  public var schemaData: Data { get { _schemaData ?? Data() } set { _schemaData = newValue } }
  public var hasSchemaData: Bool { _schemaData != nil }
  public mutating func clearSchemaData() { _schemaData = nil }
  public var type: ProtoSchema.TypeEnum { get { _type ?? .none } set { _type = newValue } }
  public var hasType: Bool { _type != nil }
  public mutating func clearType() { _type = nil }
  public var properties: [ProtoKeyValue] = []
  public var unknownFields = UnknownFields()
  public init() {}
  private var _name: String?
  private var _schemaData: Data?
  private var _type: ProtoSchema.TypeEnum?

  public var missingField: String? {
    if _name == nil { return "Schema.name" }
    if _schemaData == nil { return "Schema.schema_data" }
    if _type == nil { return "Schema.type" }
    for value in self.properties { if let missing = value.missingField { return missing } }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _name = try reader.byteString().text
      case 26: _schemaData = try reader.bytes()
      case 32: if let value: ProtoSchema.TypeEnum = try reader.enumeration(tag, &unknownFields) { _type = value }
      case 42: try reader.message(&self.properties)
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    for value in self.properties.reversed() { writer.message(42, value) }
    writer.enumeration(32, _type)
    writer.bytes(26, _schemaData)
    writer.string(10, _name)
  }

  public enum TypeEnum: Int, CaseIterable, Sendable {
    case none = 0
    case string = 1
    case json = 2
    case protobuf = 3
    case avro = 4
    case bool = 5
    case int8 = 6
    case int16 = 7
    case int32 = 8
    case int64 = 9
    case float = 10
    case double = 11
    case date = 12
    case time = 13
    case timestamp = 14
    case keyValue = 15
    case instant = 16
    case localDate = 17
    case localTime = 18
    case localDateTime = 19
    case protobufNative = 20
    case autoConsume = 21
    case external = 22
  }
}

public enum ProtoCompressionType: Int, CaseIterable, Sendable {
  case none = 0
  case lz4 = 1
  case zlib = 2
  case zstd = 3
  case snappy = 4
}

public enum ProtoProducerAccessMode: Int, CaseIterable, Sendable {
  case shared = 0
  case exclusive = 1
  case waitForExclusive = 2
  case exclusiveWithFencing = 3
}

public enum ProtoServerError: Int, CaseIterable, Sendable {
  case unknownError = 0
  case metadataError = 1
  case persistenceError = 2
  case authenticationError = 3
  case authorizationError = 4
  case consumerBusy = 5
  case serviceNotReady = 6
  case producerBlockedQuotaExceededError = 7
  case producerBlockedQuotaExceededException = 8
  case checksumError = 9
  case unsupportedVersionError = 10
  case topicNotFound = 11
  case subscriptionNotFound = 12
  case consumerNotFound = 13
  case tooManyRequests = 14
  case topicTerminatedError = 15
  case producerBusy = 16
  case invalidTopicName = 17
  case incompatibleSchema = 18
  case consumerAssignError = 19
  case transactionCoordinatorNotFound = 20
  case invalidTxnStatus = 21
  case notAllowedError = 22
  case transactionConflict = 23
  case transactionNotFound = 24
  case producerFenced = 25
}

public enum ProtoAuthMethod: Int, CaseIterable, Sendable {
  case none = 0
  case ycaV1 = 1
  case athens = 2
}

public struct ProtoMessageMetadata: Message {
  public var producerName: String { get { fields.value._producerName ?? "" } set { fields.value._producerName = newValue } }
  public var hasProducerName: Bool { fields.value._producerName != nil }
  public mutating func clearProducerName() { fields.value._producerName = nil }
  public var sequenceID: UInt64 { get { fields.value._sequenceID ?? 0 } set { fields.value._sequenceID = newValue } }
  public var hasSequenceID: Bool { fields.value._sequenceID != nil }
  public mutating func clearSequenceID() { fields.value._sequenceID = nil }
  public var publishTime: UInt64 { get { fields.value._publishTime ?? 0 } set { fields.value._publishTime = newValue } }
  public var hasPublishTime: Bool { fields.value._publishTime != nil }
  public mutating func clearPublishTime() { fields.value._publishTime = nil }
  public var properties: [ProtoKeyValue] { get { fields.value._properties } _modify { yield &fields.value._properties } }
  public var replicatedFrom: String { get { fields.value._replicatedFrom ?? "" } set { fields.value._replicatedFrom = newValue } }
  public var hasReplicatedFrom: Bool { fields.value._replicatedFrom != nil }
  public mutating func clearReplicatedFrom() { fields.value._replicatedFrom = nil }
  public var partitionKey: String { get { fields.value._partitionKey ?? "" } set { fields.value._partitionKey = newValue } }
  public var hasPartitionKey: Bool { fields.value._partitionKey != nil }
  public mutating func clearPartitionKey() { fields.value._partitionKey = nil }
  public var replicateTo: [String] { get { fields.value._replicateTo } _modify { yield &fields.value._replicateTo } }
  public var compression: ProtoCompressionType { get { fields.value._compression ?? .none } set { fields.value._compression = newValue } }
  public var hasCompression: Bool { fields.value._compression != nil }
  public mutating func clearCompression() { fields.value._compression = nil }
  public var uncompressedSize: UInt32 { get { fields.value._uncompressedSize ?? 0 } set { fields.value._uncompressedSize = newValue } }
  public var hasUncompressedSize: Bool { fields.value._uncompressedSize != nil }
  public mutating func clearUncompressedSize() { fields.value._uncompressedSize = nil }
  public var numMessagesInBatch: Int32 { get { fields.value._numMessagesInBatch ?? 1 } set { fields.value._numMessagesInBatch = newValue } }
  public var hasNumMessagesInBatch: Bool { fields.value._numMessagesInBatch != nil }
  public mutating func clearNumMessagesInBatch() { fields.value._numMessagesInBatch = nil }
  public var eventTime: UInt64 { get { fields.value._eventTime ?? 0 } set { fields.value._eventTime = newValue } }
  public var hasEventTime: Bool { fields.value._eventTime != nil }
  public mutating func clearEventTime() { fields.value._eventTime = nil }
  public var encryptionKeys: [ProtoEncryptionKeys] { get { fields.value._encryptionKeys } _modify { yield &fields.value._encryptionKeys } }
  public var encryptionAlgo: String { get { fields.value._encryptionAlgo ?? "" } set { fields.value._encryptionAlgo = newValue } }
  public var hasEncryptionAlgo: Bool { fields.value._encryptionAlgo != nil }
  public mutating func clearEncryptionAlgo() { fields.value._encryptionAlgo = nil }
  public var encryptionParam: Data { get { fields.value._encryptionParam ?? Data() } set { fields.value._encryptionParam = newValue } }
  public var hasEncryptionParam: Bool { fields.value._encryptionParam != nil }
  public mutating func clearEncryptionParam() { fields.value._encryptionParam = nil }
  public var schemaVersion: Data { get { fields.value._schemaVersion ?? Data() } set { fields.value._schemaVersion = newValue } }
  public var hasSchemaVersion: Bool { fields.value._schemaVersion != nil }
  public mutating func clearSchemaVersion() { fields.value._schemaVersion = nil }
  public var partitionKeyB64Encoded: Bool { get { fields.value._partitionKeyB64Encoded ?? false } set { fields.value._partitionKeyB64Encoded = newValue } }
  public var hasPartitionKeyB64Encoded: Bool { fields.value._partitionKeyB64Encoded != nil }
  public mutating func clearPartitionKeyB64Encoded() { fields.value._partitionKeyB64Encoded = nil }
  public var orderingKey: Data { get { fields.value._orderingKey ?? Data() } set { fields.value._orderingKey = newValue } }
  public var hasOrderingKey: Bool { fields.value._orderingKey != nil }
  public mutating func clearOrderingKey() { fields.value._orderingKey = nil }
  public var deliverAtTime: Int64 { get { fields.value._deliverAtTime ?? 0 } set { fields.value._deliverAtTime = newValue } }
  public var hasDeliverAtTime: Bool { fields.value._deliverAtTime != nil }
  public mutating func clearDeliverAtTime() { fields.value._deliverAtTime = nil }
  public var markerType: Int32 { get { fields.value._markerType ?? 0 } set { fields.value._markerType = newValue } }
  public var hasMarkerType: Bool { fields.value._markerType != nil }
  public mutating func clearMarkerType() { fields.value._markerType = nil }
  public var txnidLeastBits: UInt64 { get { fields.value._txnidLeastBits ?? 0 } set { fields.value._txnidLeastBits = newValue } }
  public var hasTxnidLeastBits: Bool { fields.value._txnidLeastBits != nil }
  public mutating func clearTxnidLeastBits() { fields.value._txnidLeastBits = nil }
  public var txnidMostBits: UInt64 { get { fields.value._txnidMostBits ?? 0 } set { fields.value._txnidMostBits = newValue } }
  public var hasTxnidMostBits: Bool { fields.value._txnidMostBits != nil }
  public mutating func clearTxnidMostBits() { fields.value._txnidMostBits = nil }
  public var highestSequenceID: UInt64 { get { fields.value._highestSequenceID ?? 0 } set { fields.value._highestSequenceID = newValue } }
  public var hasHighestSequenceID: Bool { fields.value._highestSequenceID != nil }
  public mutating func clearHighestSequenceID() { fields.value._highestSequenceID = nil }
  public var nullValue: Bool { get { fields.value._nullValue ?? false } set { fields.value._nullValue = newValue } }
  public var hasNullValue: Bool { fields.value._nullValue != nil }
  public mutating func clearNullValue() { fields.value._nullValue = nil }
  public var uuid: String { get { fields.value._uuid ?? "" } set { fields.value._uuid = newValue } }
  public var hasUuid: Bool { fields.value._uuid != nil }
  public mutating func clearUuid() { fields.value._uuid = nil }
  public var numChunksFromMsg: Int32 { get { fields.value._numChunksFromMsg ?? 0 } set { fields.value._numChunksFromMsg = newValue } }
  public var hasNumChunksFromMsg: Bool { fields.value._numChunksFromMsg != nil }
  public mutating func clearNumChunksFromMsg() { fields.value._numChunksFromMsg = nil }
  public var totalChunkMsgSize: Int32 { get { fields.value._totalChunkMsgSize ?? 0 } set { fields.value._totalChunkMsgSize = newValue } }
  public var hasTotalChunkMsgSize: Bool { fields.value._totalChunkMsgSize != nil }
  public mutating func clearTotalChunkMsgSize() { fields.value._totalChunkMsgSize = nil }
  public var chunkID: Int32 { get { fields.value._chunkID ?? 0 } set { fields.value._chunkID = newValue } }
  public var hasChunkID: Bool { fields.value._chunkID != nil }
  public mutating func clearChunkID() { fields.value._chunkID = nil }
  public var nullPartitionKey: Bool { get { fields.value._nullPartitionKey ?? false } set { fields.value._nullPartitionKey = newValue } }
  public var hasNullPartitionKey: Bool { fields.value._nullPartitionKey != nil }
  public mutating func clearNullPartitionKey() { fields.value._nullPartitionKey = nil }
  public var compactedBatchIndexes: [Int32] { get { fields.value._compactedBatchIndexes } _modify { yield &fields.value._compactedBatchIndexes } }
  public var schemaID: Data { get { fields.value._schemaID ?? Data() } set { fields.value._schemaID = newValue } }
  public var hasSchemaID: Bool { fields.value._schemaID != nil }
  public mutating func clearSchemaID() { fields.value._schemaID = nil }
  public var unknownFields: UnknownFields { get { fields.value.unknownFields } set { fields.value.unknownFields = newValue } }
  public init() {}
  private var fields = Boxed(Fields())
  public var missingField: String? { fields.value.missingField }
  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) { try fields.value.decode(from: &reader) }
  public func encode(into writer: inout MessageWriter) { fields.value.encode(into: &writer) }

  private struct Fields: Hashable, Sendable {
    var unknownFields = UnknownFields()
    var _producerName: String?
    var _sequenceID: UInt64?
    var _publishTime: UInt64?
    var _properties: [ProtoKeyValue] = []
    var _replicatedFrom: String?
    var _partitionKey: String?
    var _replicateTo: [String] = []
    var _compression: ProtoCompressionType?
    var _uncompressedSize: UInt32?
    var _numMessagesInBatch: Int32?
    var _eventTime: UInt64?
    var _encryptionKeys: [ProtoEncryptionKeys] = []
    var _encryptionAlgo: String?
    var _encryptionParam: Data?
    var _schemaVersion: Data?
    var _partitionKeyB64Encoded: Bool?
    var _orderingKey: Data?
    var _deliverAtTime: Int64?
    var _markerType: Int32?
    var _txnidLeastBits: UInt64?
    var _txnidMostBits: UInt64?
    var _highestSequenceID: UInt64?
    var _nullValue: Bool?
    var _uuid: String?
    var _numChunksFromMsg: Int32?
    var _totalChunkMsgSize: Int32?
    var _chunkID: Int32?
    var _nullPartitionKey: Bool?
    var _compactedBatchIndexes: [Int32] = []
    var _schemaID: Data?

    var missingField: String? {
      if _producerName == nil { return "MessageMetadata.producer_name" }
      if _sequenceID == nil { return "MessageMetadata.sequence_id" }
      if _publishTime == nil { return "MessageMetadata.publish_time" }
      for value in _properties { if let missing = value.missingField { return missing } }
      for value in _encryptionKeys { if let missing = value.missingField { return missing } }
      return nil
    }

    mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
      while let tag = try reader.tag() {
        switch tag {
        case 10: _producerName = try reader.byteString().text
        case 16: _sequenceID = try reader.uint64()
        case 24: _publishTime = try reader.uint64()
        case 34: try reader.message(&_properties)
        case 42: _replicatedFrom = try reader.byteString().text
        case 50: _partitionKey = try reader.byteString().text
        case 58: _replicateTo.append(try reader.byteString().text)
        case 64: if let value: ProtoCompressionType = try reader.enumeration(tag, &unknownFields) { _compression = value }
        case 72: _uncompressedSize = try reader.uint32()
        case 88: _numMessagesInBatch = try reader.int32()
        case 96: _eventTime = try reader.uint64()
        case 106: try reader.message(&_encryptionKeys)
        case 114: _encryptionAlgo = try reader.byteString().text
        case 122: _encryptionParam = try reader.bytes()
        case 130: _schemaVersion = try reader.bytes()
        case 136: _partitionKeyB64Encoded = try reader.bool()
        case 146: _orderingKey = try reader.bytes()
        case 152: _deliverAtTime = try reader.int64()
        case 160: _markerType = try reader.int32()
        case 176: _txnidLeastBits = try reader.uint64()
        case 184: _txnidMostBits = try reader.uint64()
        case 192: _highestSequenceID = try reader.uint64()
        case 200: _nullValue = try reader.bool()
        case 210: _uuid = try reader.byteString().text
        case 216: _numChunksFromMsg = try reader.int32()
        case 224: _totalChunkMsgSize = try reader.int32()
        case 232: _chunkID = try reader.int32()
        case 240: _nullPartitionKey = try reader.bool()
        case 248: _compactedBatchIndexes.append(try reader.int32())
        case 250:
          var list = try reader.nested()
          while !list.isAtEnd { _compactedBatchIndexes.append(try list.int32()) }
        case 258: _schemaID = try reader.bytes()
        default: try reader.keep(tag, &unknownFields)
        }
      }
    }

    /// From the last field to the first: a length is known when it is written.
    func encode(into writer: inout MessageWriter) {
      writer.write(unknownFields)
      writer.bytes(258, _schemaID)
      for value in _compactedBatchIndexes.reversed() { writer.int32(248, value) }
      writer.bool(240, _nullPartitionKey)
      writer.int32(232, _chunkID)
      writer.int32(224, _totalChunkMsgSize)
      writer.int32(216, _numChunksFromMsg)
      writer.string(210, _uuid)
      writer.bool(200, _nullValue)
      writer.uint64(192, _highestSequenceID)
      writer.uint64(184, _txnidMostBits)
      writer.uint64(176, _txnidLeastBits)
      writer.int32(160, _markerType)
      writer.int64(152, _deliverAtTime)
      writer.bytes(146, _orderingKey)
      writer.bool(136, _partitionKeyB64Encoded)
      writer.bytes(130, _schemaVersion)
      writer.bytes(122, _encryptionParam)
      writer.string(114, _encryptionAlgo)
      for value in _encryptionKeys.reversed() { writer.message(106, value) }
      writer.uint64(96, _eventTime)
      writer.int32(88, _numMessagesInBatch)
      writer.uint32(72, _uncompressedSize)
      writer.enumeration(64, _compression)
      for value in _replicateTo.reversed() { writer.string(58, value) }
      writer.string(50, _partitionKey)
      writer.string(42, _replicatedFrom)
      for value in _properties.reversed() { writer.message(34, value) }
      writer.uint64(24, _publishTime)
      writer.uint64(16, _sequenceID)
      writer.string(10, _producerName)
    }
  }
}

public struct ProtoSingleMessageMetadata: Message {
  public var properties: [ProtoKeyValue] = []
  public var partitionKey: String { get { _partitionKey ?? "" } set { _partitionKey = newValue } }
  public var hasPartitionKey: Bool { _partitionKey != nil }
  public mutating func clearPartitionKey() { _partitionKey = nil }
  public var payloadSize: Int32 { get { _payloadSize ?? 0 } set { _payloadSize = newValue } }
  public var hasPayloadSize: Bool { _payloadSize != nil }
  public mutating func clearPayloadSize() { _payloadSize = nil }
  public var compactedOut: Bool { get { _compactedOut ?? false } set { _compactedOut = newValue } }
  public var hasCompactedOut: Bool { _compactedOut != nil }
  public mutating func clearCompactedOut() { _compactedOut = nil }
  public var eventTime: UInt64 { get { _eventTime ?? 0 } set { _eventTime = newValue } }
  public var hasEventTime: Bool { _eventTime != nil }
  public mutating func clearEventTime() { _eventTime = nil }
  public var partitionKeyB64Encoded: Bool { get { _partitionKeyB64Encoded ?? false } set { _partitionKeyB64Encoded = newValue } }
  public var hasPartitionKeyB64Encoded: Bool { _partitionKeyB64Encoded != nil }
  public mutating func clearPartitionKeyB64Encoded() { _partitionKeyB64Encoded = nil }
  public var orderingKey: Data { get { _orderingKey ?? Data() } set { _orderingKey = newValue } }
  public var hasOrderingKey: Bool { _orderingKey != nil }
  public mutating func clearOrderingKey() { _orderingKey = nil }
  public var sequenceID: UInt64 { get { _sequenceID ?? 0 } set { _sequenceID = newValue } }
  public var hasSequenceID: Bool { _sequenceID != nil }
  public mutating func clearSequenceID() { _sequenceID = nil }
  public var nullValue: Bool { get { _nullValue ?? false } set { _nullValue = newValue } }
  public var hasNullValue: Bool { _nullValue != nil }
  public mutating func clearNullValue() { _nullValue = nil }
  public var nullPartitionKey: Bool { get { _nullPartitionKey ?? false } set { _nullPartitionKey = newValue } }
  public var hasNullPartitionKey: Bool { _nullPartitionKey != nil }
  public mutating func clearNullPartitionKey() { _nullPartitionKey = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _partitionKey: String?
  private var _payloadSize: Int32?
  private var _compactedOut: Bool?
  private var _eventTime: UInt64?
  private var _partitionKeyB64Encoded: Bool?
  private var _orderingKey: Data?
  private var _sequenceID: UInt64?
  private var _nullValue: Bool?
  private var _nullPartitionKey: Bool?

  public var missingField: String? {
    for value in self.properties { if let missing = value.missingField { return missing } }
    if _payloadSize == nil { return "SingleMessageMetadata.payload_size" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: try reader.message(&self.properties)
      case 18: _partitionKey = try reader.byteString().text
      case 24: _payloadSize = try reader.int32()
      case 32: _compactedOut = try reader.bool()
      case 40: _eventTime = try reader.uint64()
      case 48: _partitionKeyB64Encoded = try reader.bool()
      case 58: _orderingKey = try reader.bytes()
      case 64: _sequenceID = try reader.uint64()
      case 72: _nullValue = try reader.bool()
      case 80: _nullPartitionKey = try reader.bool()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.bool(80, _nullPartitionKey)
    writer.bool(72, _nullValue)
    writer.uint64(64, _sequenceID)
    writer.bytes(58, _orderingKey)
    writer.bool(48, _partitionKeyB64Encoded)
    writer.uint64(40, _eventTime)
    writer.bool(32, _compactedOut)
    writer.int32(24, _payloadSize)
    writer.string(18, _partitionKey)
    for value in self.properties.reversed() { writer.message(10, value) }
  }
}

/// What the broker adds in front of the producer's bytes (magic 0x0e02).
public struct ProtoBrokerEntryMetadata: Message {
  public var brokerTimestamp: UInt64 { get { _brokerTimestamp ?? 0 } set { _brokerTimestamp = newValue } }
  public var hasBrokerTimestamp: Bool { _brokerTimestamp != nil }
  public mutating func clearBrokerTimestamp() { _brokerTimestamp = nil }
  /// Zero-based index of the entry's last message in its topic partition.
  public var index: UInt64 { get { _index ?? 0 } set { _index = newValue } }
  public var hasIndex: Bool { _index != nil }
  public mutating func clearIndex() { _index = nil }
  /// Messages, and bytes of producer data, that entered the topic in this region up to and including this entry.
  /// Two of these subtract to what a replicator still has to send.
  public var meridianLocalMessages: UInt64 { get { _meridianLocalMessages ?? 0 } set { _meridianLocalMessages = newValue } }
  public var hasMeridianLocalMessages: Bool { _meridianLocalMessages != nil }
  public mutating func clearMeridianLocalMessages() { _meridianLocalMessages = nil }
  public var meridianLocalBytes: UInt64 { get { _meridianLocalBytes ?? 0 } set { _meridianLocalBytes = newValue } }
  public var hasMeridianLocalBytes: Bool { _meridianLocalBytes != nil }
  public mutating func clearMeridianLocalBytes() { _meridianLocalBytes = nil }
  /// Set on an entry that came from another region.
  public var meridianOrigin: ProtoMeridianOrigin { get { _meridianOrigin?.value ?? ProtoMeridianOrigin() } set { _meridianOrigin = Boxed(newValue) } }
  public var hasMeridianOrigin: Bool { _meridianOrigin != nil }
  public mutating func clearMeridianOrigin() { _meridianOrigin = nil }
  /// The topic, on the first entry of each ledger: whose a ledger is can be told when its metadata are lost.
  public var meridianTopic: String { get { _meridianTopic ?? "" } set { _meridianTopic = newValue } }
  public var hasMeridianTopic: Bool { _meridianTopic != nil }
  public mutating func clearMeridianTopic() { _meridianTopic = nil }
  /// The failover epoch in which a local entry was published.
  public var meridianLocalEpoch: UInt32 { get { _meridianLocalEpoch ?? 0 } set { _meridianLocalEpoch = newValue } }
  public var hasMeridianLocalEpoch: Bool { _meridianLocalEpoch != nil }
  public mutating func clearMeridianLocalEpoch() { _meridianLocalEpoch = nil }
  /// Set on an entry that is stored after entries of a later epoch: the highest epoch in the log.
  public var meridianOvertakenBy: UInt32 { get { _meridianOvertakenBy ?? 0 } set { _meridianOvertakenBy = newValue } }
  public var hasMeridianOvertakenBy: Bool { _meridianOvertakenBy != nil }
  public mutating func clearMeridianOvertakenBy() { _meridianOvertakenBy = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _brokerTimestamp: UInt64?
  private var _index: UInt64?
  private var _meridianLocalMessages: UInt64?
  private var _meridianLocalBytes: UInt64?
  private var _meridianOrigin: Boxed<ProtoMeridianOrigin>?
  private var _meridianTopic: String?
  private var _meridianLocalEpoch: UInt32?
  private var _meridianOvertakenBy: UInt32?

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _brokerTimestamp = try reader.uint64()
      case 16: _index = try reader.uint64()
      case 8000: _meridianLocalMessages = try reader.uint64()
      case 8008: _meridianLocalBytes = try reader.uint64()
      case 8018: try reader.message(&_meridianOrigin)
      case 8026: _meridianTopic = try reader.byteString().text
      case 8032: _meridianLocalEpoch = try reader.uint32()
      case 8040: _meridianOvertakenBy = try reader.uint32()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.uint32(8040, _meridianOvertakenBy)
    writer.uint32(8032, _meridianLocalEpoch)
    writer.string(8026, _meridianTopic)
    writer.message(8018, _meridianOrigin)
    writer.uint64(8008, _meridianLocalBytes)
    writer.uint64(8000, _meridianLocalMessages)
    writer.uint64(16, _index)
    writer.uint64(8, _brokerTimestamp)
  }
}

/// Where an entry came from: the watermark's key and its position (ARCHITECTURE.md, R4 and R5).
public struct ProtoMeridianOrigin: Message {
  public var region: String { get { _region ?? "" } set { _region = newValue } }
  public var hasRegion: Bool { _region != nil }
  public mutating func clearRegion() { _region = nil }
  public var incarnation: UInt64 { get { _incarnation ?? 0 } set { _incarnation = newValue } }
  public var hasIncarnation: Bool { _incarnation != nil }
  public mutating func clearIncarnation() { _incarnation = nil }
  public var ledgerID: Int64 { get { _ledgerID ?? 0 } set { _ledgerID = newValue } }
  public var hasLedgerID: Bool { _ledgerID != nil }
  public mutating func clearLedgerID() { _ledgerID = nil }
  public var entryID: Int64 { get { _entryID ?? 0 } set { _entryID = newValue } }
  public var hasEntryID: Bool { _entryID != nil }
  public mutating func clearEntryID() { _entryID = nil }
  /// The position of the entry that its origin sent before this one; (-1, -1) for the first. Present on the wire,
  /// where the receiver refuses an entry that does not follow its watermark.
  public var previousLedgerID: Int64 { get { _previousLedgerID ?? 0 } set { _previousLedgerID = newValue } }
  public var hasPreviousLedgerID: Bool { _previousLedgerID != nil }
  public mutating func clearPreviousLedgerID() { _previousLedgerID = nil }
  public var previousEntryID: Int64 { get { _previousEntryID ?? 0 } set { _previousEntryID = newValue } }
  public var hasPreviousEntryID: Bool { _previousEntryID != nil }
  public mutating func clearPreviousEntryID() { _previousEntryID = nil }
  /// When the origin stored the entry, in milliseconds since 1970: tells it from another one that has its position, after
  /// the origin was restored from an older copy.
  public var storedAtMs: Int64 { get { _storedAtMs ?? 0 } set { _storedAtMs = newValue } }
  public var hasStoredAtMs: Bool { _storedAtMs != nil }
  public mutating func clearStoredAtMs() { _storedAtMs = nil }
  /// The previous position and `missing` describe everything between the two entries. The receiver stores them only then.
  public var hasChain: Bool { get { _hasChain ?? false } set { _hasChain = newValue } }
  public var hasHasChain: Bool { _hasChain != nil }
  public mutating func clearHasChain() { _hasChain = nil }
  public var missing: [ProtoMeridianMissing] = []
  /// The epoch of the origin's grant when it sent the entry. A relay forwards the entry only under that grant or a later one.
  public var grantEpoch: Int64 { get { _grantEpoch ?? 0 } set { _grantEpoch = newValue } }
  public var hasGrantEpoch: Bool { _grantEpoch != nil }
  public mutating func clearGrantEpoch() { _grantEpoch = nil }
  /// The failover epoch in which the entry was published. In meridian_resume: the last epoch that needs no OrderTurn.
  public var publishEpoch: UInt32 { get { _publishEpoch ?? 0 } set { _publishEpoch = newValue } }
  public var hasPublishEpoch: Bool { _publishEpoch != nil }
  public mutating func clearPublishEpoch() { _publishEpoch = nil }
  /// The entry reuses the sequence ID of an aborted message, and has not lowered its producer's last ID in the origin.
  public var fillsHole: Bool { get { _fillsHole ?? false } set { _fillsHole = newValue } }
  public var hasFillsHole: Bool { _fillsHole != nil }
  public mutating func clearFillsHole() { _fillsHole = nil }
  /// The entry came from a backup, so the receiver does not learn its sequence ID.
  public var restored: Bool { get { _restored ?? false } set { _restored = newValue } }
  public var hasRestored: Bool { _restored != nil }
  public mutating func clearRestored() { _restored = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _region: String?
  private var _incarnation: UInt64?
  private var _ledgerID: Int64?
  private var _entryID: Int64?
  private var _previousLedgerID: Int64?
  private var _previousEntryID: Int64?
  private var _storedAtMs: Int64?
  private var _hasChain: Bool?
  private var _grantEpoch: Int64?
  private var _publishEpoch: UInt32?
  private var _fillsHole: Bool?
  private var _restored: Bool?

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _region = try reader.byteString().text
      case 16: _incarnation = try reader.uint64()
      case 24: _ledgerID = try reader.int64()
      case 32: _entryID = try reader.int64()
      case 40: _previousLedgerID = try reader.int64()
      case 48: _previousEntryID = try reader.int64()
      case 56: _storedAtMs = try reader.int64()
      case 64: _hasChain = try reader.bool()
      case 74: try reader.message(&self.missing)
      case 80: _grantEpoch = try reader.int64()
      case 88: _publishEpoch = try reader.uint32()
      case 96: _fillsHole = try reader.bool()
      case 104: _restored = try reader.bool()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.bool(104, _restored)
    writer.bool(96, _fillsHole)
    writer.uint32(88, _publishEpoch)
    writer.int64(80, _grantEpoch)
    for value in self.missing.reversed() { writer.message(74, value) }
    writer.bool(64, _hasChain)
    writer.int64(56, _storedAtMs)
    writer.int64(48, _previousEntryID)
    writer.int64(40, _previousLedgerID)
    writer.int64(32, _entryID)
    writer.int64(24, _ledgerID)
    writer.uint64(16, _incarnation)
    writer.string(10, _region)
  }
}

/// The last entry for a region ("*" for any region) that the origin did not send since the previous entry.
public struct ProtoMeridianMissing: Message {
  public var region: String { get { _region ?? "" } set { _region = newValue } }
  public var hasRegion: Bool { _region != nil }
  public mutating func clearRegion() { _region = nil }
  public var ledgerID: Int64 { get { _ledgerID ?? 0 } set { _ledgerID = newValue } }
  public var hasLedgerID: Bool { _ledgerID != nil }
  public mutating func clearLedgerID() { _ledgerID = nil }
  public var entryID: Int64 { get { _entryID ?? 0 } set { _entryID = newValue } }
  public var hasEntryID: Bool { _entryID != nil }
  public mutating func clearEntryID() { _entryID = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _region: String?
  private var _ledgerID: Int64?
  private var _entryID: Int64?

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _region = try reader.byteString().text
      case 16: _ledgerID = try reader.int64()
      case 24: _entryID = try reader.int64()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.int64(24, _entryID)
    writer.int64(16, _ledgerID)
    writer.string(10, _region)
  }
}

public struct ProtoFeatureFlags: Message {
  public var supportsAuthRefresh: Bool { get { _supportsAuthRefresh ?? false } set { _supportsAuthRefresh = newValue } }
  public var hasSupportsAuthRefresh: Bool { _supportsAuthRefresh != nil }
  public mutating func clearSupportsAuthRefresh() { _supportsAuthRefresh = nil }
  public var supportsBrokerEntryMetadata: Bool { get { _supportsBrokerEntryMetadata ?? false } set { _supportsBrokerEntryMetadata = newValue } }
  public var hasSupportsBrokerEntryMetadata: Bool { _supportsBrokerEntryMetadata != nil }
  public mutating func clearSupportsBrokerEntryMetadata() { _supportsBrokerEntryMetadata = nil }
  public var supportsPartialProducer: Bool { get { _supportsPartialProducer ?? false } set { _supportsPartialProducer = newValue } }
  public var hasSupportsPartialProducer: Bool { _supportsPartialProducer != nil }
  public mutating func clearSupportsPartialProducer() { _supportsPartialProducer = nil }
  public var supportsTopicWatchers: Bool { get { _supportsTopicWatchers ?? false } set { _supportsTopicWatchers = newValue } }
  public var hasSupportsTopicWatchers: Bool { _supportsTopicWatchers != nil }
  public mutating func clearSupportsTopicWatchers() { _supportsTopicWatchers = nil }
  public var supportsGetPartitionedMetadataWithoutAutoCreation: Bool { get { _supportsGetPartitionedMetadataWithoutAutoCreation ?? false } set { _supportsGetPartitionedMetadataWithoutAutoCreation = newValue } }
  public var hasSupportsGetPartitionedMetadataWithoutAutoCreation: Bool { _supportsGetPartitionedMetadataWithoutAutoCreation != nil }
  public mutating func clearSupportsGetPartitionedMetadataWithoutAutoCreation() { _supportsGetPartitionedMetadataWithoutAutoCreation = nil }
  public var supportsReplDedupByLidAndEid: Bool { get { _supportsReplDedupByLidAndEid ?? false } set { _supportsReplDedupByLidAndEid = newValue } }
  public var hasSupportsReplDedupByLidAndEid: Bool { _supportsReplDedupByLidAndEid != nil }
  public mutating func clearSupportsReplDedupByLidAndEid() { _supportsReplDedupByLidAndEid = nil }
  public var supportsTopicWatcherReconcile: Bool { get { _supportsTopicWatcherReconcile ?? false } set { _supportsTopicWatcherReconcile = newValue } }
  public var hasSupportsTopicWatcherReconcile: Bool { _supportsTopicWatcherReconcile != nil }
  public mutating func clearSupportsTopicWatcherReconcile() { _supportsTopicWatcherReconcile = nil }
  public var meridian: ProtoMeridianPeer { get { _meridian?.value ?? ProtoMeridianPeer() } set { _meridian = Boxed(newValue) } }
  public var hasMeridian: Bool { _meridian != nil }
  public mutating func clearMeridian() { _meridian = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _supportsAuthRefresh: Bool?
  private var _supportsBrokerEntryMetadata: Bool?
  private var _supportsPartialProducer: Bool?
  private var _supportsTopicWatchers: Bool?
  private var _supportsGetPartitionedMetadataWithoutAutoCreation: Bool?
  private var _supportsReplDedupByLidAndEid: Bool?
  private var _supportsTopicWatcherReconcile: Bool?
  private var _meridian: Boxed<ProtoMeridianPeer>?

  public var missingField: String? {
    if let value = _meridian?.value, let missing = value.missingField { return missing }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _supportsAuthRefresh = try reader.bool()
      case 16: _supportsBrokerEntryMetadata = try reader.bool()
      case 24: _supportsPartialProducer = try reader.bool()
      case 32: _supportsTopicWatchers = try reader.bool()
      case 40: _supportsGetPartitionedMetadataWithoutAutoCreation = try reader.bool()
      case 48: _supportsReplDedupByLidAndEid = try reader.bool()
      case 56: _supportsTopicWatcherReconcile = try reader.bool()
      case 8002: try reader.message(&_meridian)
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.message(8002, _meridian)
    writer.bool(56, _supportsTopicWatcherReconcile)
    writer.bool(48, _supportsReplDedupByLidAndEid)
    writer.bool(40, _supportsGetPartitionedMetadataWithoutAutoCreation)
    writer.bool(32, _supportsTopicWatchers)
    writer.bool(24, _supportsPartialProducer)
    writer.bool(16, _supportsBrokerEntryMetadata)
    writer.bool(8, _supportsAuthRefresh)
  }
}

/// A Meridian region introducing itself to another.
public struct ProtoMeridianPeer: Message {
  public var region: String { get { _region ?? "" } set { _region = newValue } }
  public var hasRegion: Bool { _region != nil }
  public mutating func clearRegion() { _region = nil }
  public var incarnation: UInt64 { get { _incarnation ?? 0 } set { _incarnation = newValue } }
  public var hasIncarnation: Bool { _incarnation != nil }
  public mutating func clearIncarnation() { _incarnation = nil }
  /// Version of the link protocol; both sides use the lower of the two.
  public var linkVersion: UInt32 { get { _linkVersion ?? 1 } set { _linkVersion = newValue } }
  public var hasLinkVersion: Bool { _linkVersion != nil }
  public mutating func clearLinkVersion() { _linkVersion = nil }
  /// Bit n is set if the sender supports link messages of kind n (link.proto). CONNECTED has those that both support.
  public var capabilities: UInt64 { get { _capabilities ?? 0 } set { _capabilities = newValue } }
  public var hasCapabilities: Bool { _capabilities != nil }
  public mutating func clearCapabilities() { _capabilities = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _region: String?
  private var _incarnation: UInt64?
  private var _linkVersion: UInt32?
  private var _capabilities: UInt64?

  public var missingField: String? {
    if _region == nil { return "MeridianPeer.region" }
    if _incarnation == nil { return "MeridianPeer.incarnation" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _region = try reader.byteString().text
      case 16: _incarnation = try reader.uint64()
      case 24: _linkVersion = try reader.uint32()
      case 32: _capabilities = try reader.uint64()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.uint64(32, _capabilities)
    writer.uint32(24, _linkVersion)
    writer.uint64(16, _incarnation)
    writer.string(10, _region)
  }
}

/// Carries one message of link.proto. It is sent only if its kind was negotiated in MeridianPeer.
public struct ProtoCommandMeridianLink: Message {
  public var requestID: UInt64 { get { _requestID ?? 0 } set { _requestID = newValue } }
  public var hasRequestID: Bool { _requestID != nil }
  public mutating func clearRequestID() { _requestID = nil }
  public var kind: UInt32 { get { _kind ?? 0 } set { _kind = newValue } }
  public var hasKind: Bool { _kind != nil }
  public mutating func clearKind() { _kind = nil }
  public var body: Data { get { _body ?? Data() } set { _body = newValue } }
  public var hasBody: Bool { _body != nil }
  public mutating func clearBody() { _body = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _requestID: UInt64?
  private var _kind: UInt32?
  private var _body: Data?

  public var missingField: String? {
    if _requestID == nil { return "CommandMeridianLink.request_id" }
    if _kind == nil { return "CommandMeridianLink.kind" }
    if _body == nil { return "CommandMeridianLink.body" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _requestID = try reader.uint64()
      case 16: _kind = try reader.uint32()
      case 26: _body = try reader.bytes()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.bytes(26, _body)
    writer.uint32(16, _kind)
    writer.uint64(8, _requestID)
  }
}

/// Carries the reply to a link message. A refused message is answered with ERROR instead.
public struct ProtoCommandMeridianLinkResponse: Message {
  public var requestID: UInt64 { get { _requestID ?? 0 } set { _requestID = newValue } }
  public var hasRequestID: Bool { _requestID != nil }
  public mutating func clearRequestID() { _requestID = nil }
  public var body: Data { get { _body ?? Data() } set { _body = newValue } }
  public var hasBody: Bool { _body != nil }
  public mutating func clearBody() { _body = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _requestID: UInt64?
  private var _body: Data?

  public var missingField: String? {
    if _requestID == nil { return "CommandMeridianLinkResponse.request_id" }
    if _body == nil { return "CommandMeridianLinkResponse.body" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _requestID = try reader.uint64()
      case 18: _body = try reader.bytes()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.bytes(18, _body)
    writer.uint64(8, _requestID)
  }
}

public struct ProtoCommandConnect: Message {
  public var clientVersion: String { get { _clientVersion ?? "" } set { _clientVersion = newValue } }
  public var hasClientVersion: Bool { _clientVersion != nil }
  public mutating func clearClientVersion() { _clientVersion = nil }
  public var authMethod: ProtoAuthMethod { get { _authMethod ?? .none } set { _authMethod = newValue } }
  public var hasAuthMethod: Bool { _authMethod != nil }
  public mutating func clearAuthMethod() { _authMethod = nil }
  public var authData: Data { get { _authData ?? Data() } set { _authData = newValue } }
  public var hasAuthData: Bool { _authData != nil }
  public mutating func clearAuthData() { _authData = nil }
  public var protocolVersion: Int32 { get { _protocolVersion ?? 0 } set { _protocolVersion = newValue } }
  public var hasProtocolVersion: Bool { _protocolVersion != nil }
  public mutating func clearProtocolVersion() { _protocolVersion = nil }
  public var authMethodName: String { get { _authMethodName ?? "" } set { _authMethodName = newValue } }
  public var hasAuthMethodName: Bool { _authMethodName != nil }
  public mutating func clearAuthMethodName() { _authMethodName = nil }
  public var proxyToBrokerURL: String { get { _proxyToBrokerURL ?? "" } set { _proxyToBrokerURL = newValue } }
  public var hasProxyToBrokerURL: Bool { _proxyToBrokerURL != nil }
  public mutating func clearProxyToBrokerURL() { _proxyToBrokerURL = nil }
  public var originalPrincipal: String { get { _originalPrincipal ?? "" } set { _originalPrincipal = newValue } }
  public var hasOriginalPrincipal: Bool { _originalPrincipal != nil }
  public mutating func clearOriginalPrincipal() { _originalPrincipal = nil }
  public var originalAuthData: String { get { _originalAuthData ?? "" } set { _originalAuthData = newValue } }
  public var hasOriginalAuthData: Bool { _originalAuthData != nil }
  public mutating func clearOriginalAuthData() { _originalAuthData = nil }
  public var originalAuthMethod: String { get { _originalAuthMethod ?? "" } set { _originalAuthMethod = newValue } }
  public var hasOriginalAuthMethod: Bool { _originalAuthMethod != nil }
  public mutating func clearOriginalAuthMethod() { _originalAuthMethod = nil }
  public var featureFlags: ProtoFeatureFlags { get { _featureFlags?.value ?? ProtoFeatureFlags() } set { _featureFlags = Boxed(newValue) } }
  public var hasFeatureFlags: Bool { _featureFlags != nil }
  public mutating func clearFeatureFlags() { _featureFlags = nil }
  public var proxyVersion: String { get { _proxyVersion ?? "" } set { _proxyVersion = newValue } }
  public var hasProxyVersion: Bool { _proxyVersion != nil }
  public mutating func clearProxyVersion() { _proxyVersion = nil }
  /// The IP address of the client, set by Meridian's proxy. Trusted only from a proxy role.
  public var meridianClientAddress: String { get { _meridianClientAddress ?? "" } set { _meridianClientAddress = newValue } }
  public var hasMeridianClientAddress: Bool { _meridianClientAddress != nil }
  public mutating func clearMeridianClientAddress() { _meridianClientAddress = nil }
  /// Set by a Meridian proxy that routes this library's commands to their topics' owners: the client's URL scheme.
  public var meridianRoutingScheme: String { get { _meridianRoutingScheme ?? "" } set { _meridianRoutingScheme = newValue } }
  public var hasMeridianRoutingScheme: Bool { _meridianRoutingScheme != nil }
  public mutating func clearMeridianRoutingScheme() { _meridianRoutingScheme = nil }
  /// Set by Meridian's proxy: the host name in the client's TLS handshake, and the proxy's own IP address and port.
  public var meridianServerName: String { get { _meridianServerName ?? "" } set { _meridianServerName = newValue } }
  public var hasMeridianServerName: Bool { _meridianServerName != nil }
  public mutating func clearMeridianServerName() { _meridianServerName = nil }
  public var meridianProxyAddress: String { get { _meridianProxyAddress ?? "" } set { _meridianProxyAddress = newValue } }
  public var hasMeridianProxyAddress: Bool { _meridianProxyAddress != nil }
  public mutating func clearMeridianProxyAddress() { _meridianProxyAddress = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _clientVersion: String?
  private var _authMethod: ProtoAuthMethod?
  private var _authData: Data?
  private var _protocolVersion: Int32?
  private var _authMethodName: String?
  private var _proxyToBrokerURL: String?
  private var _originalPrincipal: String?
  private var _originalAuthData: String?
  private var _originalAuthMethod: String?
  private var _featureFlags: Boxed<ProtoFeatureFlags>?
  private var _proxyVersion: String?
  private var _meridianClientAddress: String?
  private var _meridianRoutingScheme: String?
  private var _meridianServerName: String?
  private var _meridianProxyAddress: String?

  public var missingField: String? {
    if _clientVersion == nil { return "CommandConnect.client_version" }
    if let value = _featureFlags?.value, let missing = value.missingField { return missing }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _clientVersion = try reader.byteString().text
      case 16: if let value: ProtoAuthMethod = try reader.enumeration(tag, &unknownFields) { _authMethod = value }
      case 26: _authData = try reader.bytes()
      case 32: _protocolVersion = try reader.int32()
      case 42: _authMethodName = try reader.byteString().text
      case 50: _proxyToBrokerURL = try reader.byteString().text
      case 58: _originalPrincipal = try reader.byteString().text
      case 66: _originalAuthData = try reader.byteString().text
      case 74: _originalAuthMethod = try reader.byteString().text
      case 82: try reader.message(&_featureFlags)
      case 90: _proxyVersion = try reader.byteString().text
      case 8002: _meridianClientAddress = try reader.byteString().text
      case 8010: _meridianRoutingScheme = try reader.byteString().text
      case 8018: _meridianServerName = try reader.byteString().text
      case 8026: _meridianProxyAddress = try reader.byteString().text
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.string(8026, _meridianProxyAddress)
    writer.string(8018, _meridianServerName)
    writer.string(8010, _meridianRoutingScheme)
    writer.string(8002, _meridianClientAddress)
    writer.string(90, _proxyVersion)
    writer.message(82, _featureFlags)
    writer.string(74, _originalAuthMethod)
    writer.string(66, _originalAuthData)
    writer.string(58, _originalPrincipal)
    writer.string(50, _proxyToBrokerURL)
    writer.string(42, _authMethodName)
    writer.int32(32, _protocolVersion)
    writer.bytes(26, _authData)
    writer.enumeration(16, _authMethod)
    writer.string(10, _clientVersion)
  }
}

public struct ProtoCommandConnected: Message {
  public var serverVersion: String { get { _serverVersion ?? "" } set { _serverVersion = newValue } }
  public var hasServerVersion: Bool { _serverVersion != nil }
  public mutating func clearServerVersion() { _serverVersion = nil }
  public var protocolVersion: Int32 { get { _protocolVersion ?? 0 } set { _protocolVersion = newValue } }
  public var hasProtocolVersion: Bool { _protocolVersion != nil }
  public mutating func clearProtocolVersion() { _protocolVersion = nil }
  public var maxMessageSize: Int32 { get { _maxMessageSize ?? 0 } set { _maxMessageSize = newValue } }
  public var hasMaxMessageSize: Bool { _maxMessageSize != nil }
  public mutating func clearMaxMessageSize() { _maxMessageSize = nil }
  public var featureFlags: ProtoFeatureFlags { get { _featureFlags?.value ?? ProtoFeatureFlags() } set { _featureFlags = Boxed(newValue) } }
  public var hasFeatureFlags: Bool { _featureFlags != nil }
  public mutating func clearFeatureFlags() { _featureFlags = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _serverVersion: String?
  private var _protocolVersion: Int32?
  private var _maxMessageSize: Int32?
  private var _featureFlags: Boxed<ProtoFeatureFlags>?

  public var missingField: String? {
    if _serverVersion == nil { return "CommandConnected.server_version" }
    if let value = _featureFlags?.value, let missing = value.missingField { return missing }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _serverVersion = try reader.byteString().text
      case 16: _protocolVersion = try reader.int32()
      case 24: _maxMessageSize = try reader.int32()
      case 34: try reader.message(&_featureFlags)
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.message(34, _featureFlags)
    writer.int32(24, _maxMessageSize)
    writer.int32(16, _protocolVersion)
    writer.string(10, _serverVersion)
  }
}

public struct ProtoAuthData: Message {
  public var authMethodName: String { get { _authMethodName ?? "" } set { _authMethodName = newValue } }
  public var hasAuthMethodName: Bool { _authMethodName != nil }
  public mutating func clearAuthMethodName() { _authMethodName = nil }
  public var authData: Data { get { _authData ?? Data() } set { _authData = newValue } }
  public var hasAuthData: Bool { _authData != nil }
  public mutating func clearAuthData() { _authData = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _authMethodName: String?
  private var _authData: Data?

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _authMethodName = try reader.byteString().text
      case 18: _authData = try reader.bytes()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.bytes(18, _authData)
    writer.string(10, _authMethodName)
  }
}

public struct ProtoCommandAuthResponse: Message {
  public var clientVersion: String { get { _clientVersion ?? "" } set { _clientVersion = newValue } }
  public var hasClientVersion: Bool { _clientVersion != nil }
  public mutating func clearClientVersion() { _clientVersion = nil }
  public var response: ProtoAuthData { get { _response?.value ?? ProtoAuthData() } set { _response = Boxed(newValue) } }
  public var hasResponse: Bool { _response != nil }
  public mutating func clearResponse() { _response = nil }
  public var protocolVersion: Int32 { get { _protocolVersion ?? 0 } set { _protocolVersion = newValue } }
  public var hasProtocolVersion: Bool { _protocolVersion != nil }
  public mutating func clearProtocolVersion() { _protocolVersion = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _clientVersion: String?
  private var _response: Boxed<ProtoAuthData>?
  private var _protocolVersion: Int32?

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _clientVersion = try reader.byteString().text
      case 18: try reader.message(&_response)
      case 24: _protocolVersion = try reader.int32()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.int32(24, _protocolVersion)
    writer.message(18, _response)
    writer.string(10, _clientVersion)
  }
}

public struct ProtoCommandAuthChallenge: Message {
  public var serverVersion: String { get { _serverVersion ?? "" } set { _serverVersion = newValue } }
  public var hasServerVersion: Bool { _serverVersion != nil }
  public mutating func clearServerVersion() { _serverVersion = nil }
  public var challenge: ProtoAuthData { get { _challenge?.value ?? ProtoAuthData() } set { _challenge = Boxed(newValue) } }
  public var hasChallenge: Bool { _challenge != nil }
  public mutating func clearChallenge() { _challenge = nil }
  public var protocolVersion: Int32 { get { _protocolVersion ?? 0 } set { _protocolVersion = newValue } }
  public var hasProtocolVersion: Bool { _protocolVersion != nil }
  public mutating func clearProtocolVersion() { _protocolVersion = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _serverVersion: String?
  private var _challenge: Boxed<ProtoAuthData>?
  private var _protocolVersion: Int32?

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _serverVersion = try reader.byteString().text
      case 18: try reader.message(&_challenge)
      case 24: _protocolVersion = try reader.int32()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.int32(24, _protocolVersion)
    writer.message(18, _challenge)
    writer.string(10, _serverVersion)
  }
}

public struct ProtoCommandPing: Message {
  /// A link's heartbeat: the sender's clock (milliseconds since 1970) comes back in the pong.
  public var meridianClockMs: Int64 { get { _meridianClockMs ?? 0 } set { _meridianClockMs = newValue } }
  public var hasMeridianClockMs: Bool { _meridianClockMs != nil }
  public mutating func clearMeridianClockMs() { _meridianClockMs = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _meridianClockMs: Int64?

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8000: _meridianClockMs = try reader.int64()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.int64(8000, _meridianClockMs)
  }
}

public struct ProtoCommandPong: Message {
  public var meridianEchoedClockMs: Int64 { get { _meridianEchoedClockMs ?? 0 } set { _meridianEchoedClockMs = newValue } }
  public var hasMeridianEchoedClockMs: Bool { _meridianEchoedClockMs != nil }
  public mutating func clearMeridianEchoedClockMs() { _meridianEchoedClockMs = nil }
  public var meridianClockMs: Int64 { get { _meridianClockMs ?? 0 } set { _meridianClockMs = newValue } }
  public var hasMeridianClockMs: Bool { _meridianClockMs != nil }
  public mutating func clearMeridianClockMs() { _meridianClockMs = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _meridianEchoedClockMs: Int64?
  private var _meridianClockMs: Int64?

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8000: _meridianEchoedClockMs = try reader.int64()
      case 8008: _meridianClockMs = try reader.int64()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.int64(8008, _meridianClockMs)
    writer.int64(8000, _meridianEchoedClockMs)
  }
}

public struct ProtoCommandSuccess: Message {
  public var requestID: UInt64 { get { _requestID ?? 0 } set { _requestID = newValue } }
  public var hasRequestID: Bool { _requestID != nil }
  public mutating func clearRequestID() { _requestID = nil }
  public var schema: ProtoSchema { get { _schema?.value ?? ProtoSchema() } set { _schema = Boxed(newValue) } }
  public var hasSchema: Bool { _schema != nil }
  public mutating func clearSchema() { _schema = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _requestID: UInt64?
  private var _schema: Boxed<ProtoSchema>?

  public var missingField: String? {
    if _requestID == nil { return "CommandSuccess.request_id" }
    if let value = _schema?.value, let missing = value.missingField { return missing }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _requestID = try reader.uint64()
      case 18: try reader.message(&_schema)
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.message(18, _schema)
    writer.uint64(8, _requestID)
  }
}

public struct ProtoCommandError: Message {
  public var requestID: UInt64 { get { _requestID ?? 0 } set { _requestID = newValue } }
  public var hasRequestID: Bool { _requestID != nil }
  public mutating func clearRequestID() { _requestID = nil }
  public var error: ProtoServerError { get { _error ?? .unknownError } set { _error = newValue } }
  public var hasError: Bool { _error != nil }
  public mutating func clearError() { _error = nil }
  public var message: String { get { _message ?? "" } set { _message = newValue } }
  public var hasMessage: Bool { _message != nil }
  public mutating func clearMessage() { _message = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _requestID: UInt64?
  private var _error: ProtoServerError?
  private var _message: String?

  public var missingField: String? {
    if _requestID == nil { return "CommandError.request_id" }
    if _error == nil { return "CommandError.error" }
    if _message == nil { return "CommandError.message" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _requestID = try reader.uint64()
      case 16: if let value: ProtoServerError = try reader.enumeration(tag, &unknownFields) { _error = value }
      case 26: _message = try reader.byteString().text
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.string(26, _message)
    writer.enumeration(16, _error)
    writer.uint64(8, _requestID)
  }
}

public struct ProtoCommandPartitionedTopicMetadata: Message {
  public var topic: String { get { _topic ?? "" } set { _topic = newValue } }
  public var hasTopic: Bool { _topic != nil }
  public mutating func clearTopic() { _topic = nil }
  public var requestID: UInt64 { get { _requestID ?? 0 } set { _requestID = newValue } }
  public var hasRequestID: Bool { _requestID != nil }
  public mutating func clearRequestID() { _requestID = nil }
  public var originalPrincipal: String { get { _originalPrincipal ?? "" } set { _originalPrincipal = newValue } }
  public var hasOriginalPrincipal: Bool { _originalPrincipal != nil }
  public mutating func clearOriginalPrincipal() { _originalPrincipal = nil }
  public var originalAuthData: String { get { _originalAuthData ?? "" } set { _originalAuthData = newValue } }
  public var hasOriginalAuthData: Bool { _originalAuthData != nil }
  public mutating func clearOriginalAuthData() { _originalAuthData = nil }
  public var originalAuthMethod: String { get { _originalAuthMethod ?? "" } set { _originalAuthMethod = newValue } }
  public var hasOriginalAuthMethod: Bool { _originalAuthMethod != nil }
  public mutating func clearOriginalAuthMethod() { _originalAuthMethod = nil }
  public var metadataAutoCreationEnabled: Bool { get { _metadataAutoCreationEnabled ?? true } set { _metadataAutoCreationEnabled = newValue } }
  public var hasMetadataAutoCreationEnabled: Bool { _metadataAutoCreationEnabled != nil }
  public mutating func clearMetadataAutoCreationEnabled() { _metadataAutoCreationEnabled = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _topic: String?
  private var _requestID: UInt64?
  private var _originalPrincipal: String?
  private var _originalAuthData: String?
  private var _originalAuthMethod: String?
  private var _metadataAutoCreationEnabled: Bool?

  public var missingField: String? {
    if _topic == nil { return "CommandPartitionedTopicMetadata.topic" }
    if _requestID == nil { return "CommandPartitionedTopicMetadata.request_id" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _topic = try reader.byteString().text
      case 16: _requestID = try reader.uint64()
      case 26: _originalPrincipal = try reader.byteString().text
      case 34: _originalAuthData = try reader.byteString().text
      case 42: _originalAuthMethod = try reader.byteString().text
      case 48: _metadataAutoCreationEnabled = try reader.bool()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.bool(48, _metadataAutoCreationEnabled)
    writer.string(42, _originalAuthMethod)
    writer.string(34, _originalAuthData)
    writer.string(26, _originalPrincipal)
    writer.uint64(16, _requestID)
    writer.string(10, _topic)
  }
}

public struct ProtoCommandPartitionedTopicMetadataResponse: Message {
  public var partitions: UInt32 { get { _partitions ?? 0 } set { _partitions = newValue } }
  public var hasPartitions: Bool { _partitions != nil }
  public mutating func clearPartitions() { _partitions = nil }
  public var requestID: UInt64 { get { _requestID ?? 0 } set { _requestID = newValue } }
  public var hasRequestID: Bool { _requestID != nil }
  public mutating func clearRequestID() { _requestID = nil }
  public var response: ProtoCommandPartitionedTopicMetadataResponse.LookupType { get { _response ?? .success } set { _response = newValue } }
  public var hasResponse: Bool { _response != nil }
  public mutating func clearResponse() { _response = nil }
  public var error: ProtoServerError { get { _error ?? .unknownError } set { _error = newValue } }
  public var hasError: Bool { _error != nil }
  public mutating func clearError() { _error = nil }
  public var message: String { get { _message ?? "" } set { _message = newValue } }
  public var hasMessage: Bool { _message != nil }
  public mutating func clearMessage() { _message = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _partitions: UInt32?
  private var _requestID: UInt64?
  private var _response: ProtoCommandPartitionedTopicMetadataResponse.LookupType?
  private var _error: ProtoServerError?
  private var _message: String?

  public var missingField: String? {
    if _requestID == nil { return "CommandPartitionedTopicMetadataResponse.request_id" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _partitions = try reader.uint32()
      case 16: _requestID = try reader.uint64()
      case 24: if let value: ProtoCommandPartitionedTopicMetadataResponse.LookupType = try reader.enumeration(tag, &unknownFields) { _response = value }
      case 32: if let value: ProtoServerError = try reader.enumeration(tag, &unknownFields) { _error = value }
      case 42: _message = try reader.byteString().text
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.string(42, _message)
    writer.enumeration(32, _error)
    writer.enumeration(24, _response)
    writer.uint64(16, _requestID)
    writer.uint32(8, _partitions)
  }

  public enum LookupType: Int, CaseIterable, Sendable {
    case success = 0
    case failed = 1
  }
}

public struct ProtoCommandLookupTopic: Message {
  public var topic: String { get { _topic ?? "" } set { _topic = newValue } }
  public var hasTopic: Bool { _topic != nil }
  public mutating func clearTopic() { _topic = nil }
  public var requestID: UInt64 { get { _requestID ?? 0 } set { _requestID = newValue } }
  public var hasRequestID: Bool { _requestID != nil }
  public mutating func clearRequestID() { _requestID = nil }
  public var authoritative: Bool { get { _authoritative ?? false } set { _authoritative = newValue } }
  public var hasAuthoritative: Bool { _authoritative != nil }
  public mutating func clearAuthoritative() { _authoritative = nil }
  public var originalPrincipal: String { get { _originalPrincipal ?? "" } set { _originalPrincipal = newValue } }
  public var hasOriginalPrincipal: Bool { _originalPrincipal != nil }
  public mutating func clearOriginalPrincipal() { _originalPrincipal = nil }
  public var originalAuthData: String { get { _originalAuthData ?? "" } set { _originalAuthData = newValue } }
  public var hasOriginalAuthData: Bool { _originalAuthData != nil }
  public mutating func clearOriginalAuthData() { _originalAuthData = nil }
  public var originalAuthMethod: String { get { _originalAuthMethod ?? "" } set { _originalAuthMethod = newValue } }
  public var hasOriginalAuthMethod: Bool { _originalAuthMethod != nil }
  public mutating func clearOriginalAuthMethod() { _originalAuthMethod = nil }
  public var advertisedListenerName: String { get { _advertisedListenerName ?? "" } set { _advertisedListenerName = newValue } }
  public var hasAdvertisedListenerName: Bool { _advertisedListenerName != nil }
  public mutating func clearAdvertisedListenerName() { _advertisedListenerName = nil }
  public var properties: [ProtoKeyValue] = []
  public var unknownFields = UnknownFields()
  public init() {}
  private var _topic: String?
  private var _requestID: UInt64?
  private var _authoritative: Bool?
  private var _originalPrincipal: String?
  private var _originalAuthData: String?
  private var _originalAuthMethod: String?
  private var _advertisedListenerName: String?

  public var missingField: String? {
    if _topic == nil { return "CommandLookupTopic.topic" }
    if _requestID == nil { return "CommandLookupTopic.request_id" }
    for value in self.properties { if let missing = value.missingField { return missing } }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _topic = try reader.byteString().text
      case 16: _requestID = try reader.uint64()
      case 24: _authoritative = try reader.bool()
      case 34: _originalPrincipal = try reader.byteString().text
      case 42: _originalAuthData = try reader.byteString().text
      case 50: _originalAuthMethod = try reader.byteString().text
      case 58: _advertisedListenerName = try reader.byteString().text
      case 66: try reader.message(&self.properties)
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    for value in self.properties.reversed() { writer.message(66, value) }
    writer.string(58, _advertisedListenerName)
    writer.string(50, _originalAuthMethod)
    writer.string(42, _originalAuthData)
    writer.string(34, _originalPrincipal)
    writer.bool(24, _authoritative)
    writer.uint64(16, _requestID)
    writer.string(10, _topic)
  }
}

public struct ProtoCommandLookupTopicResponse: Message {
  public var brokerServiceURL: String { get { _brokerServiceURL ?? "" } set { _brokerServiceURL = newValue } }
  public var hasBrokerServiceURL: Bool { _brokerServiceURL != nil }
  public mutating func clearBrokerServiceURL() { _brokerServiceURL = nil }
  public var brokerServiceURLTls: String { get { _brokerServiceURLTls ?? "" } set { _brokerServiceURLTls = newValue } }
  public var hasBrokerServiceURLTls: Bool { _brokerServiceURLTls != nil }
  public mutating func clearBrokerServiceURLTls() { _brokerServiceURLTls = nil }
  public var response: ProtoCommandLookupTopicResponse.LookupType { get { _response ?? .redirect } set { _response = newValue } }
  public var hasResponse: Bool { _response != nil }
  public mutating func clearResponse() { _response = nil }
  public var requestID: UInt64 { get { _requestID ?? 0 } set { _requestID = newValue } }
  public var hasRequestID: Bool { _requestID != nil }
  public mutating func clearRequestID() { _requestID = nil }
  public var authoritative: Bool { get { _authoritative ?? false } set { _authoritative = newValue } }
  public var hasAuthoritative: Bool { _authoritative != nil }
  public mutating func clearAuthoritative() { _authoritative = nil }
  public var error: ProtoServerError { get { _error ?? .unknownError } set { _error = newValue } }
  public var hasError: Bool { _error != nil }
  public mutating func clearError() { _error = nil }
  public var message: String { get { _message ?? "" } set { _message = newValue } }
  public var hasMessage: Bool { _message != nil }
  public mutating func clearMessage() { _message = nil }
  public var proxyThroughServiceURL: Bool { get { _proxyThroughServiceURL ?? false } set { _proxyThroughServiceURL = newValue } }
  public var hasProxyThroughServiceURL: Bool { _proxyThroughServiceURL != nil }
  public mutating func clearProxyThroughServiceURL() { _proxyThroughServiceURL = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _brokerServiceURL: String?
  private var _brokerServiceURLTls: String?
  private var _response: ProtoCommandLookupTopicResponse.LookupType?
  private var _requestID: UInt64?
  private var _authoritative: Bool?
  private var _error: ProtoServerError?
  private var _message: String?
  private var _proxyThroughServiceURL: Bool?

  public var missingField: String? {
    if _requestID == nil { return "CommandLookupTopicResponse.request_id" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _brokerServiceURL = try reader.byteString().text
      case 18: _brokerServiceURLTls = try reader.byteString().text
      case 24: if let value: ProtoCommandLookupTopicResponse.LookupType = try reader.enumeration(tag, &unknownFields) { _response = value }
      case 32: _requestID = try reader.uint64()
      case 40: _authoritative = try reader.bool()
      case 48: if let value: ProtoServerError = try reader.enumeration(tag, &unknownFields) { _error = value }
      case 58: _message = try reader.byteString().text
      case 64: _proxyThroughServiceURL = try reader.bool()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.bool(64, _proxyThroughServiceURL)
    writer.string(58, _message)
    writer.enumeration(48, _error)
    writer.bool(40, _authoritative)
    writer.uint64(32, _requestID)
    writer.enumeration(24, _response)
    writer.string(18, _brokerServiceURLTls)
    writer.string(10, _brokerServiceURL)
  }

  public enum LookupType: Int, CaseIterable, Sendable {
    case redirect = 0
    case connect = 1
    case failed = 2
  }
}

public struct ProtoCommandGetTopicsOfNamespace: Message {
  public var requestID: UInt64 { get { _requestID ?? 0 } set { _requestID = newValue } }
  public var hasRequestID: Bool { _requestID != nil }
  public mutating func clearRequestID() { _requestID = nil }
  public var namespace: String { get { _namespace ?? "" } set { _namespace = newValue } }
  public var hasNamespace: Bool { _namespace != nil }
  public mutating func clearNamespace() { _namespace = nil }
  public var mode: ProtoCommandGetTopicsOfNamespace.Mode { get { _mode ?? .persistent } set { _mode = newValue } }
  public var hasMode: Bool { _mode != nil }
  public mutating func clearMode() { _mode = nil }
  public var topicsPattern: String { get { _topicsPattern ?? "" } set { _topicsPattern = newValue } }
  public var hasTopicsPattern: Bool { _topicsPattern != nil }
  public mutating func clearTopicsPattern() { _topicsPattern = nil }
  public var topicsHash: String { get { _topicsHash ?? "" } set { _topicsHash = newValue } }
  public var hasTopicsHash: Bool { _topicsHash != nil }
  public mutating func clearTopicsHash() { _topicsHash = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _requestID: UInt64?
  private var _namespace: String?
  private var _mode: ProtoCommandGetTopicsOfNamespace.Mode?
  private var _topicsPattern: String?
  private var _topicsHash: String?

  public var missingField: String? {
    if _requestID == nil { return "CommandGetTopicsOfNamespace.request_id" }
    if _namespace == nil { return "CommandGetTopicsOfNamespace.namespace" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _requestID = try reader.uint64()
      case 18: _namespace = try reader.byteString().text
      case 24: if let value: ProtoCommandGetTopicsOfNamespace.Mode = try reader.enumeration(tag, &unknownFields) { _mode = value }
      case 34: _topicsPattern = try reader.byteString().text
      case 42: _topicsHash = try reader.byteString().text
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.string(42, _topicsHash)
    writer.string(34, _topicsPattern)
    writer.enumeration(24, _mode)
    writer.string(18, _namespace)
    writer.uint64(8, _requestID)
  }

  public enum Mode: Int, CaseIterable, Sendable {
    case persistent = 0
    case nonPersistent = 1
    case all = 2
  }
}

public struct ProtoCommandGetTopicsOfNamespaceResponse: Message {
  public var requestID: UInt64 { get { _requestID ?? 0 } set { _requestID = newValue } }
  public var hasRequestID: Bool { _requestID != nil }
  public mutating func clearRequestID() { _requestID = nil }
  public var topics: [String] = []
  public var filtered: Bool { get { _filtered ?? false } set { _filtered = newValue } }
  public var hasFiltered: Bool { _filtered != nil }
  public mutating func clearFiltered() { _filtered = nil }
  public var topicsHash: String { get { _topicsHash ?? "" } set { _topicsHash = newValue } }
  public var hasTopicsHash: Bool { _topicsHash != nil }
  public mutating func clearTopicsHash() { _topicsHash = nil }
  public var changed: Bool { get { _changed ?? true } set { _changed = newValue } }
  public var hasChanged: Bool { _changed != nil }
  public mutating func clearChanged() { _changed = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _requestID: UInt64?
  private var _filtered: Bool?
  private var _topicsHash: String?
  private var _changed: Bool?

  public var missingField: String? {
    if _requestID == nil { return "CommandGetTopicsOfNamespaceResponse.request_id" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _requestID = try reader.uint64()
      case 18: self.topics.append(try reader.byteString().text)
      case 24: _filtered = try reader.bool()
      case 34: _topicsHash = try reader.byteString().text
      case 40: _changed = try reader.bool()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.bool(40, _changed)
    writer.string(34, _topicsHash)
    writer.bool(24, _filtered)
    for value in self.topics.reversed() { writer.string(18, value) }
    writer.uint64(8, _requestID)
  }
}

public struct ProtoCommandWatchTopicList: Message {
  public var requestID: UInt64 { get { _requestID ?? 0 } set { _requestID = newValue } }
  public var hasRequestID: Bool { _requestID != nil }
  public mutating func clearRequestID() { _requestID = nil }
  public var watcherID: UInt64 { get { _watcherID ?? 0 } set { _watcherID = newValue } }
  public var hasWatcherID: Bool { _watcherID != nil }
  public mutating func clearWatcherID() { _watcherID = nil }
  public var namespace: String { get { _namespace ?? "" } set { _namespace = newValue } }
  public var hasNamespace: Bool { _namespace != nil }
  public mutating func clearNamespace() { _namespace = nil }
  public var topicsPattern: String { get { _topicsPattern ?? "" } set { _topicsPattern = newValue } }
  public var hasTopicsPattern: Bool { _topicsPattern != nil }
  public mutating func clearTopicsPattern() { _topicsPattern = nil }
  public var topicsHash: String { get { _topicsHash ?? "" } set { _topicsHash = newValue } }
  public var hasTopicsHash: Bool { _topicsHash != nil }
  public mutating func clearTopicsHash() { _topicsHash = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _requestID: UInt64?
  private var _watcherID: UInt64?
  private var _namespace: String?
  private var _topicsPattern: String?
  private var _topicsHash: String?

  public var missingField: String? {
    if _requestID == nil { return "CommandWatchTopicList.request_id" }
    if _watcherID == nil { return "CommandWatchTopicList.watcher_id" }
    if _namespace == nil { return "CommandWatchTopicList.namespace" }
    if _topicsPattern == nil { return "CommandWatchTopicList.topics_pattern" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _requestID = try reader.uint64()
      case 16: _watcherID = try reader.uint64()
      case 26: _namespace = try reader.byteString().text
      case 34: _topicsPattern = try reader.byteString().text
      case 42: _topicsHash = try reader.byteString().text
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.string(42, _topicsHash)
    writer.string(34, _topicsPattern)
    writer.string(26, _namespace)
    writer.uint64(16, _watcherID)
    writer.uint64(8, _requestID)
  }
}

public struct ProtoCommandWatchTopicListSuccess: Message {
  public var requestID: UInt64 { get { _requestID ?? 0 } set { _requestID = newValue } }
  public var hasRequestID: Bool { _requestID != nil }
  public mutating func clearRequestID() { _requestID = nil }
  public var watcherID: UInt64 { get { _watcherID ?? 0 } set { _watcherID = newValue } }
  public var hasWatcherID: Bool { _watcherID != nil }
  public mutating func clearWatcherID() { _watcherID = nil }
  public var topic: [String] = []
  public var topicsHash: String { get { _topicsHash ?? "" } set { _topicsHash = newValue } }
  public var hasTopicsHash: Bool { _topicsHash != nil }
  public mutating func clearTopicsHash() { _topicsHash = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _requestID: UInt64?
  private var _watcherID: UInt64?
  private var _topicsHash: String?

  public var missingField: String? {
    if _requestID == nil { return "CommandWatchTopicListSuccess.request_id" }
    if _watcherID == nil { return "CommandWatchTopicListSuccess.watcher_id" }
    if _topicsHash == nil { return "CommandWatchTopicListSuccess.topics_hash" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _requestID = try reader.uint64()
      case 16: _watcherID = try reader.uint64()
      case 26: self.topic.append(try reader.byteString().text)
      case 34: _topicsHash = try reader.byteString().text
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.string(34, _topicsHash)
    for value in self.topic.reversed() { writer.string(26, value) }
    writer.uint64(16, _watcherID)
    writer.uint64(8, _requestID)
  }
}

public struct ProtoCommandWatchTopicUpdate: Message {
  public var watcherID: UInt64 { get { _watcherID ?? 0 } set { _watcherID = newValue } }
  public var hasWatcherID: Bool { _watcherID != nil }
  public mutating func clearWatcherID() { _watcherID = nil }
  public var newTopics: [String] = []
  public var deletedTopics: [String] = []
  public var topicsHash: String { get { _topicsHash ?? "" } set { _topicsHash = newValue } }
  public var hasTopicsHash: Bool { _topicsHash != nil }
  public mutating func clearTopicsHash() { _topicsHash = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _watcherID: UInt64?
  private var _topicsHash: String?

  public var missingField: String? {
    if _watcherID == nil { return "CommandWatchTopicUpdate.watcher_id" }
    if _topicsHash == nil { return "CommandWatchTopicUpdate.topics_hash" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _watcherID = try reader.uint64()
      case 18: self.newTopics.append(try reader.byteString().text)
      case 26: self.deletedTopics.append(try reader.byteString().text)
      case 34: _topicsHash = try reader.byteString().text
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.string(34, _topicsHash)
    for value in self.deletedTopics.reversed() { writer.string(26, value) }
    for value in self.newTopics.reversed() { writer.string(18, value) }
    writer.uint64(8, _watcherID)
  }
}

public struct ProtoCommandWatchTopicListClose: Message {
  public var requestID: UInt64 { get { _requestID ?? 0 } set { _requestID = newValue } }
  public var hasRequestID: Bool { _requestID != nil }
  public mutating func clearRequestID() { _requestID = nil }
  public var watcherID: UInt64 { get { _watcherID ?? 0 } set { _watcherID = newValue } }
  public var hasWatcherID: Bool { _watcherID != nil }
  public mutating func clearWatcherID() { _watcherID = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _requestID: UInt64?
  private var _watcherID: UInt64?

  public var missingField: String? {
    if _requestID == nil { return "CommandWatchTopicListClose.request_id" }
    if _watcherID == nil { return "CommandWatchTopicListClose.watcher_id" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _requestID = try reader.uint64()
      case 16: _watcherID = try reader.uint64()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.uint64(16, _watcherID)
    writer.uint64(8, _requestID)
  }
}

public struct ProtoCommandProducer: Message {
  public var topic: String { get { _topic ?? "" } set { _topic = newValue } }
  public var hasTopic: Bool { _topic != nil }
  public mutating func clearTopic() { _topic = nil }
  public var producerID: UInt64 { get { _producerID ?? 0 } set { _producerID = newValue } }
  public var hasProducerID: Bool { _producerID != nil }
  public mutating func clearProducerID() { _producerID = nil }
  public var requestID: UInt64 { get { _requestID ?? 0 } set { _requestID = newValue } }
  public var hasRequestID: Bool { _requestID != nil }
  public mutating func clearRequestID() { _requestID = nil }
  public var producerName: String { get { _producerName ?? "" } set { _producerName = newValue } }
  public var hasProducerName: Bool { _producerName != nil }
  public mutating func clearProducerName() { _producerName = nil }
  public var encrypted: Bool { get { _encrypted ?? false } set { _encrypted = newValue } }
  public var hasEncrypted: Bool { _encrypted != nil }
  public mutating func clearEncrypted() { _encrypted = nil }
  public var metadata: [ProtoKeyValue] = []
  public var schema: ProtoSchema { get { _schema?.value ?? ProtoSchema() } set { _schema = Boxed(newValue) } }
  public var hasSchema: Bool { _schema != nil }
  public mutating func clearSchema() { _schema = nil }
  public var epoch: UInt64 { get { _epoch ?? 0 } set { _epoch = newValue } }
  public var hasEpoch: Bool { _epoch != nil }
  public mutating func clearEpoch() { _epoch = nil }
  public var userProvidedProducerName: Bool { get { _userProvidedProducerName ?? true } set { _userProvidedProducerName = newValue } }
  public var hasUserProvidedProducerName: Bool { _userProvidedProducerName != nil }
  public mutating func clearUserProvidedProducerName() { _userProvidedProducerName = nil }
  public var producerAccessMode: ProtoProducerAccessMode { get { _producerAccessMode ?? .shared } set { _producerAccessMode = newValue } }
  public var hasProducerAccessMode: Bool { _producerAccessMode != nil }
  public mutating func clearProducerAccessMode() { _producerAccessMode = nil }
  public var topicEpoch: UInt64 { get { _topicEpoch ?? 0 } set { _topicEpoch = newValue } }
  public var hasTopicEpoch: Bool { _topicEpoch != nil }
  public mutating func clearTopicEpoch() { _topicEpoch = nil }
  public var txnEnabled: Bool { get { _txnEnabled ?? false } set { _txnEnabled = newValue } }
  public var hasTxnEnabled: Bool { _txnEnabled != nil }
  public mutating func clearTxnEnabled() { _txnEnabled = nil }
  public var initialSubscriptionName: String { get { _initialSubscriptionName ?? "" } set { _initialSubscriptionName = newValue } }
  public var hasInitialSubscriptionName: Bool { _initialSubscriptionName != nil }
  public mutating func clearInitialSubscriptionName() { _initialSubscriptionName = nil }
  /// Opens a link's stream for one topic partition: a newer epoch closes an older stream of the same region at once.
  public var meridianStream: ProtoMeridianStream { get { _meridianStream?.value ?? ProtoMeridianStream() } set { _meridianStream = Boxed(newValue) } }
  public var hasMeridianStream: Bool { _meridianStream != nil }
  public mutating func clearMeridianStream() { _meridianStream = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _topic: String?
  private var _producerID: UInt64?
  private var _requestID: UInt64?
  private var _producerName: String?
  private var _encrypted: Bool?
  private var _schema: Boxed<ProtoSchema>?
  private var _epoch: UInt64?
  private var _userProvidedProducerName: Bool?
  private var _producerAccessMode: ProtoProducerAccessMode?
  private var _topicEpoch: UInt64?
  private var _txnEnabled: Bool?
  private var _initialSubscriptionName: String?
  private var _meridianStream: Boxed<ProtoMeridianStream>?

  public var missingField: String? {
    if _topic == nil { return "CommandProducer.topic" }
    if _producerID == nil { return "CommandProducer.producer_id" }
    if _requestID == nil { return "CommandProducer.request_id" }
    for value in self.metadata { if let missing = value.missingField { return missing } }
    if let value = _schema?.value, let missing = value.missingField { return missing }
    if let value = _meridianStream?.value, let missing = value.missingField { return missing }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _topic = try reader.byteString().text
      case 16: _producerID = try reader.uint64()
      case 24: _requestID = try reader.uint64()
      case 34: _producerName = try reader.byteString().text
      case 40: _encrypted = try reader.bool()
      case 50: try reader.message(&self.metadata)
      case 58: try reader.message(&_schema)
      case 64: _epoch = try reader.uint64()
      case 72: _userProvidedProducerName = try reader.bool()
      case 80: if let value: ProtoProducerAccessMode = try reader.enumeration(tag, &unknownFields) { _producerAccessMode = value }
      case 88: _topicEpoch = try reader.uint64()
      case 96: _txnEnabled = try reader.bool()
      case 106: _initialSubscriptionName = try reader.byteString().text
      case 8002: try reader.message(&_meridianStream)
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.message(8002, _meridianStream)
    writer.string(106, _initialSubscriptionName)
    writer.bool(96, _txnEnabled)
    writer.uint64(88, _topicEpoch)
    writer.enumeration(80, _producerAccessMode)
    writer.bool(72, _userProvidedProducerName)
    writer.uint64(64, _epoch)
    writer.message(58, _schema)
    for value in self.metadata.reversed() { writer.message(50, value) }
    writer.bool(40, _encrypted)
    writer.string(34, _producerName)
    writer.uint64(24, _requestID)
    writer.uint64(16, _producerID)
    writer.string(10, _topic)
  }
}

public struct ProtoMeridianStream: Message {
  public var region: String { get { _region ?? "" } set { _region = newValue } }
  public var hasRegion: Bool { _region != nil }
  public mutating func clearRegion() { _region = nil }
  public var incarnation: UInt64 { get { _incarnation ?? 0 } set { _incarnation = newValue } }
  public var hasIncarnation: Bool { _incarnation != nil }
  public mutating func clearIncarnation() { _incarnation = nil }
  public var epoch: UInt64 { get { _epoch ?? 0 } set { _epoch = newValue } }
  public var hasEpoch: Bool { _epoch != nil }
  public mutating func clearEpoch() { _epoch = nil }
  /// Present if the sender is a relay: whose entries the stream carries.
  public var originRegion: String { get { _originRegion ?? "" } set { _originRegion = newValue } }
  public var hasOriginRegion: Bool { _originRegion != nil }
  public mutating func clearOriginRegion() { _originRegion = nil }
  public var originIncarnation: UInt64 { get { _originIncarnation ?? 0 } set { _originIncarnation = newValue } }
  public var hasOriginIncarnation: Bool { _originIncarnation != nil }
  public mutating func clearOriginIncarnation() { _originIncarnation = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _region: String?
  private var _incarnation: UInt64?
  private var _epoch: UInt64?
  private var _originRegion: String?
  private var _originIncarnation: UInt64?

  public var missingField: String? {
    if _region == nil { return "MeridianStream.region" }
    if _incarnation == nil { return "MeridianStream.incarnation" }
    if _epoch == nil { return "MeridianStream.epoch" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _region = try reader.byteString().text
      case 16: _incarnation = try reader.uint64()
      case 24: _epoch = try reader.uint64()
      case 34: _originRegion = try reader.byteString().text
      case 40: _originIncarnation = try reader.uint64()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.uint64(40, _originIncarnation)
    writer.string(34, _originRegion)
    writer.uint64(24, _epoch)
    writer.uint64(16, _incarnation)
    writer.string(10, _region)
  }
}

public struct ProtoCommandProducerSuccess: Message {
  public var requestID: UInt64 { get { _requestID ?? 0 } set { _requestID = newValue } }
  public var hasRequestID: Bool { _requestID != nil }
  public mutating func clearRequestID() { _requestID = nil }
  public var producerName: String { get { _producerName ?? "" } set { _producerName = newValue } }
  public var hasProducerName: Bool { _producerName != nil }
  public mutating func clearProducerName() { _producerName = nil }
  public var lastSequenceID: Int64 { get { _lastSequenceID ?? -1 } set { _lastSequenceID = newValue } }
  public var hasLastSequenceID: Bool { _lastSequenceID != nil }
  public mutating func clearLastSequenceID() { _lastSequenceID = nil }
  public var schemaVersion: Data { get { _schemaVersion ?? Data() } set { _schemaVersion = newValue } }
  public var hasSchemaVersion: Bool { _schemaVersion != nil }
  public mutating func clearSchemaVersion() { _schemaVersion = nil }
  public var topicEpoch: UInt64 { get { _topicEpoch ?? 0 } set { _topicEpoch = newValue } }
  public var hasTopicEpoch: Bool { _topicEpoch != nil }
  public mutating func clearTopicEpoch() { _topicEpoch = nil }
  public var producerReady: Bool { get { _producerReady ?? true } set { _producerReady = newValue } }
  public var hasProducerReady: Bool { _producerReady != nil }
  public mutating func clearProducerReady() { _producerReady = nil }
  /// The receiver's watermark for the stream: the sender resumes after it.
  public var meridianResume: ProtoMeridianOrigin { get { _meridianResume?.value ?? ProtoMeridianOrigin() } set { _meridianResume = Boxed(newValue) } }
  public var hasMeridianResume: Bool { _meridianResume != nil }
  public mutating func clearMeridianResume() { _meridianResume = nil }
  /// As in CommandSendReceipt.
  public var meridianPromised: Int64 { get { _meridianPromised ?? 0 } set { _meridianPromised = newValue } }
  public var hasMeridianPromised: Bool { _meridianPromised != nil }
  public mutating func clearMeridianPromised() { _meridianPromised = nil }
  public var meridianVouch: UInt32 { get { _meridianVouch ?? 0 } set { _meridianVouch = newValue } }
  public var hasMeridianVouch: Bool { _meridianVouch != nil }
  public mutating func clearMeridianVouch() { _meridianVouch = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _requestID: UInt64?
  private var _producerName: String?
  private var _lastSequenceID: Int64?
  private var _schemaVersion: Data?
  private var _topicEpoch: UInt64?
  private var _producerReady: Bool?
  private var _meridianResume: Boxed<ProtoMeridianOrigin>?
  private var _meridianPromised: Int64?
  private var _meridianVouch: UInt32?

  public var missingField: String? {
    if _requestID == nil { return "CommandProducerSuccess.request_id" }
    if _producerName == nil { return "CommandProducerSuccess.producer_name" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _requestID = try reader.uint64()
      case 18: _producerName = try reader.byteString().text
      case 24: _lastSequenceID = try reader.int64()
      case 34: _schemaVersion = try reader.bytes()
      case 40: _topicEpoch = try reader.uint64()
      case 48: _producerReady = try reader.bool()
      case 8002: try reader.message(&_meridianResume)
      case 8008: _meridianPromised = try reader.int64()
      case 8016: _meridianVouch = try reader.uint32()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.uint32(8016, _meridianVouch)
    writer.int64(8008, _meridianPromised)
    writer.message(8002, _meridianResume)
    writer.bool(48, _producerReady)
    writer.uint64(40, _topicEpoch)
    writer.bytes(34, _schemaVersion)
    writer.int64(24, _lastSequenceID)
    writer.string(18, _producerName)
    writer.uint64(8, _requestID)
  }
}

public struct ProtoCommandSend: Message {
  public var producerID: UInt64 { get { _producerID ?? 0 } set { _producerID = newValue } }
  public var hasProducerID: Bool { _producerID != nil }
  public mutating func clearProducerID() { _producerID = nil }
  public var sequenceID: UInt64 { get { _sequenceID ?? 0 } set { _sequenceID = newValue } }
  public var hasSequenceID: Bool { _sequenceID != nil }
  public mutating func clearSequenceID() { _sequenceID = nil }
  public var numMessages: Int32 { get { _numMessages ?? 1 } set { _numMessages = newValue } }
  public var hasNumMessages: Bool { _numMessages != nil }
  public mutating func clearNumMessages() { _numMessages = nil }
  public var txnidLeastBits: UInt64 { get { _txnidLeastBits ?? 0 } set { _txnidLeastBits = newValue } }
  public var hasTxnidLeastBits: Bool { _txnidLeastBits != nil }
  public mutating func clearTxnidLeastBits() { _txnidLeastBits = nil }
  public var txnidMostBits: UInt64 { get { _txnidMostBits ?? 0 } set { _txnidMostBits = newValue } }
  public var hasTxnidMostBits: Bool { _txnidMostBits != nil }
  public mutating func clearTxnidMostBits() { _txnidMostBits = nil }
  public var highestSequenceID: UInt64 { get { _highestSequenceID ?? 0 } set { _highestSequenceID = newValue } }
  public var hasHighestSequenceID: Bool { _highestSequenceID != nil }
  public mutating func clearHighestSequenceID() { _highestSequenceID = nil }
  public var isChunk: Bool { get { _isChunk ?? false } set { _isChunk = newValue } }
  public var hasIsChunk: Bool { _isChunk != nil }
  public mutating func clearIsChunk() { _isChunk = nil }
  public var marker: Bool { get { _marker ?? false } set { _marker = newValue } }
  public var hasMarker: Bool { _marker != nil }
  public mutating func clearMarker() { _marker = nil }
  public var messageID: ProtoMessageIdData { get { _messageID?.value ?? ProtoMessageIdData() } set { _messageID = Boxed(newValue) } }
  public var hasMessageID: Bool { _messageID != nil }
  public mutating func clearMessageID() { _messageID = nil }
  public var meridianOrigin: ProtoMeridianOrigin { get { _meridianOrigin?.value ?? ProtoMeridianOrigin() } set { _meridianOrigin = Boxed(newValue) } }
  public var hasMeridianOrigin: Bool { _meridianOrigin != nil }
  public mutating func clearMeridianOrigin() { _meridianOrigin = nil }
  /// Set if more entries may follow the first one in the payload. Sent only if runs were negotiated in MeridianPeer.
  public var meridianFirstEntrySize: UInt32 { get { _meridianFirstEntrySize ?? 0 } set { _meridianFirstEntrySize = newValue } }
  public var hasMeridianFirstEntrySize: Bool { _meridianFirstEntrySize != nil }
  public mutating func clearMeridianFirstEntrySize() { _meridianFirstEntrySize = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _producerID: UInt64?
  private var _sequenceID: UInt64?
  private var _numMessages: Int32?
  private var _txnidLeastBits: UInt64?
  private var _txnidMostBits: UInt64?
  private var _highestSequenceID: UInt64?
  private var _isChunk: Bool?
  private var _marker: Bool?
  private var _messageID: Boxed<ProtoMessageIdData>?
  private var _meridianOrigin: Boxed<ProtoMeridianOrigin>?
  private var _meridianFirstEntrySize: UInt32?

  public var missingField: String? {
    if _producerID == nil { return "CommandSend.producer_id" }
    if _sequenceID == nil { return "CommandSend.sequence_id" }
    if let value = _messageID?.value, let missing = value.missingField { return missing }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _producerID = try reader.uint64()
      case 16: _sequenceID = try reader.uint64()
      case 24: _numMessages = try reader.int32()
      case 32: _txnidLeastBits = try reader.uint64()
      case 40: _txnidMostBits = try reader.uint64()
      case 48: _highestSequenceID = try reader.uint64()
      case 56: _isChunk = try reader.bool()
      case 64: _marker = try reader.bool()
      case 74: try reader.message(&_messageID)
      case 8002: try reader.message(&_meridianOrigin)
      case 8008: _meridianFirstEntrySize = try reader.uint32()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.uint32(8008, _meridianFirstEntrySize)
    writer.message(8002, _meridianOrigin)
    writer.message(74, _messageID)
    writer.bool(64, _marker)
    writer.bool(56, _isChunk)
    writer.uint64(48, _highestSequenceID)
    writer.uint64(40, _txnidMostBits)
    writer.uint64(32, _txnidLeastBits)
    writer.int32(24, _numMessages)
    writer.uint64(16, _sequenceID)
    writer.uint64(8, _producerID)
  }
}

public struct ProtoCommandSendReceipt: Message {
  public var producerID: UInt64 { get { _producerID ?? 0 } set { _producerID = newValue } }
  public var hasProducerID: Bool { _producerID != nil }
  public mutating func clearProducerID() { _producerID = nil }
  public var sequenceID: UInt64 { get { _sequenceID ?? 0 } set { _sequenceID = newValue } }
  public var hasSequenceID: Bool { _sequenceID != nil }
  public mutating func clearSequenceID() { _sequenceID = nil }
  public var messageID: ProtoMessageIdData { get { _messageID?.value ?? ProtoMessageIdData() } set { _messageID = Boxed(newValue) } }
  public var hasMessageID: Bool { _messageID != nil }
  public mutating func clearMessageID() { _messageID = nil }
  public var highestSequenceID: UInt64 { get { _highestSequenceID ?? 0 } set { _highestSequenceID = newValue } }
  public var hasHighestSequenceID: Bool { _highestSequenceID != nil }
  public mutating func clearHighestSequenceID() { _highestSequenceID = nil }
  /// Everything of the stream up to and including this position is stored.
  public var meridianWatermark: ProtoMeridianOrigin { get { _meridianWatermark?.value ?? ProtoMeridianOrigin() } set { _meridianWatermark = Boxed(newValue) } }
  public var hasMeridianWatermark: Bool { _meridianWatermark != nil }
  public mutating func clearMeridianWatermark() { _meridianWatermark = nil }
  /// The highest election term that the receiver had promised for the namespace after it stored the entries.
  public var meridianPromised: Int64 { get { _meridianPromised ?? 0 } set { _meridianPromised = newValue } }
  public var hasMeridianPromised: Bool { _meridianPromised != nil }
  public mutating func clearMeridianPromised() { _meridianPromised = nil }
  /// The receiver's failover epoch plus one, if it vouches for the transactional entries up to the watermark.
  public var meridianVouch: UInt32 { get { _meridianVouch ?? 0 } set { _meridianVouch = newValue } }
  public var hasMeridianVouch: Bool { _meridianVouch != nil }
  public mutating func clearMeridianVouch() { _meridianVouch = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _producerID: UInt64?
  private var _sequenceID: UInt64?
  private var _messageID: Boxed<ProtoMessageIdData>?
  private var _highestSequenceID: UInt64?
  private var _meridianWatermark: Boxed<ProtoMeridianOrigin>?
  private var _meridianPromised: Int64?
  private var _meridianVouch: UInt32?

  public var missingField: String? {
    if _producerID == nil { return "CommandSendReceipt.producer_id" }
    if _sequenceID == nil { return "CommandSendReceipt.sequence_id" }
    if let value = _messageID?.value, let missing = value.missingField { return missing }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _producerID = try reader.uint64()
      case 16: _sequenceID = try reader.uint64()
      case 26: try reader.message(&_messageID)
      case 32: _highestSequenceID = try reader.uint64()
      case 8002: try reader.message(&_meridianWatermark)
      case 8008: _meridianPromised = try reader.int64()
      case 8016: _meridianVouch = try reader.uint32()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.uint32(8016, _meridianVouch)
    writer.int64(8008, _meridianPromised)
    writer.message(8002, _meridianWatermark)
    writer.uint64(32, _highestSequenceID)
    writer.message(26, _messageID)
    writer.uint64(16, _sequenceID)
    writer.uint64(8, _producerID)
  }
}

public struct ProtoCommandSendError: Message {
  public var producerID: UInt64 { get { _producerID ?? 0 } set { _producerID = newValue } }
  public var hasProducerID: Bool { _producerID != nil }
  public mutating func clearProducerID() { _producerID = nil }
  public var sequenceID: UInt64 { get { _sequenceID ?? 0 } set { _sequenceID = newValue } }
  public var hasSequenceID: Bool { _sequenceID != nil }
  public mutating func clearSequenceID() { _sequenceID = nil }
  public var error: ProtoServerError { get { _error ?? .unknownError } set { _error = newValue } }
  public var hasError: Bool { _error != nil }
  public mutating func clearError() { _error = nil }
  public var message: String { get { _message ?? "" } set { _message = newValue } }
  public var hasMessage: Bool { _message != nil }
  public mutating func clearMessage() { _message = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _producerID: UInt64?
  private var _sequenceID: UInt64?
  private var _error: ProtoServerError?
  private var _message: String?

  public var missingField: String? {
    if _producerID == nil { return "CommandSendError.producer_id" }
    if _sequenceID == nil { return "CommandSendError.sequence_id" }
    if _error == nil { return "CommandSendError.error" }
    if _message == nil { return "CommandSendError.message" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _producerID = try reader.uint64()
      case 16: _sequenceID = try reader.uint64()
      case 24: if let value: ProtoServerError = try reader.enumeration(tag, &unknownFields) { _error = value }
      case 34: _message = try reader.byteString().text
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.string(34, _message)
    writer.enumeration(24, _error)
    writer.uint64(16, _sequenceID)
    writer.uint64(8, _producerID)
  }
}

public struct ProtoCommandCloseProducer: Message {
  public var producerID: UInt64 { get { _producerID ?? 0 } set { _producerID = newValue } }
  public var hasProducerID: Bool { _producerID != nil }
  public mutating func clearProducerID() { _producerID = nil }
  public var requestID: UInt64 { get { _requestID ?? 0 } set { _requestID = newValue } }
  public var hasRequestID: Bool { _requestID != nil }
  public mutating func clearRequestID() { _requestID = nil }
  public var assignedBrokerServiceURL: String { get { _assignedBrokerServiceURL ?? "" } set { _assignedBrokerServiceURL = newValue } }
  public var hasAssignedBrokerServiceURL: Bool { _assignedBrokerServiceURL != nil }
  public mutating func clearAssignedBrokerServiceURL() { _assignedBrokerServiceURL = nil }
  public var assignedBrokerServiceURLTls: String { get { _assignedBrokerServiceURLTls ?? "" } set { _assignedBrokerServiceURLTls = newValue } }
  public var hasAssignedBrokerServiceURLTls: Bool { _assignedBrokerServiceURLTls != nil }
  public mutating func clearAssignedBrokerServiceURLTls() { _assignedBrokerServiceURLTls = nil }
  /// Of a link's stream: the receiver has all that the sender's topic holds.
  public var meridianIsComplete: Bool { get { _meridianIsComplete ?? false } set { _meridianIsComplete = newValue } }
  public var hasMeridianIsComplete: Bool { _meridianIsComplete != nil }
  public mutating func clearMeridianIsComplete() { _meridianIsComplete = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _producerID: UInt64?
  private var _requestID: UInt64?
  private var _assignedBrokerServiceURL: String?
  private var _assignedBrokerServiceURLTls: String?
  private var _meridianIsComplete: Bool?

  public var missingField: String? {
    if _producerID == nil { return "CommandCloseProducer.producer_id" }
    if _requestID == nil { return "CommandCloseProducer.request_id" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _producerID = try reader.uint64()
      case 16: _requestID = try reader.uint64()
      case 26: _assignedBrokerServiceURL = try reader.byteString().text
      case 34: _assignedBrokerServiceURLTls = try reader.byteString().text
      case 8000: _meridianIsComplete = try reader.bool()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.bool(8000, _meridianIsComplete)
    writer.string(34, _assignedBrokerServiceURLTls)
    writer.string(26, _assignedBrokerServiceURL)
    writer.uint64(16, _requestID)
    writer.uint64(8, _producerID)
  }
}

public enum ProtoKeySharedMode: Int, CaseIterable, Sendable {
  case autoSplit = 0
  case sticky = 1
}

public struct ProtoKeySharedMeta: Message {
  public var keySharedMode: ProtoKeySharedMode { get { _keySharedMode ?? .autoSplit } set { _keySharedMode = newValue } }
  public var hasKeySharedMode: Bool { _keySharedMode != nil }
  public mutating func clearKeySharedMode() { _keySharedMode = nil }
  public var hashRanges: [ProtoIntRange] = []
  public var allowOutOfOrderDelivery: Bool { get { _allowOutOfOrderDelivery ?? false } set { _allowOutOfOrderDelivery = newValue } }
  public var hasAllowOutOfOrderDelivery: Bool { _allowOutOfOrderDelivery != nil }
  public mutating func clearAllowOutOfOrderDelivery() { _allowOutOfOrderDelivery = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _keySharedMode: ProtoKeySharedMode?
  private var _allowOutOfOrderDelivery: Bool?

  public var missingField: String? {
    if _keySharedMode == nil { return "KeySharedMeta.keySharedMode" }
    for value in self.hashRanges { if let missing = value.missingField { return missing } }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: if let value: ProtoKeySharedMode = try reader.enumeration(tag, &unknownFields) { _keySharedMode = value }
      case 26: try reader.message(&self.hashRanges)
      case 32: _allowOutOfOrderDelivery = try reader.bool()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.bool(32, _allowOutOfOrderDelivery)
    for value in self.hashRanges.reversed() { writer.message(26, value) }
    writer.enumeration(8, _keySharedMode)
  }
}

public struct ProtoCommandSubscribe: Message {
  public var topic: String { get { fields.value._topic ?? "" } set { fields.value._topic = newValue } }
  public var hasTopic: Bool { fields.value._topic != nil }
  public mutating func clearTopic() { fields.value._topic = nil }
  public var subscription: String { get { fields.value._subscription ?? "" } set { fields.value._subscription = newValue } }
  public var hasSubscription: Bool { fields.value._subscription != nil }
  public mutating func clearSubscription() { fields.value._subscription = nil }
  public var subType: ProtoCommandSubscribe.SubType { get { fields.value._subType ?? .exclusive } set { fields.value._subType = newValue } }
  public var hasSubType: Bool { fields.value._subType != nil }
  public mutating func clearSubType() { fields.value._subType = nil }
  public var consumerID: UInt64 { get { fields.value._consumerID ?? 0 } set { fields.value._consumerID = newValue } }
  public var hasConsumerID: Bool { fields.value._consumerID != nil }
  public mutating func clearConsumerID() { fields.value._consumerID = nil }
  public var requestID: UInt64 { get { fields.value._requestID ?? 0 } set { fields.value._requestID = newValue } }
  public var hasRequestID: Bool { fields.value._requestID != nil }
  public mutating func clearRequestID() { fields.value._requestID = nil }
  public var consumerName: String { get { fields.value._consumerName ?? "" } set { fields.value._consumerName = newValue } }
  public var hasConsumerName: Bool { fields.value._consumerName != nil }
  public mutating func clearConsumerName() { fields.value._consumerName = nil }
  public var priorityLevel: Int32 { get { fields.value._priorityLevel ?? 0 } set { fields.value._priorityLevel = newValue } }
  public var hasPriorityLevel: Bool { fields.value._priorityLevel != nil }
  public mutating func clearPriorityLevel() { fields.value._priorityLevel = nil }
  public var durable: Bool { get { fields.value._durable ?? true } set { fields.value._durable = newValue } }
  public var hasDurable: Bool { fields.value._durable != nil }
  public mutating func clearDurable() { fields.value._durable = nil }
  public var startMessageID: ProtoMessageIdData { get { fields.value._startMessageID?.value ?? ProtoMessageIdData() } set { fields.value._startMessageID = Boxed(newValue) } }
  public var hasStartMessageID: Bool { fields.value._startMessageID != nil }
  public mutating func clearStartMessageID() { fields.value._startMessageID = nil }
  public var metadata: [ProtoKeyValue] { get { fields.value._metadata } _modify { yield &fields.value._metadata } }
  public var readCompacted: Bool { get { fields.value._readCompacted ?? false } set { fields.value._readCompacted = newValue } }
  public var hasReadCompacted: Bool { fields.value._readCompacted != nil }
  public mutating func clearReadCompacted() { fields.value._readCompacted = nil }
  public var schema: ProtoSchema { get { fields.value._schema?.value ?? ProtoSchema() } set { fields.value._schema = Boxed(newValue) } }
  public var hasSchema: Bool { fields.value._schema != nil }
  public mutating func clearSchema() { fields.value._schema = nil }
  public var initialPosition: ProtoCommandSubscribe.InitialPosition { get { fields.value._initialPosition ?? .latest } set { fields.value._initialPosition = newValue } }
  public var hasInitialPosition: Bool { fields.value._initialPosition != nil }
  public mutating func clearInitialPosition() { fields.value._initialPosition = nil }
  public var replicateSubscriptionState: Bool { get { fields.value._replicateSubscriptionState ?? false } set { fields.value._replicateSubscriptionState = newValue } }
  public var hasReplicateSubscriptionState: Bool { fields.value._replicateSubscriptionState != nil }
  public mutating func clearReplicateSubscriptionState() { fields.value._replicateSubscriptionState = nil }
  public var forceTopicCreation: Bool { get { fields.value._forceTopicCreation ?? true } set { fields.value._forceTopicCreation = newValue } }
  public var hasForceTopicCreation: Bool { fields.value._forceTopicCreation != nil }
  public mutating func clearForceTopicCreation() { fields.value._forceTopicCreation = nil }
  public var startMessageRollbackDurationSec: UInt64 { get { fields.value._startMessageRollbackDurationSec ?? 0 } set { fields.value._startMessageRollbackDurationSec = newValue } }
  public var hasStartMessageRollbackDurationSec: Bool { fields.value._startMessageRollbackDurationSec != nil }
  public mutating func clearStartMessageRollbackDurationSec() { fields.value._startMessageRollbackDurationSec = nil }
  public var keySharedMeta: ProtoKeySharedMeta { get { fields.value._keySharedMeta?.value ?? ProtoKeySharedMeta() } set { fields.value._keySharedMeta = Boxed(newValue) } }
  public var hasKeySharedMeta: Bool { fields.value._keySharedMeta != nil }
  public mutating func clearKeySharedMeta() { fields.value._keySharedMeta = nil }
  public var subscriptionProperties: [ProtoKeyValue] { get { fields.value._subscriptionProperties } _modify { yield &fields.value._subscriptionProperties } }
  public var consumerEpoch: UInt64 { get { fields.value._consumerEpoch ?? 0 } set { fields.value._consumerEpoch = newValue } }
  public var hasConsumerEpoch: Bool { fields.value._consumerEpoch != nil }
  public mutating func clearConsumerEpoch() { fields.value._consumerEpoch = nil }
  public var unknownFields: UnknownFields { get { fields.value.unknownFields } set { fields.value.unknownFields = newValue } }
  public init() {}
  private var fields = Boxed(Fields())
  public var missingField: String? { fields.value.missingField }
  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) { try fields.value.decode(from: &reader) }
  public func encode(into writer: inout MessageWriter) { fields.value.encode(into: &writer) }

  private struct Fields: Hashable, Sendable {
    var unknownFields = UnknownFields()
    var _topic: String?
    var _subscription: String?
    var _subType: ProtoCommandSubscribe.SubType?
    var _consumerID: UInt64?
    var _requestID: UInt64?
    var _consumerName: String?
    var _priorityLevel: Int32?
    var _durable: Bool?
    var _startMessageID: Boxed<ProtoMessageIdData>?
    var _metadata: [ProtoKeyValue] = []
    var _readCompacted: Bool?
    var _schema: Boxed<ProtoSchema>?
    var _initialPosition: ProtoCommandSubscribe.InitialPosition?
    var _replicateSubscriptionState: Bool?
    var _forceTopicCreation: Bool?
    var _startMessageRollbackDurationSec: UInt64?
    var _keySharedMeta: Boxed<ProtoKeySharedMeta>?
    var _subscriptionProperties: [ProtoKeyValue] = []
    var _consumerEpoch: UInt64?

    var missingField: String? {
      if _topic == nil { return "CommandSubscribe.topic" }
      if _subscription == nil { return "CommandSubscribe.subscription" }
      if _subType == nil { return "CommandSubscribe.subType" }
      if _consumerID == nil { return "CommandSubscribe.consumer_id" }
      if _requestID == nil { return "CommandSubscribe.request_id" }
      if let value = _startMessageID?.value, let missing = value.missingField { return missing }
      for value in _metadata { if let missing = value.missingField { return missing } }
      if let value = _schema?.value, let missing = value.missingField { return missing }
      if let value = _keySharedMeta?.value, let missing = value.missingField { return missing }
      for value in _subscriptionProperties { if let missing = value.missingField { return missing } }
      return nil
    }

    mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
      while let tag = try reader.tag() {
        switch tag {
        case 10: _topic = try reader.byteString().text
        case 18: _subscription = try reader.byteString().text
        case 24: if let value: ProtoCommandSubscribe.SubType = try reader.enumeration(tag, &unknownFields) { _subType = value }
        case 32: _consumerID = try reader.uint64()
        case 40: _requestID = try reader.uint64()
        case 50: _consumerName = try reader.byteString().text
        case 56: _priorityLevel = try reader.int32()
        case 64: _durable = try reader.bool()
        case 74: try reader.message(&_startMessageID)
        case 82: try reader.message(&_metadata)
        case 88: _readCompacted = try reader.bool()
        case 98: try reader.message(&_schema)
        case 104: if let value: ProtoCommandSubscribe.InitialPosition = try reader.enumeration(tag, &unknownFields) { _initialPosition = value }
        case 112: _replicateSubscriptionState = try reader.bool()
        case 120: _forceTopicCreation = try reader.bool()
        case 128: _startMessageRollbackDurationSec = try reader.uint64()
        case 138: try reader.message(&_keySharedMeta)
        case 146: try reader.message(&_subscriptionProperties)
        case 152: _consumerEpoch = try reader.uint64()
        default: try reader.keep(tag, &unknownFields)
        }
      }
    }

    /// From the last field to the first: a length is known when it is written.
    func encode(into writer: inout MessageWriter) {
      writer.write(unknownFields)
      writer.uint64(152, _consumerEpoch)
      for value in _subscriptionProperties.reversed() { writer.message(146, value) }
      writer.message(138, _keySharedMeta)
      writer.uint64(128, _startMessageRollbackDurationSec)
      writer.bool(120, _forceTopicCreation)
      writer.bool(112, _replicateSubscriptionState)
      writer.enumeration(104, _initialPosition)
      writer.message(98, _schema)
      writer.bool(88, _readCompacted)
      for value in _metadata.reversed() { writer.message(82, value) }
      writer.message(74, _startMessageID)
      writer.bool(64, _durable)
      writer.int32(56, _priorityLevel)
      writer.string(50, _consumerName)
      writer.uint64(40, _requestID)
      writer.uint64(32, _consumerID)
      writer.enumeration(24, _subType)
      writer.string(18, _subscription)
      writer.string(10, _topic)
    }
  }

  public enum SubType: Int, CaseIterable, Sendable {
    case exclusive = 0
    case shared = 1
    case failover = 2
    case keyShared = 3
  }

  public enum InitialPosition: Int, CaseIterable, Sendable {
    case latest = 0
    case earliest = 1
  }
}

public struct ProtoCommandMessage: Message {
  public var consumerID: UInt64 { get { _consumerID ?? 0 } set { _consumerID = newValue } }
  public var hasConsumerID: Bool { _consumerID != nil }
  public mutating func clearConsumerID() { _consumerID = nil }
  public var messageID: ProtoMessageIdData { get { _messageID?.value ?? ProtoMessageIdData() } set { _messageID = Boxed(newValue) } }
  public var hasMessageID: Bool { _messageID != nil }
  public mutating func clearMessageID() { _messageID = nil }
  public var redeliveryCount: UInt32 { get { _redeliveryCount ?? 0 } set { _redeliveryCount = newValue } }
  public var hasRedeliveryCount: Bool { _redeliveryCount != nil }
  public mutating func clearRedeliveryCount() { _redeliveryCount = nil }
  public var ackSet: [Int64] = []
  public var consumerEpoch: UInt64 { get { _consumerEpoch ?? 0 } set { _consumerEpoch = newValue } }
  public var hasConsumerEpoch: Bool { _consumerEpoch != nil }
  public mutating func clearConsumerEpoch() { _consumerEpoch = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _consumerID: UInt64?
  private var _messageID: Boxed<ProtoMessageIdData>?
  private var _redeliveryCount: UInt32?
  private var _consumerEpoch: UInt64?

  public var missingField: String? {
    if _consumerID == nil { return "CommandMessage.consumer_id" }
    if _messageID == nil { return "CommandMessage.message_id" }
    if let value = _messageID?.value, let missing = value.missingField { return missing }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _consumerID = try reader.uint64()
      case 18: try reader.message(&_messageID)
      case 24: _redeliveryCount = try reader.uint32()
      case 32: self.ackSet.append(try reader.int64())
      case 34:
        var list = try reader.nested()
        while !list.isAtEnd { self.ackSet.append(try list.int64()) }
      case 40: _consumerEpoch = try reader.uint64()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.uint64(40, _consumerEpoch)
    for value in self.ackSet.reversed() { writer.int64(32, value) }
    writer.uint32(24, _redeliveryCount)
    writer.message(18, _messageID)
    writer.uint64(8, _consumerID)
  }
}

public struct ProtoCommandAck: Message {
  public var consumerID: UInt64 { get { _consumerID ?? 0 } set { _consumerID = newValue } }
  public var hasConsumerID: Bool { _consumerID != nil }
  public mutating func clearConsumerID() { _consumerID = nil }
  public var ackType: ProtoCommandAck.AckType { get { _ackType ?? .individual } set { _ackType = newValue } }
  public var hasAckType: Bool { _ackType != nil }
  public mutating func clearAckType() { _ackType = nil }
  public var messageID: [ProtoMessageIdData] = []
  public var validationError: ProtoCommandAck.ValidationError { get { _validationError ?? .uncompressedSizeCorruption } set { _validationError = newValue } }
  public var hasValidationError: Bool { _validationError != nil }
  public mutating func clearValidationError() { _validationError = nil }
  public var properties: [ProtoKeyLongValue] = []
  public var txnidLeastBits: UInt64 { get { _txnidLeastBits ?? 0 } set { _txnidLeastBits = newValue } }
  public var hasTxnidLeastBits: Bool { _txnidLeastBits != nil }
  public mutating func clearTxnidLeastBits() { _txnidLeastBits = nil }
  public var txnidMostBits: UInt64 { get { _txnidMostBits ?? 0 } set { _txnidMostBits = newValue } }
  public var hasTxnidMostBits: Bool { _txnidMostBits != nil }
  public mutating func clearTxnidMostBits() { _txnidMostBits = nil }
  public var requestID: UInt64 { get { _requestID ?? 0 } set { _requestID = newValue } }
  public var hasRequestID: Bool { _requestID != nil }
  public mutating func clearRequestID() { _requestID = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _consumerID: UInt64?
  private var _ackType: ProtoCommandAck.AckType?
  private var _validationError: ProtoCommandAck.ValidationError?
  private var _txnidLeastBits: UInt64?
  private var _txnidMostBits: UInt64?
  private var _requestID: UInt64?

  public var missingField: String? {
    if _consumerID == nil { return "CommandAck.consumer_id" }
    if _ackType == nil { return "CommandAck.ack_type" }
    for value in self.messageID { if let missing = value.missingField { return missing } }
    for value in self.properties { if let missing = value.missingField { return missing } }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _consumerID = try reader.uint64()
      case 16: if let value: ProtoCommandAck.AckType = try reader.enumeration(tag, &unknownFields) { _ackType = value }
      case 26: try reader.message(&self.messageID)
      case 32: if let value: ProtoCommandAck.ValidationError = try reader.enumeration(tag, &unknownFields) { _validationError = value }
      case 42: try reader.message(&self.properties)
      case 48: _txnidLeastBits = try reader.uint64()
      case 56: _txnidMostBits = try reader.uint64()
      case 64: _requestID = try reader.uint64()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.uint64(64, _requestID)
    writer.uint64(56, _txnidMostBits)
    writer.uint64(48, _txnidLeastBits)
    for value in self.properties.reversed() { writer.message(42, value) }
    writer.enumeration(32, _validationError)
    for value in self.messageID.reversed() { writer.message(26, value) }
    writer.enumeration(16, _ackType)
    writer.uint64(8, _consumerID)
  }

  public enum AckType: Int, CaseIterable, Sendable {
    case individual = 0
    case cumulative = 1
  }

  public enum ValidationError: Int, CaseIterable, Sendable {
    case uncompressedSizeCorruption = 0
    case decompressionError = 1
    case checksumMismatch = 2
    case batchDeSerializeError = 3
    case decryptionError = 4
  }
}

public struct ProtoCommandAckResponse: Message {
  public var consumerID: UInt64 { get { _consumerID ?? 0 } set { _consumerID = newValue } }
  public var hasConsumerID: Bool { _consumerID != nil }
  public mutating func clearConsumerID() { _consumerID = nil }
  public var txnidLeastBits: UInt64 { get { _txnidLeastBits ?? 0 } set { _txnidLeastBits = newValue } }
  public var hasTxnidLeastBits: Bool { _txnidLeastBits != nil }
  public mutating func clearTxnidLeastBits() { _txnidLeastBits = nil }
  public var txnidMostBits: UInt64 { get { _txnidMostBits ?? 0 } set { _txnidMostBits = newValue } }
  public var hasTxnidMostBits: Bool { _txnidMostBits != nil }
  public mutating func clearTxnidMostBits() { _txnidMostBits = nil }
  public var error: ProtoServerError { get { _error ?? .unknownError } set { _error = newValue } }
  public var hasError: Bool { _error != nil }
  public mutating func clearError() { _error = nil }
  public var message: String { get { _message ?? "" } set { _message = newValue } }
  public var hasMessage: Bool { _message != nil }
  public mutating func clearMessage() { _message = nil }
  public var requestID: UInt64 { get { _requestID ?? 0 } set { _requestID = newValue } }
  public var hasRequestID: Bool { _requestID != nil }
  public mutating func clearRequestID() { _requestID = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _consumerID: UInt64?
  private var _txnidLeastBits: UInt64?
  private var _txnidMostBits: UInt64?
  private var _error: ProtoServerError?
  private var _message: String?
  private var _requestID: UInt64?

  public var missingField: String? {
    if _consumerID == nil { return "CommandAckResponse.consumer_id" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _consumerID = try reader.uint64()
      case 16: _txnidLeastBits = try reader.uint64()
      case 24: _txnidMostBits = try reader.uint64()
      case 32: if let value: ProtoServerError = try reader.enumeration(tag, &unknownFields) { _error = value }
      case 42: _message = try reader.byteString().text
      case 48: _requestID = try reader.uint64()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.uint64(48, _requestID)
    writer.string(42, _message)
    writer.enumeration(32, _error)
    writer.uint64(24, _txnidMostBits)
    writer.uint64(16, _txnidLeastBits)
    writer.uint64(8, _consumerID)
  }
}

public struct ProtoCommandFlow: Message {
  public var consumerID: UInt64 { get { _consumerID ?? 0 } set { _consumerID = newValue } }
  public var hasConsumerID: Bool { _consumerID != nil }
  public mutating func clearConsumerID() { _consumerID = nil }
  public var messagePermits: UInt32 { get { _messagePermits ?? 0 } set { _messagePermits = newValue } }
  public var hasMessagePermits: Bool { _messagePermits != nil }
  public mutating func clearMessagePermits() { _messagePermits = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _consumerID: UInt64?
  private var _messagePermits: UInt32?

  public var missingField: String? {
    if _consumerID == nil { return "CommandFlow.consumer_id" }
    if _messagePermits == nil { return "CommandFlow.messagePermits" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _consumerID = try reader.uint64()
      case 16: _messagePermits = try reader.uint32()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.uint32(16, _messagePermits)
    writer.uint64(8, _consumerID)
  }
}

public struct ProtoCommandActiveConsumerChange: Message {
  public var consumerID: UInt64 { get { _consumerID ?? 0 } set { _consumerID = newValue } }
  public var hasConsumerID: Bool { _consumerID != nil }
  public mutating func clearConsumerID() { _consumerID = nil }
  public var isActive: Bool { get { _isActive ?? false } set { _isActive = newValue } }
  public var hasIsActive: Bool { _isActive != nil }
  public mutating func clearIsActive() { _isActive = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _consumerID: UInt64?
  private var _isActive: Bool?

  public var missingField: String? {
    if _consumerID == nil { return "CommandActiveConsumerChange.consumer_id" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _consumerID = try reader.uint64()
      case 16: _isActive = try reader.bool()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.bool(16, _isActive)
    writer.uint64(8, _consumerID)
  }
}

public struct ProtoCommandUnsubscribe: Message {
  public var consumerID: UInt64 { get { _consumerID ?? 0 } set { _consumerID = newValue } }
  public var hasConsumerID: Bool { _consumerID != nil }
  public mutating func clearConsumerID() { _consumerID = nil }
  public var requestID: UInt64 { get { _requestID ?? 0 } set { _requestID = newValue } }
  public var hasRequestID: Bool { _requestID != nil }
  public mutating func clearRequestID() { _requestID = nil }
  public var force: Bool { get { _force ?? false } set { _force = newValue } }
  public var hasForce: Bool { _force != nil }
  public mutating func clearForce() { _force = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _consumerID: UInt64?
  private var _requestID: UInt64?
  private var _force: Bool?

  public var missingField: String? {
    if _consumerID == nil { return "CommandUnsubscribe.consumer_id" }
    if _requestID == nil { return "CommandUnsubscribe.request_id" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _consumerID = try reader.uint64()
      case 16: _requestID = try reader.uint64()
      case 24: _force = try reader.bool()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.bool(24, _force)
    writer.uint64(16, _requestID)
    writer.uint64(8, _consumerID)
  }
}

public struct ProtoCommandSeek: Message {
  public var consumerID: UInt64 { get { _consumerID ?? 0 } set { _consumerID = newValue } }
  public var hasConsumerID: Bool { _consumerID != nil }
  public mutating func clearConsumerID() { _consumerID = nil }
  public var requestID: UInt64 { get { _requestID ?? 0 } set { _requestID = newValue } }
  public var hasRequestID: Bool { _requestID != nil }
  public mutating func clearRequestID() { _requestID = nil }
  public var messageID: ProtoMessageIdData { get { _messageID?.value ?? ProtoMessageIdData() } set { _messageID = Boxed(newValue) } }
  public var hasMessageID: Bool { _messageID != nil }
  public mutating func clearMessageID() { _messageID = nil }
  public var messagePublishTime: UInt64 { get { _messagePublishTime ?? 0 } set { _messagePublishTime = newValue } }
  public var hasMessagePublishTime: Bool { _messagePublishTime != nil }
  public mutating func clearMessagePublishTime() { _messagePublishTime = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _consumerID: UInt64?
  private var _requestID: UInt64?
  private var _messageID: Boxed<ProtoMessageIdData>?
  private var _messagePublishTime: UInt64?

  public var missingField: String? {
    if _consumerID == nil { return "CommandSeek.consumer_id" }
    if _requestID == nil { return "CommandSeek.request_id" }
    if let value = _messageID?.value, let missing = value.missingField { return missing }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _consumerID = try reader.uint64()
      case 16: _requestID = try reader.uint64()
      case 26: try reader.message(&_messageID)
      case 32: _messagePublishTime = try reader.uint64()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.uint64(32, _messagePublishTime)
    writer.message(26, _messageID)
    writer.uint64(16, _requestID)
    writer.uint64(8, _consumerID)
  }
}

public struct ProtoCommandReachedEndOfTopic: Message {
  public var consumerID: UInt64 { get { _consumerID ?? 0 } set { _consumerID = newValue } }
  public var hasConsumerID: Bool { _consumerID != nil }
  public mutating func clearConsumerID() { _consumerID = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _consumerID: UInt64?

  public var missingField: String? {
    if _consumerID == nil { return "CommandReachedEndOfTopic.consumer_id" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _consumerID = try reader.uint64()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.uint64(8, _consumerID)
  }
}

public struct ProtoCommandTopicMigrated: Message {
  public var resourceID: UInt64 { get { _resourceID ?? 0 } set { _resourceID = newValue } }
  public var hasResourceID: Bool { _resourceID != nil }
  public mutating func clearResourceID() { _resourceID = nil }
  public var resourceType: ProtoCommandTopicMigrated.ResourceType { get { _resourceType ?? .producer } set { _resourceType = newValue } }
  public var hasResourceType: Bool { _resourceType != nil }
  public mutating func clearResourceType() { _resourceType = nil }
  public var brokerServiceURL: String { get { _brokerServiceURL ?? "" } set { _brokerServiceURL = newValue } }
  public var hasBrokerServiceURL: Bool { _brokerServiceURL != nil }
  public mutating func clearBrokerServiceURL() { _brokerServiceURL = nil }
  public var brokerServiceURLTls: String { get { _brokerServiceURLTls ?? "" } set { _brokerServiceURLTls = newValue } }
  public var hasBrokerServiceURLTls: Bool { _brokerServiceURLTls != nil }
  public mutating func clearBrokerServiceURLTls() { _brokerServiceURLTls = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _resourceID: UInt64?
  private var _resourceType: ProtoCommandTopicMigrated.ResourceType?
  private var _brokerServiceURL: String?
  private var _brokerServiceURLTls: String?

  public var missingField: String? {
    if _resourceID == nil { return "CommandTopicMigrated.resource_id" }
    if _resourceType == nil { return "CommandTopicMigrated.resource_type" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _resourceID = try reader.uint64()
      case 16: if let value: ProtoCommandTopicMigrated.ResourceType = try reader.enumeration(tag, &unknownFields) { _resourceType = value }
      case 26: _brokerServiceURL = try reader.byteString().text
      case 34: _brokerServiceURLTls = try reader.byteString().text
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.string(34, _brokerServiceURLTls)
    writer.string(26, _brokerServiceURL)
    writer.enumeration(16, _resourceType)
    writer.uint64(8, _resourceID)
  }

  public enum ResourceType: Int, CaseIterable, Sendable {
    case producer = 0
    case consumer = 1
  }
}

public struct ProtoCommandCloseConsumer: Message {
  public var consumerID: UInt64 { get { _consumerID ?? 0 } set { _consumerID = newValue } }
  public var hasConsumerID: Bool { _consumerID != nil }
  public mutating func clearConsumerID() { _consumerID = nil }
  public var requestID: UInt64 { get { _requestID ?? 0 } set { _requestID = newValue } }
  public var hasRequestID: Bool { _requestID != nil }
  public mutating func clearRequestID() { _requestID = nil }
  public var assignedBrokerServiceURL: String { get { _assignedBrokerServiceURL ?? "" } set { _assignedBrokerServiceURL = newValue } }
  public var hasAssignedBrokerServiceURL: Bool { _assignedBrokerServiceURL != nil }
  public mutating func clearAssignedBrokerServiceURL() { _assignedBrokerServiceURL = nil }
  public var assignedBrokerServiceURLTls: String { get { _assignedBrokerServiceURLTls ?? "" } set { _assignedBrokerServiceURLTls = newValue } }
  public var hasAssignedBrokerServiceURLTls: Bool { _assignedBrokerServiceURLTls != nil }
  public mutating func clearAssignedBrokerServiceURLTls() { _assignedBrokerServiceURLTls = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _consumerID: UInt64?
  private var _requestID: UInt64?
  private var _assignedBrokerServiceURL: String?
  private var _assignedBrokerServiceURLTls: String?

  public var missingField: String? {
    if _consumerID == nil { return "CommandCloseConsumer.consumer_id" }
    if _requestID == nil { return "CommandCloseConsumer.request_id" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _consumerID = try reader.uint64()
      case 16: _requestID = try reader.uint64()
      case 26: _assignedBrokerServiceURL = try reader.byteString().text
      case 34: _assignedBrokerServiceURLTls = try reader.byteString().text
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.string(34, _assignedBrokerServiceURLTls)
    writer.string(26, _assignedBrokerServiceURL)
    writer.uint64(16, _requestID)
    writer.uint64(8, _consumerID)
  }
}

public struct ProtoCommandRedeliverUnacknowledgedMessages: Message {
  public var consumerID: UInt64 { get { _consumerID ?? 0 } set { _consumerID = newValue } }
  public var hasConsumerID: Bool { _consumerID != nil }
  public mutating func clearConsumerID() { _consumerID = nil }
  public var messageIds: [ProtoMessageIdData] = []
  public var consumerEpoch: UInt64 { get { _consumerEpoch ?? 0 } set { _consumerEpoch = newValue } }
  public var hasConsumerEpoch: Bool { _consumerEpoch != nil }
  public mutating func clearConsumerEpoch() { _consumerEpoch = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _consumerID: UInt64?
  private var _consumerEpoch: UInt64?

  public var missingField: String? {
    if _consumerID == nil { return "CommandRedeliverUnacknowledgedMessages.consumer_id" }
    for value in self.messageIds { if let missing = value.missingField { return missing } }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _consumerID = try reader.uint64()
      case 18: try reader.message(&self.messageIds)
      case 24: _consumerEpoch = try reader.uint64()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.uint64(24, _consumerEpoch)
    for value in self.messageIds.reversed() { writer.message(18, value) }
    writer.uint64(8, _consumerID)
  }
}

public struct ProtoCommandConsumerStats: Message {
  public var requestID: UInt64 { get { _requestID ?? 0 } set { _requestID = newValue } }
  public var hasRequestID: Bool { _requestID != nil }
  public mutating func clearRequestID() { _requestID = nil }
  public var consumerID: UInt64 { get { _consumerID ?? 0 } set { _consumerID = newValue } }
  public var hasConsumerID: Bool { _consumerID != nil }
  public mutating func clearConsumerID() { _consumerID = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _requestID: UInt64?
  private var _consumerID: UInt64?

  public var missingField: String? {
    if _requestID == nil { return "CommandConsumerStats.request_id" }
    if _consumerID == nil { return "CommandConsumerStats.consumer_id" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _requestID = try reader.uint64()
      case 32: _consumerID = try reader.uint64()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.uint64(32, _consumerID)
    writer.uint64(8, _requestID)
  }
}

public struct ProtoCommandConsumerStatsResponse: Message {
  public var requestID: UInt64 { get { _requestID ?? 0 } set { _requestID = newValue } }
  public var hasRequestID: Bool { _requestID != nil }
  public mutating func clearRequestID() { _requestID = nil }
  public var errorCode: ProtoServerError { get { _errorCode ?? .unknownError } set { _errorCode = newValue } }
  public var hasErrorCode: Bool { _errorCode != nil }
  public mutating func clearErrorCode() { _errorCode = nil }
  public var errorMessage: String { get { _errorMessage ?? "" } set { _errorMessage = newValue } }
  public var hasErrorMessage: Bool { _errorMessage != nil }
  public mutating func clearErrorMessage() { _errorMessage = nil }
  public var msgRateOut: Double { get { _msgRateOut ?? 0 } set { _msgRateOut = newValue } }
  public var hasMsgRateOut: Bool { _msgRateOut != nil }
  public mutating func clearMsgRateOut() { _msgRateOut = nil }
  public var msgThroughputOut: Double { get { _msgThroughputOut ?? 0 } set { _msgThroughputOut = newValue } }
  public var hasMsgThroughputOut: Bool { _msgThroughputOut != nil }
  public mutating func clearMsgThroughputOut() { _msgThroughputOut = nil }
  public var msgRateRedeliver: Double { get { _msgRateRedeliver ?? 0 } set { _msgRateRedeliver = newValue } }
  public var hasMsgRateRedeliver: Bool { _msgRateRedeliver != nil }
  public mutating func clearMsgRateRedeliver() { _msgRateRedeliver = nil }
  public var consumerName: String { get { _consumerName ?? "" } set { _consumerName = newValue } }
  public var hasConsumerName: Bool { _consumerName != nil }
  public mutating func clearConsumerName() { _consumerName = nil }
  public var availablePermits: UInt64 { get { _availablePermits ?? 0 } set { _availablePermits = newValue } }
  public var hasAvailablePermits: Bool { _availablePermits != nil }
  public mutating func clearAvailablePermits() { _availablePermits = nil }
  public var unackedMessages: UInt64 { get { _unackedMessages ?? 0 } set { _unackedMessages = newValue } }
  public var hasUnackedMessages: Bool { _unackedMessages != nil }
  public mutating func clearUnackedMessages() { _unackedMessages = nil }
  public var blockedConsumerOnUnackedMsgs: Bool { get { _blockedConsumerOnUnackedMsgs ?? false } set { _blockedConsumerOnUnackedMsgs = newValue } }
  public var hasBlockedConsumerOnUnackedMsgs: Bool { _blockedConsumerOnUnackedMsgs != nil }
  public mutating func clearBlockedConsumerOnUnackedMsgs() { _blockedConsumerOnUnackedMsgs = nil }
  public var address: String { get { _address ?? "" } set { _address = newValue } }
  public var hasAddress: Bool { _address != nil }
  public mutating func clearAddress() { _address = nil }
  public var connectedSince: String { get { _connectedSince ?? "" } set { _connectedSince = newValue } }
  public var hasConnectedSince: Bool { _connectedSince != nil }
  public mutating func clearConnectedSince() { _connectedSince = nil }
  public var type: String { get { _type ?? "" } set { _type = newValue } }
  public var hasType: Bool { _type != nil }
  public mutating func clearType() { _type = nil }
  public var msgRateExpired: Double { get { _msgRateExpired ?? 0 } set { _msgRateExpired = newValue } }
  public var hasMsgRateExpired: Bool { _msgRateExpired != nil }
  public mutating func clearMsgRateExpired() { _msgRateExpired = nil }
  public var msgBacklog: UInt64 { get { _msgBacklog ?? 0 } set { _msgBacklog = newValue } }
  public var hasMsgBacklog: Bool { _msgBacklog != nil }
  public mutating func clearMsgBacklog() { _msgBacklog = nil }
  public var messageAckRate: Double { get { _messageAckRate ?? 0 } set { _messageAckRate = newValue } }
  public var hasMessageAckRate: Bool { _messageAckRate != nil }
  public mutating func clearMessageAckRate() { _messageAckRate = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _requestID: UInt64?
  private var _errorCode: ProtoServerError?
  private var _errorMessage: String?
  private var _msgRateOut: Double?
  private var _msgThroughputOut: Double?
  private var _msgRateRedeliver: Double?
  private var _consumerName: String?
  private var _availablePermits: UInt64?
  private var _unackedMessages: UInt64?
  private var _blockedConsumerOnUnackedMsgs: Bool?
  private var _address: String?
  private var _connectedSince: String?
  private var _type: String?
  private var _msgRateExpired: Double?
  private var _msgBacklog: UInt64?
  private var _messageAckRate: Double?

  public var missingField: String? {
    if _requestID == nil { return "CommandConsumerStatsResponse.request_id" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _requestID = try reader.uint64()
      case 16: if let value: ProtoServerError = try reader.enumeration(tag, &unknownFields) { _errorCode = value }
      case 26: _errorMessage = try reader.byteString().text
      case 33: _msgRateOut = try reader.double()
      case 41: _msgThroughputOut = try reader.double()
      case 49: _msgRateRedeliver = try reader.double()
      case 58: _consumerName = try reader.byteString().text
      case 64: _availablePermits = try reader.uint64()
      case 72: _unackedMessages = try reader.uint64()
      case 80: _blockedConsumerOnUnackedMsgs = try reader.bool()
      case 90: _address = try reader.byteString().text
      case 98: _connectedSince = try reader.byteString().text
      case 106: _type = try reader.byteString().text
      case 113: _msgRateExpired = try reader.double()
      case 120: _msgBacklog = try reader.uint64()
      case 129: _messageAckRate = try reader.double()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.double(129, _messageAckRate)
    writer.uint64(120, _msgBacklog)
    writer.double(113, _msgRateExpired)
    writer.string(106, _type)
    writer.string(98, _connectedSince)
    writer.string(90, _address)
    writer.bool(80, _blockedConsumerOnUnackedMsgs)
    writer.uint64(72, _unackedMessages)
    writer.uint64(64, _availablePermits)
    writer.string(58, _consumerName)
    writer.double(49, _msgRateRedeliver)
    writer.double(41, _msgThroughputOut)
    writer.double(33, _msgRateOut)
    writer.string(26, _errorMessage)
    writer.enumeration(16, _errorCode)
    writer.uint64(8, _requestID)
  }
}

public struct ProtoCommandGetLastMessageId: Message {
  public var consumerID: UInt64 { get { _consumerID ?? 0 } set { _consumerID = newValue } }
  public var hasConsumerID: Bool { _consumerID != nil }
  public mutating func clearConsumerID() { _consumerID = nil }
  public var requestID: UInt64 { get { _requestID ?? 0 } set { _requestID = newValue } }
  public var hasRequestID: Bool { _requestID != nil }
  public mutating func clearRequestID() { _requestID = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _consumerID: UInt64?
  private var _requestID: UInt64?

  public var missingField: String? {
    if _consumerID == nil { return "CommandGetLastMessageId.consumer_id" }
    if _requestID == nil { return "CommandGetLastMessageId.request_id" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _consumerID = try reader.uint64()
      case 16: _requestID = try reader.uint64()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.uint64(16, _requestID)
    writer.uint64(8, _consumerID)
  }
}

public struct ProtoCommandGetLastMessageIdResponse: Message {
  public var lastMessageID: ProtoMessageIdData { get { _lastMessageID?.value ?? ProtoMessageIdData() } set { _lastMessageID = Boxed(newValue) } }
  public var hasLastMessageID: Bool { _lastMessageID != nil }
  public mutating func clearLastMessageID() { _lastMessageID = nil }
  public var requestID: UInt64 { get { _requestID ?? 0 } set { _requestID = newValue } }
  public var hasRequestID: Bool { _requestID != nil }
  public mutating func clearRequestID() { _requestID = nil }
  public var consumerMarkDeletePosition: ProtoMessageIdData { get { _consumerMarkDeletePosition?.value ?? ProtoMessageIdData() } set { _consumerMarkDeletePosition = Boxed(newValue) } }
  public var hasConsumerMarkDeletePosition: Bool { _consumerMarkDeletePosition != nil }
  public mutating func clearConsumerMarkDeletePosition() { _consumerMarkDeletePosition = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _lastMessageID: Boxed<ProtoMessageIdData>?
  private var _requestID: UInt64?
  private var _consumerMarkDeletePosition: Boxed<ProtoMessageIdData>?

  public var missingField: String? {
    if _lastMessageID == nil { return "CommandGetLastMessageIdResponse.last_message_id" }
    if let value = _lastMessageID?.value, let missing = value.missingField { return missing }
    if _requestID == nil { return "CommandGetLastMessageIdResponse.request_id" }
    if let value = _consumerMarkDeletePosition?.value, let missing = value.missingField { return missing }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: try reader.message(&_lastMessageID)
      case 16: _requestID = try reader.uint64()
      case 26: try reader.message(&_consumerMarkDeletePosition)
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.message(26, _consumerMarkDeletePosition)
    writer.uint64(16, _requestID)
    writer.message(10, _lastMessageID)
  }
}

public struct ProtoCommandGetSchema: Message {
  public var requestID: UInt64 { get { _requestID ?? 0 } set { _requestID = newValue } }
  public var hasRequestID: Bool { _requestID != nil }
  public mutating func clearRequestID() { _requestID = nil }
  public var topic: String { get { _topic ?? "" } set { _topic = newValue } }
  public var hasTopic: Bool { _topic != nil }
  public mutating func clearTopic() { _topic = nil }
  public var schemaVersion: Data { get { _schemaVersion ?? Data() } set { _schemaVersion = newValue } }
  public var hasSchemaVersion: Bool { _schemaVersion != nil }
  public mutating func clearSchemaVersion() { _schemaVersion = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _requestID: UInt64?
  private var _topic: String?
  private var _schemaVersion: Data?

  public var missingField: String? {
    if _requestID == nil { return "CommandGetSchema.request_id" }
    if _topic == nil { return "CommandGetSchema.topic" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _requestID = try reader.uint64()
      case 18: _topic = try reader.byteString().text
      case 26: _schemaVersion = try reader.bytes()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.bytes(26, _schemaVersion)
    writer.string(18, _topic)
    writer.uint64(8, _requestID)
  }
}

public struct ProtoCommandGetSchemaResponse: Message {
  public var requestID: UInt64 { get { _requestID ?? 0 } set { _requestID = newValue } }
  public var hasRequestID: Bool { _requestID != nil }
  public mutating func clearRequestID() { _requestID = nil }
  public var errorCode: ProtoServerError { get { _errorCode ?? .unknownError } set { _errorCode = newValue } }
  public var hasErrorCode: Bool { _errorCode != nil }
  public mutating func clearErrorCode() { _errorCode = nil }
  public var errorMessage: String { get { _errorMessage ?? "" } set { _errorMessage = newValue } }
  public var hasErrorMessage: Bool { _errorMessage != nil }
  public mutating func clearErrorMessage() { _errorMessage = nil }
  public var schema: ProtoSchema { get { _schema?.value ?? ProtoSchema() } set { _schema = Boxed(newValue) } }
  public var hasSchema: Bool { _schema != nil }
  public mutating func clearSchema() { _schema = nil }
  public var schemaVersion: Data { get { _schemaVersion ?? Data() } set { _schemaVersion = newValue } }
  public var hasSchemaVersion: Bool { _schemaVersion != nil }
  public mutating func clearSchemaVersion() { _schemaVersion = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _requestID: UInt64?
  private var _errorCode: ProtoServerError?
  private var _errorMessage: String?
  private var _schema: Boxed<ProtoSchema>?
  private var _schemaVersion: Data?

  public var missingField: String? {
    if _requestID == nil { return "CommandGetSchemaResponse.request_id" }
    if let value = _schema?.value, let missing = value.missingField { return missing }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _requestID = try reader.uint64()
      case 16: if let value: ProtoServerError = try reader.enumeration(tag, &unknownFields) { _errorCode = value }
      case 26: _errorMessage = try reader.byteString().text
      case 34: try reader.message(&_schema)
      case 42: _schemaVersion = try reader.bytes()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.bytes(42, _schemaVersion)
    writer.message(34, _schema)
    writer.string(26, _errorMessage)
    writer.enumeration(16, _errorCode)
    writer.uint64(8, _requestID)
  }
}

public struct ProtoCommandGetOrCreateSchema: Message {
  public var requestID: UInt64 { get { _requestID ?? 0 } set { _requestID = newValue } }
  public var hasRequestID: Bool { _requestID != nil }
  public mutating func clearRequestID() { _requestID = nil }
  public var topic: String { get { _topic ?? "" } set { _topic = newValue } }
  public var hasTopic: Bool { _topic != nil }
  public mutating func clearTopic() { _topic = nil }
  public var schema: ProtoSchema { get { _schema?.value ?? ProtoSchema() } set { _schema = Boxed(newValue) } }
  public var hasSchema: Bool { _schema != nil }
  public mutating func clearSchema() { _schema = nil }
  public var producerName: String { get { _producerName ?? "" } set { _producerName = newValue } }
  public var hasProducerName: Bool { _producerName != nil }
  public mutating func clearProducerName() { _producerName = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _requestID: UInt64?
  private var _topic: String?
  private var _schema: Boxed<ProtoSchema>?
  private var _producerName: String?

  public var missingField: String? {
    if _requestID == nil { return "CommandGetOrCreateSchema.request_id" }
    if _topic == nil { return "CommandGetOrCreateSchema.topic" }
    if _schema == nil { return "CommandGetOrCreateSchema.schema" }
    if let value = _schema?.value, let missing = value.missingField { return missing }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _requestID = try reader.uint64()
      case 18: _topic = try reader.byteString().text
      case 26: try reader.message(&_schema)
      case 34: _producerName = try reader.byteString().text
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.string(34, _producerName)
    writer.message(26, _schema)
    writer.string(18, _topic)
    writer.uint64(8, _requestID)
  }
}

public struct ProtoCommandGetOrCreateSchemaResponse: Message {
  public var requestID: UInt64 { get { _requestID ?? 0 } set { _requestID = newValue } }
  public var hasRequestID: Bool { _requestID != nil }
  public mutating func clearRequestID() { _requestID = nil }
  public var errorCode: ProtoServerError { get { _errorCode ?? .unknownError } set { _errorCode = newValue } }
  public var hasErrorCode: Bool { _errorCode != nil }
  public mutating func clearErrorCode() { _errorCode = nil }
  public var errorMessage: String { get { _errorMessage ?? "" } set { _errorMessage = newValue } }
  public var hasErrorMessage: Bool { _errorMessage != nil }
  public mutating func clearErrorMessage() { _errorMessage = nil }
  public var schemaVersion: Data { get { _schemaVersion ?? Data() } set { _schemaVersion = newValue } }
  public var hasSchemaVersion: Bool { _schemaVersion != nil }
  public mutating func clearSchemaVersion() { _schemaVersion = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _requestID: UInt64?
  private var _errorCode: ProtoServerError?
  private var _errorMessage: String?
  private var _schemaVersion: Data?

  public var missingField: String? {
    if _requestID == nil { return "CommandGetOrCreateSchemaResponse.request_id" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _requestID = try reader.uint64()
      case 16: if let value: ProtoServerError = try reader.enumeration(tag, &unknownFields) { _errorCode = value }
      case 26: _errorMessage = try reader.byteString().text
      case 34: _schemaVersion = try reader.bytes()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.bytes(34, _schemaVersion)
    writer.string(26, _errorMessage)
    writer.enumeration(16, _errorCode)
    writer.uint64(8, _requestID)
  }
}

/// What all requests have in common, as BaseCommand holds it. Its other fields are those of one of the messages below.
public struct ProtoCommandTransactionRequest: Message {
  public var requestID: UInt64 { get { _requestID ?? 0 } set { _requestID = newValue } }
  public var hasRequestID: Bool { _requestID != nil }
  public mutating func clearRequestID() { _requestID = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _requestID: UInt64?

  public var missingField: String? {
    if _requestID == nil { return "CommandTransactionRequest.request_id" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _requestID = try reader.uint64()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.uint64(8, _requestID)
  }
}

public struct ProtoCommandTcClientConnectRequest: Message {
  public var requestID: UInt64 { get { _requestID ?? 0 } set { _requestID = newValue } }
  public var hasRequestID: Bool { _requestID != nil }
  public mutating func clearRequestID() { _requestID = nil }
  public var tcID: UInt64 { get { _tcID ?? 0 } set { _tcID = newValue } }
  public var hasTcID: Bool { _tcID != nil }
  public mutating func clearTcID() { _tcID = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _requestID: UInt64?
  private var _tcID: UInt64?

  public var missingField: String? {
    if _requestID == nil { return "CommandTcClientConnectRequest.request_id" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _requestID = try reader.uint64()
      case 16: _tcID = try reader.uint64()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.uint64(16, _tcID)
    writer.uint64(8, _requestID)
  }
}

public struct ProtoCommandNewTxn: Message {
  public var requestID: UInt64 { get { _requestID ?? 0 } set { _requestID = newValue } }
  public var hasRequestID: Bool { _requestID != nil }
  public mutating func clearRequestID() { _requestID = nil }
  /// Pulsar calls it txn_ttl_seconds, but clients send milliseconds.
  public var timeoutMs: UInt64 { get { _timeoutMs ?? 0 } set { _timeoutMs = newValue } }
  public var hasTimeoutMs: Bool { _timeoutMs != nil }
  public mutating func clearTimeoutMs() { _timeoutMs = nil }
  public var tcID: UInt64 { get { _tcID ?? 0 } set { _tcID = newValue } }
  public var hasTcID: Bool { _tcID != nil }
  public mutating func clearTcID() { _tcID = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _requestID: UInt64?
  private var _timeoutMs: UInt64?
  private var _tcID: UInt64?

  public var missingField: String? {
    if _requestID == nil { return "CommandNewTxn.request_id" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _requestID = try reader.uint64()
      case 16: _timeoutMs = try reader.uint64()
      case 24: _tcID = try reader.uint64()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.uint64(24, _tcID)
    writer.uint64(16, _timeoutMs)
    writer.uint64(8, _requestID)
  }
}

public struct ProtoCommandAddPartitionToTxn: Message {
  public var requestID: UInt64 { get { _requestID ?? 0 } set { _requestID = newValue } }
  public var hasRequestID: Bool { _requestID != nil }
  public mutating func clearRequestID() { _requestID = nil }
  public var txnidLeastBits: UInt64 { get { _txnidLeastBits ?? 0 } set { _txnidLeastBits = newValue } }
  public var hasTxnidLeastBits: Bool { _txnidLeastBits != nil }
  public mutating func clearTxnidLeastBits() { _txnidLeastBits = nil }
  public var txnidMostBits: UInt64 { get { _txnidMostBits ?? 0 } set { _txnidMostBits = newValue } }
  public var hasTxnidMostBits: Bool { _txnidMostBits != nil }
  public mutating func clearTxnidMostBits() { _txnidMostBits = nil }
  public var partitions: [String] = []
  public var unknownFields = UnknownFields()
  public init() {}
  private var _requestID: UInt64?
  private var _txnidLeastBits: UInt64?
  private var _txnidMostBits: UInt64?

  public var missingField: String? {
    if _requestID == nil { return "CommandAddPartitionToTxn.request_id" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _requestID = try reader.uint64()
      case 16: _txnidLeastBits = try reader.uint64()
      case 24: _txnidMostBits = try reader.uint64()
      case 34: self.partitions.append(try reader.byteString().text)
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    for value in self.partitions.reversed() { writer.string(34, value) }
    writer.uint64(24, _txnidMostBits)
    writer.uint64(16, _txnidLeastBits)
    writer.uint64(8, _requestID)
  }
}

public struct ProtoSubscription: Message {
  public var topic: String { get { _topic ?? "" } set { _topic = newValue } }
  public var hasTopic: Bool { _topic != nil }
  public mutating func clearTopic() { _topic = nil }
  public var subscription: String { get { _subscription ?? "" } set { _subscription = newValue } }
  public var hasSubscription: Bool { _subscription != nil }
  public mutating func clearSubscription() { _subscription = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _topic: String?
  private var _subscription: String?

  public var missingField: String? {
    if _topic == nil { return "Subscription.topic" }
    if _subscription == nil { return "Subscription.subscription" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _topic = try reader.byteString().text
      case 18: _subscription = try reader.byteString().text
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.string(18, _subscription)
    writer.string(10, _topic)
  }
}

public struct ProtoCommandAddSubscriptionToTxn: Message {
  public var requestID: UInt64 { get { _requestID ?? 0 } set { _requestID = newValue } }
  public var hasRequestID: Bool { _requestID != nil }
  public mutating func clearRequestID() { _requestID = nil }
  public var txnidLeastBits: UInt64 { get { _txnidLeastBits ?? 0 } set { _txnidLeastBits = newValue } }
  public var hasTxnidLeastBits: Bool { _txnidLeastBits != nil }
  public mutating func clearTxnidLeastBits() { _txnidLeastBits = nil }
  public var txnidMostBits: UInt64 { get { _txnidMostBits ?? 0 } set { _txnidMostBits = newValue } }
  public var hasTxnidMostBits: Bool { _txnidMostBits != nil }
  public mutating func clearTxnidMostBits() { _txnidMostBits = nil }
  public var subscription: [ProtoSubscription] = []
  public var unknownFields = UnknownFields()
  public init() {}
  private var _requestID: UInt64?
  private var _txnidLeastBits: UInt64?
  private var _txnidMostBits: UInt64?

  public var missingField: String? {
    if _requestID == nil { return "CommandAddSubscriptionToTxn.request_id" }
    for value in self.subscription { if let missing = value.missingField { return missing } }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _requestID = try reader.uint64()
      case 16: _txnidLeastBits = try reader.uint64()
      case 24: _txnidMostBits = try reader.uint64()
      case 34: try reader.message(&self.subscription)
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    for value in self.subscription.reversed() { writer.message(34, value) }
    writer.uint64(24, _txnidMostBits)
    writer.uint64(16, _txnidLeastBits)
    writer.uint64(8, _requestID)
  }
}

public enum ProtoTxnAction: Int, CaseIterable, Sendable {
  case commit = 0
  case abort = 1
}

public struct ProtoCommandEndTxn: Message {
  public var requestID: UInt64 { get { _requestID ?? 0 } set { _requestID = newValue } }
  public var hasRequestID: Bool { _requestID != nil }
  public mutating func clearRequestID() { _requestID = nil }
  public var txnidLeastBits: UInt64 { get { _txnidLeastBits ?? 0 } set { _txnidLeastBits = newValue } }
  public var hasTxnidLeastBits: Bool { _txnidLeastBits != nil }
  public mutating func clearTxnidLeastBits() { _txnidLeastBits = nil }
  public var txnidMostBits: UInt64 { get { _txnidMostBits ?? 0 } set { _txnidMostBits = newValue } }
  public var hasTxnidMostBits: Bool { _txnidMostBits != nil }
  public mutating func clearTxnidMostBits() { _txnidMostBits = nil }
  public var txnAction: ProtoTxnAction { get { _txnAction ?? .commit } set { _txnAction = newValue } }
  public var hasTxnAction: Bool { _txnAction != nil }
  public mutating func clearTxnAction() { _txnAction = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _requestID: UInt64?
  private var _txnidLeastBits: UInt64?
  private var _txnidMostBits: UInt64?
  private var _txnAction: ProtoTxnAction?

  public var missingField: String? {
    if _requestID == nil { return "CommandEndTxn.request_id" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _requestID = try reader.uint64()
      case 16: _txnidLeastBits = try reader.uint64()
      case 24: _txnidMostBits = try reader.uint64()
      case 32: if let value: ProtoTxnAction = try reader.enumeration(tag, &unknownFields) { _txnAction = value }
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.enumeration(32, _txnAction)
    writer.uint64(24, _txnidMostBits)
    writer.uint64(16, _txnidLeastBits)
    writer.uint64(8, _requestID)
  }
}

public struct ProtoCommandTransactionResponse: Message {
  public var requestID: UInt64 { get { _requestID ?? 0 } set { _requestID = newValue } }
  public var hasRequestID: Bool { _requestID != nil }
  public mutating func clearRequestID() { _requestID = nil }
  public var txnidLeastBits: UInt64 { get { _txnidLeastBits ?? 0 } set { _txnidLeastBits = newValue } }
  public var hasTxnidLeastBits: Bool { _txnidLeastBits != nil }
  public mutating func clearTxnidLeastBits() { _txnidLeastBits = nil }
  public var txnidMostBits: UInt64 { get { _txnidMostBits ?? 0 } set { _txnidMostBits = newValue } }
  public var hasTxnidMostBits: Bool { _txnidMostBits != nil }
  public mutating func clearTxnidMostBits() { _txnidMostBits = nil }
  public var error: ProtoServerError { get { _error ?? .unknownError } set { _error = newValue } }
  public var hasError: Bool { _error != nil }
  public mutating func clearError() { _error = nil }
  public var message: String { get { _message ?? "" } set { _message = newValue } }
  public var hasMessage: Bool { _message != nil }
  public mutating func clearMessage() { _message = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _requestID: UInt64?
  private var _txnidLeastBits: UInt64?
  private var _txnidMostBits: UInt64?
  private var _error: ProtoServerError?
  private var _message: String?

  public var missingField: String? {
    if _requestID == nil { return "CommandTransactionResponse.request_id" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _requestID = try reader.uint64()
      case 16: _txnidLeastBits = try reader.uint64()
      case 24: _txnidMostBits = try reader.uint64()
      case 32: if let value: ProtoServerError = try reader.enumeration(tag, &unknownFields) { _error = value }
      case 42: _message = try reader.byteString().text
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.string(42, _message)
    writer.enumeration(32, _error)
    writer.uint64(24, _txnidMostBits)
    writer.uint64(16, _txnidLeastBits)
    writer.uint64(8, _requestID)
  }
}

public struct ProtoCommandTcClientConnectResponse: Message {
  public var requestID: UInt64 { get { _requestID ?? 0 } set { _requestID = newValue } }
  public var hasRequestID: Bool { _requestID != nil }
  public mutating func clearRequestID() { _requestID = nil }
  public var error: ProtoServerError { get { _error ?? .unknownError } set { _error = newValue } }
  public var hasError: Bool { _error != nil }
  public mutating func clearError() { _error = nil }
  public var message: String { get { _message ?? "" } set { _message = newValue } }
  public var hasMessage: Bool { _message != nil }
  public mutating func clearMessage() { _message = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _requestID: UInt64?
  private var _error: ProtoServerError?
  private var _message: String?

  public var missingField: String? {
    if _requestID == nil { return "CommandTcClientConnectResponse.request_id" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _requestID = try reader.uint64()
      case 16: if let value: ProtoServerError = try reader.enumeration(tag, &unknownFields) { _error = value }
      case 26: _message = try reader.byteString().text
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.string(26, _message)
    writer.enumeration(16, _error)
    writer.uint64(8, _requestID)
  }
}

/// Exactly one of the optional fields is set, the one whose number is the type's.
public struct ProtoBaseCommand: Message {
  public var type: ProtoBaseCommand.TypeEnum { get { _type ?? .connect } set { _type = newValue } }
  public var hasType: Bool { _type != nil }
  public mutating func clearType() { _type = nil }
  public var connect: ProtoCommandConnect { get { embedded[18] } set { embedded[18] = newValue } }
  public var hasConnect: Bool { embedded.contains(18) }
  public mutating func clearConnect() { embedded.remove(18) }
  public var connected: ProtoCommandConnected { get { embedded[26] } set { embedded[26] = newValue } }
  public var hasConnected: Bool { embedded.contains(26) }
  public mutating func clearConnected() { embedded.remove(26) }
  public var subscribe: ProtoCommandSubscribe { get { embedded[34] } set { embedded[34] = newValue } }
  public var hasSubscribe: Bool { embedded.contains(34) }
  public mutating func clearSubscribe() { embedded.remove(34) }
  public var producer: ProtoCommandProducer { get { embedded[42] } set { embedded[42] = newValue } }
  public var hasProducer: Bool { embedded.contains(42) }
  public mutating func clearProducer() { embedded.remove(42) }
  public var send: ProtoCommandSend { get { embedded[50] } set { embedded[50] = newValue } }
  public var hasSend: Bool { embedded.contains(50) }
  public mutating func clearSend() { embedded.remove(50) }
  public var sendReceipt: ProtoCommandSendReceipt { get { embedded[58] } set { embedded[58] = newValue } }
  public var hasSendReceipt: Bool { embedded.contains(58) }
  public mutating func clearSendReceipt() { embedded.remove(58) }
  public var sendError: ProtoCommandSendError { get { embedded[66] } set { embedded[66] = newValue } }
  public var hasSendError: Bool { embedded.contains(66) }
  public mutating func clearSendError() { embedded.remove(66) }
  public var message: ProtoCommandMessage { get { embedded[74] } set { embedded[74] = newValue } }
  public var hasMessage: Bool { embedded.contains(74) }
  public mutating func clearMessage() { embedded.remove(74) }
  public var ack: ProtoCommandAck { get { embedded[82] } set { embedded[82] = newValue } }
  public var hasAck: Bool { embedded.contains(82) }
  public mutating func clearAck() { embedded.remove(82) }
  public var flow: ProtoCommandFlow { get { embedded[90] } set { embedded[90] = newValue } }
  public var hasFlow: Bool { embedded.contains(90) }
  public mutating func clearFlow() { embedded.remove(90) }
  public var unsubscribe: ProtoCommandUnsubscribe { get { embedded[98] } set { embedded[98] = newValue } }
  public var hasUnsubscribe: Bool { embedded.contains(98) }
  public mutating func clearUnsubscribe() { embedded.remove(98) }
  public var success: ProtoCommandSuccess { get { embedded[106] } set { embedded[106] = newValue } }
  public var hasSuccess: Bool { embedded.contains(106) }
  public mutating func clearSuccess() { embedded.remove(106) }
  public var error: ProtoCommandError { get { embedded[114] } set { embedded[114] = newValue } }
  public var hasError: Bool { embedded.contains(114) }
  public mutating func clearError() { embedded.remove(114) }
  public var closeProducer: ProtoCommandCloseProducer { get { embedded[122] } set { embedded[122] = newValue } }
  public var hasCloseProducer: Bool { embedded.contains(122) }
  public mutating func clearCloseProducer() { embedded.remove(122) }
  public var closeConsumer: ProtoCommandCloseConsumer { get { embedded[130] } set { embedded[130] = newValue } }
  public var hasCloseConsumer: Bool { embedded.contains(130) }
  public mutating func clearCloseConsumer() { embedded.remove(130) }
  public var producerSuccess: ProtoCommandProducerSuccess { get { embedded[138] } set { embedded[138] = newValue } }
  public var hasProducerSuccess: Bool { embedded.contains(138) }
  public mutating func clearProducerSuccess() { embedded.remove(138) }
  public var ping: ProtoCommandPing { get { embedded[146] } set { embedded[146] = newValue } }
  public var hasPing: Bool { embedded.contains(146) }
  public mutating func clearPing() { embedded.remove(146) }
  public var pong: ProtoCommandPong { get { embedded[154] } set { embedded[154] = newValue } }
  public var hasPong: Bool { embedded.contains(154) }
  public mutating func clearPong() { embedded.remove(154) }
  public var redeliverUnacknowledgedMessages: ProtoCommandRedeliverUnacknowledgedMessages { get { embedded[162] } set { embedded[162] = newValue } }
  public var hasRedeliverUnacknowledgedMessages: Bool { embedded.contains(162) }
  public mutating func clearRedeliverUnacknowledgedMessages() { embedded.remove(162) }
  public var partitionMetadata: ProtoCommandPartitionedTopicMetadata { get { embedded[170] } set { embedded[170] = newValue } }
  public var hasPartitionMetadata: Bool { embedded.contains(170) }
  public mutating func clearPartitionMetadata() { embedded.remove(170) }
  public var partitionMetadataResponse: ProtoCommandPartitionedTopicMetadataResponse { get { embedded[178] } set { embedded[178] = newValue } }
  public var hasPartitionMetadataResponse: Bool { embedded.contains(178) }
  public mutating func clearPartitionMetadataResponse() { embedded.remove(178) }
  public var lookupTopic: ProtoCommandLookupTopic { get { embedded[186] } set { embedded[186] = newValue } }
  public var hasLookupTopic: Bool { embedded.contains(186) }
  public mutating func clearLookupTopic() { embedded.remove(186) }
  public var lookupTopicResponse: ProtoCommandLookupTopicResponse { get { embedded[194] } set { embedded[194] = newValue } }
  public var hasLookupTopicResponse: Bool { embedded.contains(194) }
  public mutating func clearLookupTopicResponse() { embedded.remove(194) }
  public var consumerStats: ProtoCommandConsumerStats { get { embedded[202] } set { embedded[202] = newValue } }
  public var hasConsumerStats: Bool { embedded.contains(202) }
  public mutating func clearConsumerStats() { embedded.remove(202) }
  public var consumerStatsResponse: ProtoCommandConsumerStatsResponse { get { embedded[210] } set { embedded[210] = newValue } }
  public var hasConsumerStatsResponse: Bool { embedded.contains(210) }
  public mutating func clearConsumerStatsResponse() { embedded.remove(210) }
  public var reachedEndOfTopic: ProtoCommandReachedEndOfTopic { get { embedded[218] } set { embedded[218] = newValue } }
  public var hasReachedEndOfTopic: Bool { embedded.contains(218) }
  public mutating func clearReachedEndOfTopic() { embedded.remove(218) }
  public var seek: ProtoCommandSeek { get { embedded[226] } set { embedded[226] = newValue } }
  public var hasSeek: Bool { embedded.contains(226) }
  public mutating func clearSeek() { embedded.remove(226) }
  public var getLastMessageID: ProtoCommandGetLastMessageId { get { embedded[234] } set { embedded[234] = newValue } }
  public var hasGetLastMessageID: Bool { embedded.contains(234) }
  public mutating func clearGetLastMessageID() { embedded.remove(234) }
  public var getLastMessageIDResponse: ProtoCommandGetLastMessageIdResponse { get { embedded[242] } set { embedded[242] = newValue } }
  public var hasGetLastMessageIDResponse: Bool { embedded.contains(242) }
  public mutating func clearGetLastMessageIDResponse() { embedded.remove(242) }
  public var activeConsumerChange: ProtoCommandActiveConsumerChange { get { embedded[250] } set { embedded[250] = newValue } }
  public var hasActiveConsumerChange: Bool { embedded.contains(250) }
  public mutating func clearActiveConsumerChange() { embedded.remove(250) }
  public var getTopicsOfNamespace: ProtoCommandGetTopicsOfNamespace { get { embedded[258] } set { embedded[258] = newValue } }
  public var hasGetTopicsOfNamespace: Bool { embedded.contains(258) }
  public mutating func clearGetTopicsOfNamespace() { embedded.remove(258) }
  public var getTopicsOfNamespaceResponse: ProtoCommandGetTopicsOfNamespaceResponse { get { embedded[266] } set { embedded[266] = newValue } }
  public var hasGetTopicsOfNamespaceResponse: Bool { embedded.contains(266) }
  public mutating func clearGetTopicsOfNamespaceResponse() { embedded.remove(266) }
  public var getSchema: ProtoCommandGetSchema { get { embedded[274] } set { embedded[274] = newValue } }
  public var hasGetSchema: Bool { embedded.contains(274) }
  public mutating func clearGetSchema() { embedded.remove(274) }
  public var getSchemaResponse: ProtoCommandGetSchemaResponse { get { embedded[282] } set { embedded[282] = newValue } }
  public var hasGetSchemaResponse: Bool { embedded.contains(282) }
  public mutating func clearGetSchemaResponse() { embedded.remove(282) }
  public var authChallenge: ProtoCommandAuthChallenge { get { embedded[290] } set { embedded[290] = newValue } }
  public var hasAuthChallenge: Bool { embedded.contains(290) }
  public mutating func clearAuthChallenge() { embedded.remove(290) }
  public var authResponse: ProtoCommandAuthResponse { get { embedded[298] } set { embedded[298] = newValue } }
  public var hasAuthResponse: Bool { embedded.contains(298) }
  public mutating func clearAuthResponse() { embedded.remove(298) }
  public var ackResponse: ProtoCommandAckResponse { get { embedded[306] } set { embedded[306] = newValue } }
  public var hasAckResponse: Bool { embedded.contains(306) }
  public mutating func clearAckResponse() { embedded.remove(306) }
  public var getOrCreateSchema: ProtoCommandGetOrCreateSchema { get { embedded[314] } set { embedded[314] = newValue } }
  public var hasGetOrCreateSchema: Bool { embedded.contains(314) }
  public mutating func clearGetOrCreateSchema() { embedded.remove(314) }
  public var getOrCreateSchemaResponse: ProtoCommandGetOrCreateSchemaResponse { get { embedded[322] } set { embedded[322] = newValue } }
  public var hasGetOrCreateSchemaResponse: Bool { embedded.contains(322) }
  public mutating func clearGetOrCreateSchemaResponse() { embedded.remove(322) }
  public var newTxn: ProtoCommandTransactionRequest { get { embedded[402] } set { embedded[402] = newValue } }
  public var hasNewTxn: Bool { embedded.contains(402) }
  public mutating func clearNewTxn() { embedded.remove(402) }
  public var newTxnResponse: ProtoCommandTransactionResponse { get { embedded[410] } set { embedded[410] = newValue } }
  public var hasNewTxnResponse: Bool { embedded.contains(410) }
  public mutating func clearNewTxnResponse() { embedded.remove(410) }
  public var addPartitionToTxn: ProtoCommandTransactionRequest { get { embedded[418] } set { embedded[418] = newValue } }
  public var hasAddPartitionToTxn: Bool { embedded.contains(418) }
  public mutating func clearAddPartitionToTxn() { embedded.remove(418) }
  public var addPartitionToTxnResponse: ProtoCommandTransactionResponse { get { embedded[426] } set { embedded[426] = newValue } }
  public var hasAddPartitionToTxnResponse: Bool { embedded.contains(426) }
  public mutating func clearAddPartitionToTxnResponse() { embedded.remove(426) }
  public var addSubscriptionToTxn: ProtoCommandTransactionRequest { get { embedded[434] } set { embedded[434] = newValue } }
  public var hasAddSubscriptionToTxn: Bool { embedded.contains(434) }
  public mutating func clearAddSubscriptionToTxn() { embedded.remove(434) }
  public var addSubscriptionToTxnResponse: ProtoCommandTransactionResponse { get { embedded[442] } set { embedded[442] = newValue } }
  public var hasAddSubscriptionToTxnResponse: Bool { embedded.contains(442) }
  public mutating func clearAddSubscriptionToTxnResponse() { embedded.remove(442) }
  public var endTxn: ProtoCommandTransactionRequest { get { embedded[450] } set { embedded[450] = newValue } }
  public var hasEndTxn: Bool { embedded.contains(450) }
  public mutating func clearEndTxn() { embedded.remove(450) }
  public var endTxnResponse: ProtoCommandTransactionResponse { get { embedded[458] } set { embedded[458] = newValue } }
  public var hasEndTxnResponse: Bool { embedded.contains(458) }
  public mutating func clearEndTxnResponse() { embedded.remove(458) }
  public var endTxnOnPartition: ProtoCommandTransactionRequest { get { embedded[466] } set { embedded[466] = newValue } }
  public var hasEndTxnOnPartition: Bool { embedded.contains(466) }
  public mutating func clearEndTxnOnPartition() { embedded.remove(466) }
  public var endTxnOnPartitionResponse: ProtoCommandTransactionResponse { get { embedded[474] } set { embedded[474] = newValue } }
  public var hasEndTxnOnPartitionResponse: Bool { embedded.contains(474) }
  public mutating func clearEndTxnOnPartitionResponse() { embedded.remove(474) }
  public var endTxnOnSubscription: ProtoCommandTransactionRequest { get { embedded[482] } set { embedded[482] = newValue } }
  public var hasEndTxnOnSubscription: Bool { embedded.contains(482) }
  public mutating func clearEndTxnOnSubscription() { embedded.remove(482) }
  public var endTxnOnSubscriptionResponse: ProtoCommandTransactionResponse { get { embedded[490] } set { embedded[490] = newValue } }
  public var hasEndTxnOnSubscriptionResponse: Bool { embedded.contains(490) }
  public mutating func clearEndTxnOnSubscriptionResponse() { embedded.remove(490) }
  public var tcClientConnectRequest: ProtoCommandTransactionRequest { get { embedded[498] } set { embedded[498] = newValue } }
  public var hasTcClientConnectRequest: Bool { embedded.contains(498) }
  public mutating func clearTcClientConnectRequest() { embedded.remove(498) }
  public var tcClientConnectResponse: ProtoCommandTcClientConnectResponse { get { embedded[506] } set { embedded[506] = newValue } }
  public var hasTcClientConnectResponse: Bool { embedded.contains(506) }
  public mutating func clearTcClientConnectResponse() { embedded.remove(506) }
  public var watchTopicList: ProtoCommandWatchTopicList { get { embedded[514] } set { embedded[514] = newValue } }
  public var hasWatchTopicList: Bool { embedded.contains(514) }
  public mutating func clearWatchTopicList() { embedded.remove(514) }
  public var watchTopicListSuccess: ProtoCommandWatchTopicListSuccess { get { embedded[522] } set { embedded[522] = newValue } }
  public var hasWatchTopicListSuccess: Bool { embedded.contains(522) }
  public mutating func clearWatchTopicListSuccess() { embedded.remove(522) }
  public var watchTopicUpdate: ProtoCommandWatchTopicUpdate { get { embedded[530] } set { embedded[530] = newValue } }
  public var hasWatchTopicUpdate: Bool { embedded.contains(530) }
  public mutating func clearWatchTopicUpdate() { embedded.remove(530) }
  public var watchTopicListClose: ProtoCommandWatchTopicListClose { get { embedded[538] } set { embedded[538] = newValue } }
  public var hasWatchTopicListClose: Bool { embedded.contains(538) }
  public mutating func clearWatchTopicListClose() { embedded.remove(538) }
  public var topicMigrated: ProtoCommandTopicMigrated { get { embedded[546] } set { embedded[546] = newValue } }
  public var hasTopicMigrated: Bool { embedded.contains(546) }
  public mutating func clearTopicMigrated() { embedded.remove(546) }
  public var meridianLink: ProtoCommandMeridianLink { get { embedded[8002] } set { embedded[8002] = newValue } }
  public var hasMeridianLink: Bool { embedded.contains(8002) }
  public mutating func clearMeridianLink() { embedded.remove(8002) }
  public var meridianLinkResponse: ProtoCommandMeridianLinkResponse { get { embedded[8010] } set { embedded[8010] = newValue } }
  public var hasMeridianLinkResponse: Bool { embedded.contains(8010) }
  public mutating func clearMeridianLinkResponse() { embedded.remove(8010) }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _type: ProtoBaseCommand.TypeEnum?
  private var embedded = Embedded()

  public var missingField: String? {
    if _type == nil { return "BaseCommand.type" }
    return embedded.missingField
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: if let value: ProtoBaseCommand.TypeEnum = try reader.enumeration(tag, &unknownFields) { _type = value }
      case 18: try reader.message(ProtoCommandConnect.self, tag, &embedded)
      case 26: try reader.message(ProtoCommandConnected.self, tag, &embedded)
      case 34: try reader.message(ProtoCommandSubscribe.self, tag, &embedded)
      case 42: try reader.message(ProtoCommandProducer.self, tag, &embedded)
      case 50: try reader.message(ProtoCommandSend.self, tag, &embedded)
      case 58: try reader.message(ProtoCommandSendReceipt.self, tag, &embedded)
      case 66: try reader.message(ProtoCommandSendError.self, tag, &embedded)
      case 74: try reader.message(ProtoCommandMessage.self, tag, &embedded)
      case 82: try reader.message(ProtoCommandAck.self, tag, &embedded)
      case 90: try reader.message(ProtoCommandFlow.self, tag, &embedded)
      case 98: try reader.message(ProtoCommandUnsubscribe.self, tag, &embedded)
      case 106: try reader.message(ProtoCommandSuccess.self, tag, &embedded)
      case 114: try reader.message(ProtoCommandError.self, tag, &embedded)
      case 122: try reader.message(ProtoCommandCloseProducer.self, tag, &embedded)
      case 130: try reader.message(ProtoCommandCloseConsumer.self, tag, &embedded)
      case 138: try reader.message(ProtoCommandProducerSuccess.self, tag, &embedded)
      case 146: try reader.message(ProtoCommandPing.self, tag, &embedded)
      case 154: try reader.message(ProtoCommandPong.self, tag, &embedded)
      case 162: try reader.message(ProtoCommandRedeliverUnacknowledgedMessages.self, tag, &embedded)
      case 170: try reader.message(ProtoCommandPartitionedTopicMetadata.self, tag, &embedded)
      case 178: try reader.message(ProtoCommandPartitionedTopicMetadataResponse.self, tag, &embedded)
      case 186: try reader.message(ProtoCommandLookupTopic.self, tag, &embedded)
      case 194: try reader.message(ProtoCommandLookupTopicResponse.self, tag, &embedded)
      case 202: try reader.message(ProtoCommandConsumerStats.self, tag, &embedded)
      case 210: try reader.message(ProtoCommandConsumerStatsResponse.self, tag, &embedded)
      case 218: try reader.message(ProtoCommandReachedEndOfTopic.self, tag, &embedded)
      case 226: try reader.message(ProtoCommandSeek.self, tag, &embedded)
      case 234: try reader.message(ProtoCommandGetLastMessageId.self, tag, &embedded)
      case 242: try reader.message(ProtoCommandGetLastMessageIdResponse.self, tag, &embedded)
      case 250: try reader.message(ProtoCommandActiveConsumerChange.self, tag, &embedded)
      case 258: try reader.message(ProtoCommandGetTopicsOfNamespace.self, tag, &embedded)
      case 266: try reader.message(ProtoCommandGetTopicsOfNamespaceResponse.self, tag, &embedded)
      case 274: try reader.message(ProtoCommandGetSchema.self, tag, &embedded)
      case 282: try reader.message(ProtoCommandGetSchemaResponse.self, tag, &embedded)
      case 290: try reader.message(ProtoCommandAuthChallenge.self, tag, &embedded)
      case 298: try reader.message(ProtoCommandAuthResponse.self, tag, &embedded)
      case 306: try reader.message(ProtoCommandAckResponse.self, tag, &embedded)
      case 314: try reader.message(ProtoCommandGetOrCreateSchema.self, tag, &embedded)
      case 322: try reader.message(ProtoCommandGetOrCreateSchemaResponse.self, tag, &embedded)
      case 402: try reader.message(ProtoCommandTransactionRequest.self, tag, &embedded)
      case 410: try reader.message(ProtoCommandTransactionResponse.self, tag, &embedded)
      case 418: try reader.message(ProtoCommandTransactionRequest.self, tag, &embedded)
      case 426: try reader.message(ProtoCommandTransactionResponse.self, tag, &embedded)
      case 434: try reader.message(ProtoCommandTransactionRequest.self, tag, &embedded)
      case 442: try reader.message(ProtoCommandTransactionResponse.self, tag, &embedded)
      case 450: try reader.message(ProtoCommandTransactionRequest.self, tag, &embedded)
      case 458: try reader.message(ProtoCommandTransactionResponse.self, tag, &embedded)
      case 466: try reader.message(ProtoCommandTransactionRequest.self, tag, &embedded)
      case 474: try reader.message(ProtoCommandTransactionResponse.self, tag, &embedded)
      case 482: try reader.message(ProtoCommandTransactionRequest.self, tag, &embedded)
      case 490: try reader.message(ProtoCommandTransactionResponse.self, tag, &embedded)
      case 498: try reader.message(ProtoCommandTransactionRequest.self, tag, &embedded)
      case 506: try reader.message(ProtoCommandTcClientConnectResponse.self, tag, &embedded)
      case 514: try reader.message(ProtoCommandWatchTopicList.self, tag, &embedded)
      case 522: try reader.message(ProtoCommandWatchTopicListSuccess.self, tag, &embedded)
      case 530: try reader.message(ProtoCommandWatchTopicUpdate.self, tag, &embedded)
      case 538: try reader.message(ProtoCommandWatchTopicListClose.self, tag, &embedded)
      case 546: try reader.message(ProtoCommandTopicMigrated.self, tag, &embedded)
      case 8002: try reader.message(ProtoCommandMeridianLink.self, tag, &embedded)
      case 8010: try reader.message(ProtoCommandMeridianLinkResponse.self, tag, &embedded)
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.messages(embedded)
    writer.enumeration(8, _type)
  }

  public enum TypeEnum: Int, CaseIterable, Sendable {
    case connect = 2
    case connected = 3
    case subscribe = 4
    case producer = 5
    case send = 6
    case sendReceipt = 7
    case sendError = 8
    case message = 9
    case ack = 10
    case flow = 11
    case unsubscribe = 12
    case success = 13
    case error = 14
    case closeProducer = 15
    case closeConsumer = 16
    case producerSuccess = 17
    case ping = 18
    case pong = 19
    case redeliverUnacknowledgedMessages = 20
    case partitionedMetadata = 21
    case partitionedMetadataResponse = 22
    case lookup = 23
    case lookupResponse = 24
    case consumerStats = 25
    case consumerStatsResponse = 26
    case reachedEndOfTopic = 27
    case seek = 28
    case getLastMessageID = 29
    case getLastMessageIDResponse = 30
    case activeConsumerChange = 31
    case getTopicsOfNamespace = 32
    case getTopicsOfNamespaceResponse = 33
    case getSchema = 34
    case getSchemaResponse = 35
    case authChallenge = 36
    case authResponse = 37
    case ackResponse = 38
    case getOrCreateSchema = 39
    case getOrCreateSchemaResponse = 40
    case newTxn = 50
    case newTxnResponse = 51
    case addPartitionToTxn = 52
    case addPartitionToTxnResponse = 53
    case addSubscriptionToTxn = 54
    case addSubscriptionToTxnResponse = 55
    case endTxn = 56
    case endTxnResponse = 57
    case endTxnOnPartition = 58
    case endTxnOnPartitionResponse = 59
    case endTxnOnSubscription = 60
    case endTxnOnSubscriptionResponse = 61
    case tcClientConnectRequest = 62
    case tcClientConnectResponse = 63
    case watchTopicList = 64
    case watchTopicListSuccess = 65
    case watchTopicUpdate = 66
    case watchTopicListClose = 67
    case topicMigrated = 68
    case meridianLink = 1000
    case meridianLinkResponse = 1001
  }
}

// Written by Tools/protogen from etcd.proto: change that, then run scripts/protos.sh.
// swift-format-ignore-file

import Bytes
import FoundationEssentials
import Protobuf

struct EtcdResponseHeader: Message {
  var clusterID: UInt64 = 0
  var memberID: UInt64 = 0
  /// The store's revision when the request was answered.
  var revision: Int64 = 0
  var raftTerm: UInt64 = 0
  var unknownFields = UnknownFields()
  init() {}

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: self.clusterID = try reader.uint64()
      case 16: self.memberID = try reader.uint64()
      case 24: self.revision = try reader.int64()
      case 32: self.raftTerm = try reader.uint64()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    if self.raftTerm != 0 { writer.uint64(32, self.raftTerm) }
    if self.revision != 0 { writer.int64(24, self.revision) }
    if self.memberID != 0 { writer.uint64(16, self.memberID) }
    if self.clusterID != 0 { writer.uint64(8, self.clusterID) }
  }
}

struct EtcdKeyValue: Message {
  var key: Data = Data()
  var createRevision: Int64 = 0
  var modRevision: Int64 = 0
  /// Puts since the key was created, the first included.
  var version: Int64 = 0
  var value: Data = Data()
  var lease: Int64 = 0
  var unknownFields = UnknownFields()
  init() {}

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: self.key = try reader.bytes()
      case 16: self.createRevision = try reader.int64()
      case 24: self.modRevision = try reader.int64()
      case 32: self.version = try reader.int64()
      case 42: self.value = try reader.bytes()
      case 48: self.lease = try reader.int64()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    if self.lease != 0 { writer.int64(48, self.lease) }
    if !self.value.isEmpty { writer.bytes(42, self.value) }
    if self.version != 0 { writer.int64(32, self.version) }
    if self.modRevision != 0 { writer.int64(24, self.modRevision) }
    if self.createRevision != 0 { writer.int64(16, self.createRevision) }
    if !self.key.isEmpty { writer.bytes(10, self.key) }
  }
}

struct EtcdEvent: Message {
  var type: EtcdEvent.EventType = .put
  var kv: EtcdKeyValue { get { _kv?.value ?? EtcdKeyValue() } set { _kv = Boxed(newValue) } }
  var hasKv: Bool { _kv != nil }
  mutating func clearKv() { _kv = nil }
  var unknownFields = UnknownFields()
  init() {}
  private var _kv: Boxed<EtcdKeyValue>?

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: if let value: EtcdEvent.EventType = try reader.enumeration(tag, &unknownFields) { self.type = value }
      case 18: try reader.message(&_kv)
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.message(18, _kv)
    if self.type.rawValue != 0 { writer.enumeration(8, self.type) }
  }

  enum EventType: RawRepresentable, Hashable, CaseIterable, Sendable {
    case put
    case delete
    /// A value that is not in this version of the protocol.
    case UNRECOGNIZED(Int)

    static let allCases: [Self] = [.put, .delete]
    init(rawValue: Int) {
      switch rawValue {
      case 0: self = .put
      case 1: self = .delete
      default: self = .UNRECOGNIZED(rawValue)
      }
    }
    var rawValue: Int {
      switch self {
      case .put: 0
      case .delete: 1
      case .UNRECOGNIZED(let value): value
      }
    }
  }
}

struct EtcdRangeRequest: Message {
  var key: Data = Data()
  var rangeEnd: Data = Data()
  var limit: Int64 = 0
  var keysOnly: Bool = false
  var unknownFields = UnknownFields()
  init() {}

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: self.key = try reader.bytes()
      case 18: self.rangeEnd = try reader.bytes()
      case 24: self.limit = try reader.int64()
      case 64: self.keysOnly = try reader.bool()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    if self.keysOnly { writer.bool(64, self.keysOnly) }
    if self.limit != 0 { writer.int64(24, self.limit) }
    if !self.rangeEnd.isEmpty { writer.bytes(18, self.rangeEnd) }
    if !self.key.isEmpty { writer.bytes(10, self.key) }
  }
}

struct EtcdRangeResponse: Message {
  var header: EtcdResponseHeader { get { _header?.value ?? EtcdResponseHeader() } set { _header = Boxed(newValue) } }
  var hasHeader: Bool { _header != nil }
  mutating func clearHeader() { _header = nil }
  var kvs: [EtcdKeyValue] = []
  var more: Bool = false
  var unknownFields = UnknownFields()
  init() {}
  private var _header: Boxed<EtcdResponseHeader>?

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: try reader.message(&_header)
      case 18: try reader.message(&self.kvs)
      case 24: self.more = try reader.bool()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    if self.more { writer.bool(24, self.more) }
    for value in self.kvs.reversed() { writer.message(18, value) }
    writer.message(10, _header)
  }
}

struct EtcdPutRequest: Message {
  var key: Data = Data()
  var value: Data = Data()
  var lease: Int64 = 0
  var prevKv: Bool = false
  var unknownFields = UnknownFields()
  init() {}

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: self.key = try reader.bytes()
      case 18: self.value = try reader.bytes()
      case 24: self.lease = try reader.int64()
      case 32: self.prevKv = try reader.bool()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    if self.prevKv { writer.bool(32, self.prevKv) }
    if self.lease != 0 { writer.int64(24, self.lease) }
    if !self.value.isEmpty { writer.bytes(18, self.value) }
    if !self.key.isEmpty { writer.bytes(10, self.key) }
  }
}

struct EtcdPutResponse: Message {
  var header: EtcdResponseHeader { get { _header?.value ?? EtcdResponseHeader() } set { _header = Boxed(newValue) } }
  var hasHeader: Bool { _header != nil }
  mutating func clearHeader() { _header = nil }
  var prevKv: EtcdKeyValue { get { _prevKv?.value ?? EtcdKeyValue() } set { _prevKv = Boxed(newValue) } }
  var hasPrevKv: Bool { _prevKv != nil }
  mutating func clearPrevKv() { _prevKv = nil }
  var unknownFields = UnknownFields()
  init() {}
  private var _header: Boxed<EtcdResponseHeader>?
  private var _prevKv: Boxed<EtcdKeyValue>?

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: try reader.message(&_header)
      case 18: try reader.message(&_prevKv)
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.message(18, _prevKv)
    writer.message(10, _header)
  }
}

struct EtcdDeleteRangeRequest: Message {
  var key: Data = Data()
  var rangeEnd: Data = Data()
  var unknownFields = UnknownFields()
  init() {}

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: self.key = try reader.bytes()
      case 18: self.rangeEnd = try reader.bytes()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    if !self.rangeEnd.isEmpty { writer.bytes(18, self.rangeEnd) }
    if !self.key.isEmpty { writer.bytes(10, self.key) }
  }
}

struct EtcdDeleteRangeResponse: Message {
  var header: EtcdResponseHeader { get { _header?.value ?? EtcdResponseHeader() } set { _header = Boxed(newValue) } }
  var hasHeader: Bool { _header != nil }
  mutating func clearHeader() { _header = nil }
  var deleted: Int64 = 0
  var unknownFields = UnknownFields()
  init() {}
  private var _header: Boxed<EtcdResponseHeader>?

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: try reader.message(&_header)
      case 16: self.deleted = try reader.int64()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    if self.deleted != 0 { writer.int64(16, self.deleted) }
    writer.message(10, _header)
  }
}

struct EtcdRequestOp: Message {
  var request: OneOf_Request?
  enum OneOf_Request: Hashable, Sendable {
    case requestRange(EtcdRangeRequest)
    case requestPut(EtcdPutRequest)
    case requestDeleteRange(EtcdDeleteRangeRequest)
  }
  var requestRange: EtcdRangeRequest {
    get { if case .requestRange(let value)? = request { value } else { EtcdRangeRequest() } }
    set { request = .requestRange(newValue) }
  }
  var requestPut: EtcdPutRequest {
    get { if case .requestPut(let value)? = request { value } else { EtcdPutRequest() } }
    set { request = .requestPut(newValue) }
  }
  var requestDeleteRange: EtcdDeleteRangeRequest {
    get { if case .requestDeleteRange(let value)? = request { value } else { EtcdDeleteRangeRequest() } }
    set { request = .requestDeleteRange(newValue) }
  }
  var unknownFields = UnknownFields()
  init() {}

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10:
        var value = requestRange
        try reader.message(&value)
        request = .requestRange(value)
      case 18:
        var value = requestPut
        try reader.message(&value)
        request = .requestPut(value)
      case 26:
        var value = requestDeleteRange
        try reader.message(&value)
        request = .requestDeleteRange(value)
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    if case .requestDeleteRange(let value)? = request { writer.message(26, value) }
    if case .requestPut(let value)? = request { writer.message(18, value) }
    if case .requestRange(let value)? = request { writer.message(10, value) }
  }
}

struct EtcdResponseOp: Message {
  var response: OneOf_Response?
  enum OneOf_Response: Hashable, Sendable {
    case responseRange(EtcdRangeResponse)
    case responsePut(EtcdPutResponse)
    case responseDeleteRange(EtcdDeleteRangeResponse)
  }
  var responseRange: EtcdRangeResponse {
    get { if case .responseRange(let value)? = response { value } else { EtcdRangeResponse() } }
    set { response = .responseRange(newValue) }
  }
  var responsePut: EtcdPutResponse {
    get { if case .responsePut(let value)? = response { value } else { EtcdPutResponse() } }
    set { response = .responsePut(newValue) }
  }
  var responseDeleteRange: EtcdDeleteRangeResponse {
    get { if case .responseDeleteRange(let value)? = response { value } else { EtcdDeleteRangeResponse() } }
    set { response = .responseDeleteRange(newValue) }
  }
  var unknownFields = UnknownFields()
  init() {}

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10:
        var value = responseRange
        try reader.message(&value)
        response = .responseRange(value)
      case 18:
        var value = responsePut
        try reader.message(&value)
        response = .responsePut(value)
      case 26:
        var value = responseDeleteRange
        try reader.message(&value)
        response = .responseDeleteRange(value)
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    if case .responseDeleteRange(let value)? = response { writer.message(26, value) }
    if case .responsePut(let value)? = response { writer.message(18, value) }
    if case .responseRange(let value)? = response { writer.message(10, value) }
  }
}

struct EtcdCompare: Message {
  var result: EtcdCompare.CompareResult = .equal
  var target: EtcdCompare.CompareTarget = .version
  var key: Data = Data()
  /// 0 also for a key that does not exist.
  var modRevision: Int64 = 0
  var unknownFields = UnknownFields()
  init() {}

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: if let value: EtcdCompare.CompareResult = try reader.enumeration(tag, &unknownFields) { self.result = value }
      case 16: if let value: EtcdCompare.CompareTarget = try reader.enumeration(tag, &unknownFields) { self.target = value }
      case 26: self.key = try reader.bytes()
      case 48: self.modRevision = try reader.int64()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    if self.modRevision != 0 { writer.int64(48, self.modRevision) }
    if !self.key.isEmpty { writer.bytes(26, self.key) }
    if self.target.rawValue != 0 { writer.enumeration(16, self.target) }
    if self.result.rawValue != 0 { writer.enumeration(8, self.result) }
  }

  enum CompareResult: RawRepresentable, Hashable, CaseIterable, Sendable {
    case equal
    case greater
    case less
    case notEqual
    /// A value that is not in this version of the protocol.
    case UNRECOGNIZED(Int)

    static let allCases: [Self] = [.equal, .greater, .less, .notEqual]
    init(rawValue: Int) {
      switch rawValue {
      case 0: self = .equal
      case 1: self = .greater
      case 2: self = .less
      case 3: self = .notEqual
      default: self = .UNRECOGNIZED(rawValue)
      }
    }
    var rawValue: Int {
      switch self {
      case .equal: 0
      case .greater: 1
      case .less: 2
      case .notEqual: 3
      case .UNRECOGNIZED(let value): value
      }
    }
  }

  enum CompareTarget: RawRepresentable, Hashable, CaseIterable, Sendable {
    case version
    case create
    case mod
    case value
    case lease
    /// A value that is not in this version of the protocol.
    case UNRECOGNIZED(Int)

    static let allCases: [Self] = [.version, .create, .mod, .value, .lease]
    init(rawValue: Int) {
      switch rawValue {
      case 0: self = .version
      case 1: self = .create
      case 2: self = .mod
      case 3: self = .value
      case 4: self = .lease
      default: self = .UNRECOGNIZED(rawValue)
      }
    }
    var rawValue: Int {
      switch self {
      case .version: 0
      case .create: 1
      case .mod: 2
      case .value: 3
      case .lease: 4
      case .UNRECOGNIZED(let value): value
      }
    }
  }
}

struct EtcdTxnRequest: Message {
  var compare: [EtcdCompare] = []
  var success: [EtcdRequestOp] = []
  var failure: [EtcdRequestOp] = []
  var unknownFields = UnknownFields()
  init() {}

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: try reader.message(&self.compare)
      case 18: try reader.message(&self.success)
      case 26: try reader.message(&self.failure)
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    for value in self.failure.reversed() { writer.message(26, value) }
    for value in self.success.reversed() { writer.message(18, value) }
    for value in self.compare.reversed() { writer.message(10, value) }
  }
}

struct EtcdTxnResponse: Message {
  var header: EtcdResponseHeader { get { _header?.value ?? EtcdResponseHeader() } set { _header = Boxed(newValue) } }
  var hasHeader: Bool { _header != nil }
  mutating func clearHeader() { _header = nil }
  var succeeded: Bool = false
  var responses: [EtcdResponseOp] = []
  var unknownFields = UnknownFields()
  init() {}
  private var _header: Boxed<EtcdResponseHeader>?

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: try reader.message(&_header)
      case 16: self.succeeded = try reader.bool()
      case 26: try reader.message(&self.responses)
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    for value in self.responses.reversed() { writer.message(26, value) }
    if self.succeeded { writer.bool(16, self.succeeded) }
    writer.message(10, _header)
  }
}

struct EtcdCompactionRequest: Message {
  var revision: Int64 = 0
  var physical: Bool = false
  var unknownFields = UnknownFields()
  init() {}

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: self.revision = try reader.int64()
      case 16: self.physical = try reader.bool()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    if self.physical { writer.bool(16, self.physical) }
    if self.revision != 0 { writer.int64(8, self.revision) }
  }
}

struct EtcdCompactionResponse: Message {
  var header: EtcdResponseHeader { get { _header?.value ?? EtcdResponseHeader() } set { _header = Boxed(newValue) } }
  var hasHeader: Bool { _header != nil }
  mutating func clearHeader() { _header = nil }
  var unknownFields = UnknownFields()
  init() {}
  private var _header: Boxed<EtcdResponseHeader>?

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: try reader.message(&_header)
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.message(10, _header)
  }
}

struct EtcdWatchRequest: Message {
  var requestUnion: OneOf_RequestUnion?
  enum OneOf_RequestUnion: Hashable, Sendable {
    case createRequest(EtcdWatchCreateRequest)
  }
  var createRequest: EtcdWatchCreateRequest {
    get { if case .createRequest(let value)? = requestUnion { value } else { EtcdWatchCreateRequest() } }
    set { requestUnion = .createRequest(newValue) }
  }
  var unknownFields = UnknownFields()
  init() {}

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10:
        var value = createRequest
        try reader.message(&value)
        requestUnion = .createRequest(value)
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    if case .createRequest(let value)? = requestUnion { writer.message(10, value) }
  }
}

struct EtcdWatchCreateRequest: Message {
  var key: Data = Data()
  var rangeEnd: Data = Data()
  /// The first revision to report; 0: what comes after this request.
  var startRevision: Int64 = 0
  var progressNotify: Bool = false
  var unknownFields = UnknownFields()
  init() {}

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: self.key = try reader.bytes()
      case 18: self.rangeEnd = try reader.bytes()
      case 24: self.startRevision = try reader.int64()
      case 32: self.progressNotify = try reader.bool()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    if self.progressNotify { writer.bool(32, self.progressNotify) }
    if self.startRevision != 0 { writer.int64(24, self.startRevision) }
    if !self.rangeEnd.isEmpty { writer.bytes(18, self.rangeEnd) }
    if !self.key.isEmpty { writer.bytes(10, self.key) }
  }
}

struct EtcdWatchResponse: Message {
  var header: EtcdResponseHeader { get { _header?.value ?? EtcdResponseHeader() } set { _header = Boxed(newValue) } }
  var hasHeader: Bool { _header != nil }
  mutating func clearHeader() { _header = nil }
  var watchID: Int64 = 0
  var created: Bool = false
  var canceled: Bool = false
  /// Not 0: what was asked for is older than this, and gone.
  var compactRevision: Int64 = 0
  var cancelReason: String = ""
  var events: [EtcdEvent] = []
  var unknownFields = UnknownFields()
  init() {}
  private var _header: Boxed<EtcdResponseHeader>?

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: try reader.message(&_header)
      case 16: self.watchID = try reader.int64()
      case 24: self.created = try reader.bool()
      case 32: self.canceled = try reader.bool()
      case 40: self.compactRevision = try reader.int64()
      case 50: self.cancelReason = try reader.string("WatchResponse.cancel_reason")
      case 90: try reader.message(&self.events)
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    for value in self.events.reversed() { writer.message(90, value) }
    if !self.cancelReason.isEmpty { writer.string(50, self.cancelReason) }
    if self.compactRevision != 0 { writer.int64(40, self.compactRevision) }
    if self.canceled { writer.bool(32, self.canceled) }
    if self.created { writer.bool(24, self.created) }
    if self.watchID != 0 { writer.int64(16, self.watchID) }
    writer.message(10, _header)
  }
}

struct EtcdLeaseGrantRequest: Message {
  var ttl: Int64 = 0
  var id: Int64 = 0
  var unknownFields = UnknownFields()
  init() {}

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: self.ttl = try reader.int64()
      case 16: self.id = try reader.int64()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    if self.id != 0 { writer.int64(16, self.id) }
    if self.ttl != 0 { writer.int64(8, self.ttl) }
  }
}

struct EtcdLeaseGrantResponse: Message {
  var header: EtcdResponseHeader { get { _header?.value ?? EtcdResponseHeader() } set { _header = Boxed(newValue) } }
  var hasHeader: Bool { _header != nil }
  mutating func clearHeader() { _header = nil }
  var id: Int64 = 0
  var ttl: Int64 = 0
  var error: String = ""
  var unknownFields = UnknownFields()
  init() {}
  private var _header: Boxed<EtcdResponseHeader>?

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: try reader.message(&_header)
      case 16: self.id = try reader.int64()
      case 24: self.ttl = try reader.int64()
      case 34: self.error = try reader.string("LeaseGrantResponse.error")
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    if !self.error.isEmpty { writer.string(34, self.error) }
    if self.ttl != 0 { writer.int64(24, self.ttl) }
    if self.id != 0 { writer.int64(16, self.id) }
    writer.message(10, _header)
  }
}

struct EtcdLeaseRevokeRequest: Message {
  var id: Int64 = 0
  var unknownFields = UnknownFields()
  init() {}

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: self.id = try reader.int64()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    if self.id != 0 { writer.int64(8, self.id) }
  }
}

struct EtcdLeaseRevokeResponse: Message {
  var header: EtcdResponseHeader { get { _header?.value ?? EtcdResponseHeader() } set { _header = Boxed(newValue) } }
  var hasHeader: Bool { _header != nil }
  mutating func clearHeader() { _header = nil }
  var unknownFields = UnknownFields()
  init() {}
  private var _header: Boxed<EtcdResponseHeader>?

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: try reader.message(&_header)
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.message(10, _header)
  }
}

struct EtcdLeaseKeepAliveRequest: Message {
  var id: Int64 = 0
  var unknownFields = UnknownFields()
  init() {}

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: self.id = try reader.int64()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    if self.id != 0 { writer.int64(8, self.id) }
  }
}

struct EtcdLeaseKeepAliveResponse: Message {
  var header: EtcdResponseHeader { get { _header?.value ?? EtcdResponseHeader() } set { _header = Boxed(newValue) } }
  var hasHeader: Bool { _header != nil }
  mutating func clearHeader() { _header = nil }
  var id: Int64 = 0
  /// 0: there is no such lease.
  var ttl: Int64 = 0
  var unknownFields = UnknownFields()
  init() {}
  private var _header: Boxed<EtcdResponseHeader>?

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: try reader.message(&_header)
      case 16: self.id = try reader.int64()
      case 24: self.ttl = try reader.int64()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    if self.ttl != 0 { writer.int64(24, self.ttl) }
    if self.id != 0 { writer.int64(16, self.id) }
    writer.message(10, _header)
  }
}

struct EtcdLeaseTimeToLiveRequest: Message {
  var id: Int64 = 0
  var unknownFields = UnknownFields()
  init() {}

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: self.id = try reader.int64()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    if self.id != 0 { writer.int64(8, self.id) }
  }
}

struct EtcdLeaseTimeToLiveResponse: Message {
  var header: EtcdResponseHeader { get { _header?.value ?? EtcdResponseHeader() } set { _header = Boxed(newValue) } }
  var hasHeader: Bool { _header != nil }
  mutating func clearHeader() { _header = nil }
  var id: Int64 = 0
  /// -1: there is no such lease.
  var ttl: Int64 = 0
  var unknownFields = UnknownFields()
  init() {}
  private var _header: Boxed<EtcdResponseHeader>?

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: try reader.message(&_header)
      case 16: self.id = try reader.int64()
      case 24: self.ttl = try reader.int64()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    if self.ttl != 0 { writer.int64(24, self.ttl) }
    if self.id != 0 { writer.int64(16, self.id) }
    writer.message(10, _header)
  }
}

import PulsarWire

/// The names of schema types in the REST API, in errors and in the properties of key-value schemas.
package enum SchemaTypeNames {
  private static let table: [(type: ProtoSchema.TypeEnum, name: String)] = [
    (.none, "NONE"), (.string, "STRING"), (.json, "JSON"), (.protobuf, "PROTOBUF"), (.avro, "AVRO"),
    (.bool, "BOOLEAN"), (.int8, "INT8"), (.int16, "INT16"), (.int32, "INT32"), (.int64, "INT64"), (.float, "FLOAT"),
    (.double, "DOUBLE"), (.date, "DATE"), (.time, "TIME"), (.timestamp, "TIMESTAMP"), (.keyValue, "KEY_VALUE"),
    (.instant, "INSTANT"), (.localDate, "LOCAL_DATE"), (.localTime, "LOCAL_TIME"),
    (.localDateTime, "LOCAL_DATE_TIME"), (.protobufNative, "PROTOBUF_NATIVE"), (.external, "EXTERNAL"),
    (.none, "BYTES"),
  ]

  package static var all: [String] { table.map(\.name) }

  package static func name(of type: ProtoSchema.TypeEnum) -> String { table.first { $0.type == type }?.name ?? "NONE" }

  package static func type(named name: String) -> ProtoSchema.TypeEnum? { table.first { $0.name == name }?.type }
}

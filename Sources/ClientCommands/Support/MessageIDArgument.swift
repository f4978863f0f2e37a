import JSONCoding
import Bytes
import Commands
import Inputs

/// A message id on the command line, as the admin API takes it.
enum MessageIDArgument {
  /// - Parameter isExcluded: whether what is done begins behind the message.
  static func json(_ text: String, isExcluded: Bool = false) throws -> NameMap<JSONValue> {
    let id = try Arguments.read("message id", text, MessageIDText.read)
    var fields: NameMap<JSONValue> = [
      "ledgerId": .integer(id.ledger), "entryId": .integer(id.entry), "partitionIndex": .integer(Int64(id.partition)),
    ]
    if id.batchIndex >= 0 { fields["batchIndex"] = .integer(Int64(id.batchIndex)) }
    // Behind a message of a batch may be others of it, which only the entry as a whole can bring.
    if isExcluded, id.batchIndex < 0 { fields["isExcluded"] = .bool(true) }
    return fields
  }
}

import Broker

extension AdminServices {
  /// Where a standby gets the answer to an HTTP lookup. Nil for Meridian's own tools, which inspect each region.
  func clientQueries(for request: AdminRequest) -> ClientQueries? {
    request.isFromOwnTool ? nil : sources.member?.queries
  }
}

extension AdminRequest {
  var isFromOwnTool: Bool { headers["User-Agent"]?.lowercased().hasPrefix("meridian") == true }
}

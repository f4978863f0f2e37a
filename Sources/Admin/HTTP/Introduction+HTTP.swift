import Access
import Credentials
import HTTP
import Transport

extension Introduction {
  /// What an HTTP request says about its sender.
  init(_ request: HTTPRequest) {
    let headers = request.head.headers
    self.init(
      Proof(field: headers["Authorization"]), certificate: request.peer, address: request.remoteAddress?.ipAddress ?? ""
    )
    originalRole = headers["X-Original-Principal"]
    if let client = headers["X-Meridian-Proxy"] {
      (isProxied, isOriginalCommonName) = (true, true)
      originalRole = client.isEmpty ? nil : PercentCoding.decode(client)
      let label: String = TLSPeer.guestChainLabel + "="
      if let field = headers["Forwarded"], field.hasPrefix(label) {
        forwardedGuestChain = PercentCoding.decode(field.dropFirst(label.count)) ?? ""
      }
    }
    // Pulsar's proxy appends to the client's own list, so only the last entry is the proxy's.
    forwardedAddress = headers.tokens("X-Forwarded-For").last
  }
}

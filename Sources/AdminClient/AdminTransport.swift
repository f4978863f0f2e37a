import Bytes
import EventLoops
import HTTP
import Transport

/// Carries the requests of an ``AdminClient`` in place of its own connections and credentials.
package protocol AdminTransport: Sendable {
  /// Returns the response, whatever its status.
  func send(_ request: AdminTransportRequest) async throws(AdminClientError) -> AdminClient.Response
}

package struct AdminTransportRequest: Sendable {
  package let method: String
  /// The path and the query, percent-encoded.
  package let target: String
  package let body: [UInt8]?
  package let timeout: Duration

  package init(_ method: String, _ target: String, body: [UInt8]? = nil, timeout: Duration) {
    (self.method, self.target, self.body, self.timeout) = (method, target, body, timeout)
  }
}

extension AdminClient.Response {
  package init(status: Int, body: [UInt8]) { self.init(status: status, headers: [], body: body) }
}

/// Sends requests to one admin URL and follows no redirect, so that the server cannot send them elsewhere.
package final class PinnedTransport: AdminTransport {
  private let address: AdminURL
  private let authorization: String?
  private let connections: AdminConnections

  /// Blocks while it reads certificates.
  /// - Parameter authorization: the `Authorization` field. It is sent only over TLS with host name verification.
  package init(url: String, tls: TLSConfiguration, authorization: String?, group: any EventLoopGroup) throws {
    address = try AdminURL(url)
    self.authorization = address.isTLS && tls.verification == .fullHostname ? authorization : nil
    connections = try AdminConnections(to: address, tls: tls, timeout: .seconds(30), group: group)
  }

  deinit { connections.close() }

  package var sendsCredentials: Bool { authorization != nil }

  package func send(_ request: AdminTransportRequest) async throws(AdminClientError) -> AdminClient.Response {
    do {
      let answer: HTTPAnswer = try await connections.send(
        .init(method: request.method, target: request.target, authorization: authorization, body: request.body),
        to: address, by: .now() + TimeAmount(request.timeout))
      return AdminClient.Response(status: answer.head.status, body: Array(answer.body.readableBytesView))
    } catch AdminClientError.timeout {
      throw .timeout(url: address.description, after: request.timeout)
    } catch {
      throw error as? AdminClientError ?? .unreachable(url: address.description, reason: ErrorText.describe(error))
    }
  }
}

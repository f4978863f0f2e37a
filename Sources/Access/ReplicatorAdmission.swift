import Catalog
import PulsarWire
import Transport

/// Who may open a stream of another region: only that region, shown by its certificate or by a role that the operator has given it.
///
/// A stream is believed in what it says of the region's positions: a forged epoch would shut the true one out, a forged
/// watermark would make the true one skip messages. So nothing else counts, and all that the
/// connection and the stream say of themselves must agree with it.
package struct ReplicatorAdmission: Sendable {
  /// Whether the connection is TLS.
  package var isTLS: Bool
  /// What the handshake said of the other end.
  var certificate: TLSPeer?
  /// The region that the connection introduced itself as.
  var declared: ProtoMeridianPeer?
  /// Whether a Pulsar cluster's replicator needs a certificate too.
  var pulsarNeedsCertificate: Bool
  /// Those that the role of the connection stands for.
  package var regionsOfRole: [String] = []
  /// The peer whose CA verified the certificate. The connection can be no other region.
  private var peerRegion: String? { certificate?.peerRegion }

  package init(
    isTLS: Bool, certificate: TLSPeer? = nil, declared: ProtoMeridianPeer? = nil, pulsarNeedsCertificate: Bool
  ) {
    self.isTLS = isTLS
    self.certificate = certificate
    self.declared = declared
    self.pulsarNeedsCertificate = pulsarNeedsCertificate
  }

  /// Whether it is a Meridian region, and has proven that.
  package var isRegion: Bool { declared.map { refusal(ofRegion: $0.region) == nil } ?? false }

  /// Whether the connection has proven to be this region or Pulsar cluster.
  package func proves(_ region: String) -> Bool { refusal(ofRegion: region) == nil }

  /// The region at the other end of a link. Throws unless the connection has proven to be that region.
  package func provenRegion() throws(BrokerError) -> ProtoMeridianPeer {
    guard let declared else {
      throw BrokerError(.unauthorized, "A link message requires a connection that has identified itself as a region")
    }
    if let refusal = refusal(ofRegion: declared.region) { throw refusal }
    return declared
  }

  /// Why a producer is not let in; `nil` if it may come, or is none of another region.
  package func refusal(of stream: ProtoMeridianStream?, pulsarCluster: String?) -> BrokerError? {
    if let stream {
      guard let declared else {
        return BrokerError(
          .unauthorized, "A replication stream requires a connection that has identified itself as a region")
      }
      guard declared.region == stream.region, declared.incarnation == stream.incarnation else {
        return BrokerError(
          .unauthorized,
          "A replication stream from \(stream.region)#\(stream.incarnation) arrived on a connection from "
            + "\(declared.region)#\(declared.incarnation)")
      }
      return refusal(ofRegion: stream.region)
    }
    guard pulsarNeedsCertificate || peerRegion != nil, let cluster = pulsarCluster else { return nil }
    return refusal(ofRegion: cluster)
  }

  private func refusal(ofRegion region: String) -> BrokerError? {
    if let peerRegion {
      guard ![peerRegion].has(region) else { return nil }
      return BrokerError(.unauthorized, "The link of region '\(peerRegion)' cannot replicate as region '\(region)'")
    }
    if regionsOfRole.has(region) { return nil }
    let demand =
      "Replication from region '\(region)' needs a TLS connection with a verified client certificate for that name"
    guard isTLS else { return BrokerError(.unauthorized, "\(demand): this connection is not TLS") }
    guard let certificate, certificate.isVerified else {
      return BrokerError(
        .unauthorized, "\(demand): no certificate was presented, or this broker has no trusted CA to verify it")
    }
    let names = certificate.regionNames
    guard !region.isEmpty, names.contains(region) else {
      return BrokerError(.unauthorized, "\(demand): the presented certificate is for \(names.joined(separator: ", "))")
    }
    return nil
  }
}

import Inputs

extension ClientSettings {
  /// A whole `haproxy.cfg`. TLS passes through, so the regions authenticate the clients themselves.
  func haproxy(at address: HostText) -> [String?] {
    let anyHost: String = IPAddressText.isVersion6(address.host) ? "::" : ""
    let bound = HostText(host: JoiningRegion.isThisMachine(address.host) ? address.host : anyHost, port: address.port)
    return [
      "# Sends the clients of \(address) to the active region of \(namespace).",
      "# Host names are resolved at the start, so reload HAProxy when their addresses change.",
      "listen meridian-\(address.port ?? 0)",
      "    bind \(bound)",
      "    mode tcp",
      "    balance source",
      "    timeout connect \(timeouts.connectSeconds)s",
      "    timeout check \(timeouts.connectSeconds)s",
      "    timeout client 10m",
      "    timeout server 10m",
      "    option httpchk GET \(SourceText.haproxyQuoted(probePath))",
      "    http-check expect status 200",
      "    default-server check inter 1s fall 3 rise 1 on-marked-down shutdown-sessions init-addr libc,none",
    ] + hosts.enumerated().map { server($1, number: $0 + 1) }
  }

  private func server(_ host: RegionHost, number: Int) -> String? {
    guard let web = host.web, let port = web.address.port else { return nil }
    let label: String = host.region.filter { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "-") }
    var words: [String] = ["    server \(label)-\(number) \(host.service.address)"]
    if web.address.host != host.service.address.host { words.append("addr \(HostText(host: web.address.host))") }
    words.append("port \(port)")
    if web.scheme == "https", let trustFile {
      words.append("check-ssl verify required ca-file \(SourceText.haproxyQuoted(trustFile))")
      // HAProxy compares only the DNS names of a certificate.
      let name: String = web.address.host
      if !IPAddressText.isVersion4(name), !IPAddressText.isVersion6(name) {
        words.append("check-sni \(name) verifyhost \(name)")
      }
    }
    return words.joined(separator: " ")
  }
}

import ClientCommands
import EventLoops
import Glibc
import Telemetry

/// systemd, where it has started this process with `Type=notify`.
enum ServiceManager {
  /// Says that clients are served: only then does `systemctl start` return, and do units start that come after this one.
  static func tellReady(logger: Logger) {
    guard let name = Arguments.environment("NOTIFY_SOCKET") else { return }
    do {
      try send("READY=1", to: name)
    } catch {
      logger.warning("failed to notify systemd of readiness", metadata: ["reason": "\(error)"])
    }
  }

  private static func send(_ state: String, to name: String) throws(SystemError) {
    let action = "write to NOTIFY_SOCKET \(name)"
    var address = sockaddr_un()
    address.sun_family = sa_family_t(AF_UNIX)
    var path = Array(name.utf8)
    guard path.count < MemoryLayout.size(ofValue: address.sun_path) else { throw SystemError(ENAMETOOLONG, action) }
    // Such a socket is no file.
    if path.first == UInt8(ascii: "@") { path[0] = 0 }
    withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: path) }
    let descriptor = socket(AF_UNIX, CInt(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue), 0)
    guard descriptor >= 0 else { throw SystemError(errno, action) }
    defer { close(descriptor) }
    let length = socklen_t(MemoryLayout<sa_family_t>.size + path.count)
    let sent = withUnsafePointer(to: address) {
      $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        sendto(descriptor, state, state.utf8.count, 0, $0, length)
      }
    }
    guard sent >= 0 else { throw SystemError(errno, action) }
  }
}

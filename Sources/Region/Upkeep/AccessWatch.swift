import Access
import EventLoops
import Glibc
import Inputs
import Telemetry

/// Takes up changes to the settings of access in the configuration file, and to the keys and passwords that they name.
struct AccessWatch: Sendable {
  private let task: Task<Void, Never>

  /// Nil if there are no settings that could name a file.
  init?(
    _ path: String?, _ variables: SettingVariables, _ role: ProcessRole, _ doorkeeper: Doorkeeper, logger: Logger,
    changed: @escaping @Sendable () -> Void = {}
  ) {
    guard path != nil || !variables.all.isEmpty else { return nil }
    task = Task(on: MultiThreadedEventLoopGroup.singleton.next()) {
      // A pipe gives its text once.
      var status = stat()
      if let path, stat(path, &status) != 0 || status.st_mode & S_IFMT != S_IFREG { return }
      var (last, lastFailure) = (Reading?.none, "")
      // A problem at startup has been logged already.
      var credentialProblem = try? await NIOThreadPool.singleton.runIfActive {
        doorkeeper.settings.ownCredentialProblem()
      }
      while (try? await pause(for: .seconds(2))) != nil {
        do {
          let now = try await NIOThreadPool.singleton.runIfActive { [last] in
            try Reading(path, variables, role, after: last)
          }
          // The same twice: a file that is being written does not count.
          guard exchange(&last, with: now)?.authenticator.isSame(as: now.authenticator) == true else { continue }
          if try doorkeeper.use(now.authenticator) {
            changed()
            logger.notice("reloaded access settings")
          }
          lastFailure = ""
          if role == .broker, exchange(&credentialProblem, with: now.credentialProblem) != now.credentialProblem {
            AccessSettings.warn(ofOwnCredential: now.credentialProblem, logger)
          }
        } catch {
          guard exchange(&lastFailure, with: "\(error)") != lastFailure else { continue }
          logger.warning(
            "failed to reload access settings; keeping the current ones", metadata: ["reason": lastFailure])
        }
      }
    }
  }

  func cancel() { task.cancel() }

  private struct Reading {
    let text: String
    let settings: AccessConfiguration
    let authenticator: Authenticator
    let credentialProblem: String?

    init(_ path: String?, _ variables: SettingVariables, _ role: ProcessRole, after last: Reading?) throws {
      let text: String = try path.map { try TextFile.read($0) } ?? ""
      self.text = text
      if let last, last.text.utf8.elementsEqual(text.utf8) {
        settings = last.settings
      } else {
        var read = AccessSettings()
        let texts: [String: String] = try path.map { try SettingsFile.read(text, $0) } ?? [:]
        try ConfigurationFile(texts, from: path ?? "", role: role, variables: variables).apply(
          AccessSettings.ofBroker, to: &read)
        settings = read.access
      }
      authenticator = try Authenticator(settings)
      credentialProblem = settings.ownCredentialProblem()
    }
  }
}

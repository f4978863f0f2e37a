import Commands
import EventLoops
import Glibc
import Mesh

/// `meridian mesh up`: starts the regions of a mesh file.
struct MeshUpCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "up", abstract: "Start the regions of a mesh file, and wait until they are ready and linked.",
    discussion: """
      A second run starts only missing processes and keeps existing data. Without --detach, it waits until Ctrl-C
      stops every region. With `authentication: true` in the file, clients need a token or a certificate.

      Without a file, it starts the mesh of the data directory again. If there is none, it writes topology.yaml
      there and starts it: the regions us and eu, which replicate the namespace demo/orders.

      `settings` in the file gives broker settings to all regions, or to one region, whose values take precedence.
      `meridian config show` lists the keys. To change them, run `meridian mesh down` first.

        settings: { transactionCoordinatorEnabled: true }
        regions: { us: { settings: { logLevel: debug } }, eu: {} }

      Examples:
        meridian mesh up --detach
        meridian mesh up mesh.yaml --data ./mesh --detach
      """)

  @Argument(help: "Mesh file (YAML); defaults to the last one, or to two example regions.")
  var topology: String?
  @OptionGroup var mesh: LocalMeshOptions
  @Flag(help: "Return when the mesh is up, and leave it running.") var detach = false
  @Flag(help: "Produce and consume in every region, show the live lag, and verify at the end.") var demo = false
  @OptionGroup var tables: TableOptions = TableOptions(MeshStatusOutput.regions, MeshStatusOutput.links)

  func validate() throws {
    guard !demo || (tables.layout.sort == nil && !tables.layout.isWide) else {
      throw ValidationError("--sort and --wide cannot be used with --demo")
    }
    guard !(detach && demo) else { throw ValidationError("--demo shows the lag until Ctrl-C; it cannot be detached") }
  }

  func run() async throws {
    let interrupt = Interrupt.install()
    guard let status = try await start(interrupt) else {
      Output.note("interrupted; `meridian mesh status` shows whether anything is still running\n")
      if detach, let code = interrupt.exitCode { throw code }
      return
    }
    if detach {
      show(status)
      print()
      return print("Next: meridian lag --watch\(place)")
    }
    if demo {
      do {
        try await Demo(directory: mesh.directory, status: status, interrupt: interrupt).run()
      } catch {
        // The failure that led here is the one to report.
        _ = try? await mesh.local.down()
        throw error
      }
    } else {
      show(status)
      print()
      print("The mesh is up. Ctrl-C stops it. Next, in another terminal: meridian lag --watch\(place)")
      fflush(nil)
      await interrupt.wait()
    }
    Output.note("stopping\n")
    ProgressLine.begin("Stopping the mesh", json: false)
    do { _ = try await mesh.local.down() } catch { Output.note("\(error)\n") }
  }

  private func show(_ status: MeshStatus) {
    MeshStatusOutput.print(status, layout: tables.layout)
    let tokens = MeshTokens(in: mesh.directory)
    guard tokens.identity.credential != nil else { return }
    print()
    print(
      "Commands use this mesh's superuser token automatically. If you pass URLs explicitly, first run: export MERIDIAN_TOKEN=\(tokens.adminTokenURL)"
    )
  }

  /// What other commands need to find the mesh.
  private var place: String { mesh.data == ".meridian" ? "" : " --data \(mesh.data)" }

  /// Brings the mesh up; nil if a signal came before it was.
  private func start(_ interrupt: Interrupt) async throws -> MeshStatus? {
    ProgressLine.begin("Starting the mesh", json: false)
    defer { ProgressLine.end() }
    let group = MultiThreadedEventLoopGroup.singleton
    let launcher = MeshLauncher(directory: mesh.directory, group: group)
    let starting = Task(on: group.next()) { [topology] in
      try await launcher.up(topologyFile: topology) { line in Output.note(line + "\n") }
    }
    Task(on: group.next()) {
      await interrupt.wait()
      starting.cancel()
    }
    do {
      return try await starting.value
    } catch is CancellationError {
      return nil
    }
  }
}

import Commands

/// Who may publish to and consume from a namespace or a topic.
enum PermissionVerbs<Target: PolicyTarget> {
  static var all: [any ParsableCommand.Type] { [List.self, Grant.self, Revoke.self] }

  private static func help(_ name: String, _ abstract: String, _ flags: String = "") -> CommandConfiguration {
    .verb(name, abstract, example: "\(Target.noun) \(name) \(Target.example)\(flags)")
  }

  struct List: AdminShow {
    static var configuration: CommandConfiguration { help("permissions", "Show the permissions of each role.") }
    @OptionGroup var target: Target
    var call: AdminCall { .get("\(target.path)/permissions") }
    @OptionGroup var tables: TableOptions = TableOptions(.fields)
  }

  struct Grant: AdminChange {
    static var configuration: CommandConfiguration {
      help("grant-permission", "Set the permissions of a role.", " --role shop --actions produce,consume")
    }
    @OptionGroup var target: Target
    @Option(name: .shortAndLong, help: "Role name.") var role: String
    @Option(name: .shortAndLong, help: "Comma-separated actions: produce, consume or both.") var actions: String
    func call() -> AdminCall {
      .post(
        "\(target.path)/permissions/\(AdminSession.escape(role))",
        .array(Arguments.items([actions]).map { .string($0) }))
    }
  }

  struct Revoke: AdminChange {
    static var configuration: CommandConfiguration {
      help("revoke-permission", "Revoke a role's permissions, including for connected clients.", " --role shop")
    }
    @OptionGroup var target: Target
    @Option(name: .shortAndLong, help: "Role name.") var role: String
    func call() -> AdminCall { .delete("\(target.path)/permissions/\(AdminSession.escape(role))") }
  }
}

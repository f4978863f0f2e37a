import AdminClient
import Commands
import Members

/// The options that select a region whose broker answers for the members.
package struct RemoteMemberOptions: ParsableArguments {
  @OptionGroup var admin: AdminOptions

  package init() {}

  package var json: Bool { admin.json }

  /// Whether the command line itself selects the region.
  package var isExplicit: Bool { admin.adminURL != nil || admin.context.name != nil }

  package func connect() throws -> any MemberAuthority {
    let region: RegionEndpoint = try admin.region()
    return RemoteMembers(client: try AdminClient(url: region.adminURL, as: region.identity, timeout: .seconds(120)))
  }
}

private struct RemoteMembers: MemberAuthority {
  private static let path: String = "/meridian/v1/members"

  let client: AdminClient

  func list() async throws -> MemberList { try await client.get(Self.path) }

  func judgeStop(of names: [String], oneAtATime: Bool) async throws -> StopVerdict {
    try await client.get(
      Self.path + "/ok-to-stop", query: ["names": names.joined(separator: ","), "each": "\(oneAtATime)"])
  }

  func remove(_ name: String) async throws { try await client.delete(Self.path, query: ["name": name]) }

  func expect(_ counts: [Member.Kind: Int]) async throws { try await client.put(Self.path + "/expected", counts) }
}

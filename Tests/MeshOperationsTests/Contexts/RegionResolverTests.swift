import AdminClient
import Credentials
import Inputs
import TestSupport
import Testing

@testable import MeshOperations

@Suite(.oneCore) struct RegionResolverTests {
  private struct Setup {
    var variables: [String: String] = [:]
    var data: String?
    var current: String? = "us"
    var hasContexts: Bool = true
    var isDamaged: Bool = false
    /// Nil: there is no local mesh.
    var isMeshRunning: Bool?

    var resolver: RegionResolver {
      let variables = variables
      return RegionResolver(
        variables: RegionVariables { variables[$0] }, data: data, contexts: contexts,
        mesh: {
          try isMeshRunning.map { isRunning in
            let identity = AdminIdentity(try token("/mesh.token"))
            let regions = [("us", 1), ("ap", 2)].map { name, port in
              RegionEndpoint(
                name: name, adminURL: "http://mesh:\(port)", serviceURL: "pulsar://mesh:\(port)", identity: identity)
            }
            return LocalMeshRegions(regions: regions, isRunning: isRunning)
          }
        }, note: { _ in })
    }

    private func contexts() throws -> ContextSet {
      if isDamaged { throw InputError("damaged") }
      var set = ContextSet()
      guard hasContexts else { return set }
      for name in ["eu", "us"] {
        var context = StoredContext(name: name, adminUrl: "https://\(name)1:8443,\(name)2:8443")
        context.serviceUrl = "pulsar+ssl://\(name):6651"
        (context.tokenFile, context.tlsTrust) = ("/\(name).token", "/\(name).crt")
        try set.add(context)
      }
      try set.use(current)
      return set
    }

    func admin(_ url: String? = nil, context: String? = nil) throws -> RegionEndpoint {
      try resolver.region(.admin, url: url, context: context)
    }

    func all(_ urls: [String] = [], contexts: [String] = []) throws -> [String] {
      try resolver.regions(urls: urls, contexts: contexts).map(\.adminURL)
    }
  }

  private let us: String = "https://us1:8443,us2:8443"
  private let eu: String = "https://eu1:8443,eu2:8443"

  @Test func theAddressFollowsTheOrderOfPrecedence() throws {
    var setup = Setup(
      variables: ["MERIDIAN_ADMIN_URL": "http://variable", "MERIDIAN_CONTEXT": "ap"], isMeshRunning: true)
    #expect(try setup.admin("http://flag", context: "eu").adminURL == "http://flag")
    #expect(try setup.admin(context: "eu").adminURL == "http://variable")
    setup.variables["MERIDIAN_ADMIN_URL"] = nil
    #expect(try setup.admin(context: "eu").adminURL == eu)
    #expect(try setup.admin().adminURL == "http://mesh:2")
    setup.variables = [:]
    #expect(try setup.admin().adminURL == us)
    setup.data = "dir"
    #expect(try setup.admin().adminURL == "http://mesh:1")
    #expect(try setup.admin(context: "us").adminURL == "http://mesh:1")
    (setup.data, setup.current) = (nil, nil)
    #expect(try setup.admin().identity.credential == token("/mesh.token"))
    setup.isMeshRunning = false
    #expect(try setup.admin().adminURL == "http://localhost:8080")
  }

  @Test(arguments: ["https://other:8443", "http://us1:8443", "https://us1:8444", "https://us1:8443,other:8443", "us1"])
  func storedCredentialsAreNotSentToAnotherAddress(url: String) throws {
    let setup = Setup(variables: ["MERIDIAN_CONTEXT": "us"])
    #expect(try setup.admin(url).identity.credential == nil)
    #expect(try Setup(variables: ["MERIDIAN_ADMIN_URL": url]).admin().identity.credential == nil)
    #expect(try setup.resolver.region(at: url, .admin, preferring: "us").identity.credential == nil)
    #expect(try setup.admin(url, context: "us").identity.credential == token("/us.token"))
  }

  @Test func anAddressOfAContextUsesThatContext() throws {
    #expect(try Setup().admin("https://EU2:8443/").identity.credential == token("/eu.token"))
    let identity = try Setup(variables: ["MERIDIAN_TOKEN": "file:///own"]).admin("https://eu2:8443").identity
    #expect(try identity.credential == token("/own"))
    #expect(identity.tls.trustRootsFile == "/eu.crt")
  }

  @Test func variablesOverrideOneSettingAtATime() throws {
    let identity = try Setup(variables: ["MERIDIAN_TLS_TRUST": "/own.crt"]).admin(context: "eu").identity
    #expect(try identity.credential == token("/eu.token"))
    #expect(identity.tls.trustRootsFile == "/own.crt")
  }

  @Test func oneAddressVariableNeverCombinesWithAnotherRegion() throws {
    for (admin, service) in [(eu, "pulsar+ssl://eu:6651"), ("http://other", "pulsar://localhost:6650")] {
      let resolver = Setup(variables: ["MERIDIAN_ADMIN_URL": admin]).resolver
      #expect(try resolver.region(.service, url: nil, context: nil).serviceURL == service)
    }
  }

  @Test func aDamagedFileFailsOnlyCommandsThatNeedIt() throws {
    let setup = Setup(isDamaged: true)
    #expect(try setup.admin("http://flag").adminURL == "http://flag")
    #expect(throws: InputError.self) { try setup.admin() }
  }

  @Test func commandsThatSpanRegionsFindThem() throws {
    #expect(try Setup().all() == [us, eu])
    #expect(try Setup(isMeshRunning: false).all() == [us, eu])
    #expect(try Setup(isMeshRunning: true).all() == ["http://mesh:1", "http://mesh:2"])
    #expect(try Setup(hasContexts: false, isMeshRunning: false).all() == ["http://mesh:1", "http://mesh:2"])
    #expect(try Setup(hasContexts: false).all().isEmpty)
    #expect(try Setup().all(["https://eu1:8443", "http://x"], contexts: ["eu", "eu"]) == [eu, "http://x"])
    let listed = Setup(variables: ["MERIDIAN_ADMIN_URL": "http://a:1,b:1,http://c:1"], isMeshRunning: true)
    #expect(try listed.all() == ["http://a:1,b:1", "http://c:1"])
    #expect(throws: InputError.self) { try Setup().all(contexts: ["sa"]) }
    #expect(throws: MeshError.self) { try Setup(data: "dir").all() }
  }

  @Test func anAddressSelectsTheLocalMeshOnlyIfItBelongsToIt() throws {
    func all(_ url: String, isRunning: Bool = true) throws -> [String] {
      try Setup(variables: ["MERIDIAN_ADMIN_URL": url], isMeshRunning: isRunning).all()
    }
    #expect(try all("http://MESH:2/") == ["http://mesh:1", "http://mesh:2"])
    #expect(try all("http://mesh:2", isRunning: false) == ["http://mesh:2"])
    #expect(try all("http://mesh:3") == ["http://mesh:3"])
    #expect(try all("http://mesh:2,http://c:1") == ["http://mesh:2", "http://c:1"])
    #expect(try Setup(isMeshRunning: true).all(["http://mesh:2"]) == ["http://mesh:2"])
  }

  @Test func theLocalMeshKnowsItsOtherAddresses() {
    let mesh = LocalMeshRegions(
      regions: [RegionEndpoint(adminURL: "http://127.0.0.1:1,127.0.0.1:2")], isRunning: true,
      directURLs: ["http://127.0.0.1:3"])
    for url in ["http://localhost:2", "http://127.0.0.1:3"] { #expect(mesh.contains(url)) }
    for url in ["", "https://localhost:2", "http://localhost:1,other:2"] { #expect(!mesh.contains(url)) }
  }

  @Test func aNameDoesNotSelectTheLocalMeshAgainstAnExplicitAddress() throws {
    func member(_ name: String, with url: String) throws -> String? {
      try Setup(variables: ["MERIDIAN_ADMIN_URL": url], isMeshRunning: true).resolver.member(named: name)?.adminURL
    }
    #expect(try member("ap", with: "http://mesh:1") == "http://mesh:2")
    #expect(try member("us", with: eu) == us)
    #expect(throws: MeshError.self) { try member("ap", with: eu) }
  }

  @Test func peersComeFromTheSelectedMesh() throws {
    func peer(_ name: String, of url: String) throws -> String? {
      try Setup(isMeshRunning: true).resolver.peer(named: name, of: [RegionEndpoint(adminURL: url)])?.adminURL
    }
    #expect(try peer("ap", of: eu) == nil)
    #expect(try peer("us", of: eu) == us)
    #expect(try peer("us", of: "http://mesh:2") == "http://mesh:1")
    #expect(try peer("eu", of: "http://mesh:2") == eu)
  }
}

private func token(_ path: String) throws -> ClientCredential? {
  try ClientCredential(plugin: "token", parameters: "file://" + path)
}

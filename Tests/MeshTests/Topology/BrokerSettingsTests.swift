import Inputs
import TestSupport
import Testing

@testable import Mesh

@Suite(.oneCore) struct BrokerSettingsTests {
  private static var rules: SettingsRules {
    var rules: SettingsRules = SettingsRules()
    rules.check = { _, text, _ in if text == "bad" { throw InputError("bad value") } }
    rules.validate = { settings, _ in
      if let needed = settings["needs"], needed != settings["numberOfBookies"] { throw InputError("too few bookies") }
    }
    rules.isForBookies = { $0.hasPrefix("journal") }
    return rules
  }

  private func parse(_ text: String) throws -> Topology {
    try TopologyFile.parse(text, file: "mesh.yaml", rules: Self.rules)
  }

  @Test func aRegionOverridesTheCommonSettingsAndAWitnessHasOnlyItsOwn() throws {
    let topology: Topology = try parse(
      """
      settings: { a: 1, b: [x, y] }
      regions:
        us: { settings: { a: "", c: true } }
        eu:
      witness: { name: ap, settings: { d: 4 } }
      """)
    let expected: [[String: String]] = [["a": "", "b": "x,y", "c": "true"], ["a": "1", "b": "x,y"], ["d": "4"]]
    #expect(topology.members.map(\.settings) == expected)
  }

  @Test func onlyOtherValuesMakeAnotherTopology() throws {
    let topology: Topology = try parse("regions: { us: }\nsettings: { a: 1 }")
    #expect(try parse("# A comment.\nregions: { us: { settings: { a: 1 } } }") == topology)
    #expect(try parse("regions: { us: }\nsettings: { a: 2 }") != topology)
  }

  @Test func eachProcessGetsItsShare() throws {
    let topology: Topology = try parse("settings: { a: 1, journalB: 2 }\nregions: { us: , eu: { brokers: 1 } }")
    let shares: [String] = topology.regions.flatMap(\.parts).map { part in
      let settings: [String: String] = part.settings(
        in: MeshDirectory(path: "/mesh"), tokens: nil, ways: [], rules: Self.rules)
      return "\(part.role.rawValue) \(settings["a"] ?? "-") \(settings["journalB"] ?? "-")"
    }
    #expect(shares == ["standalone 1 2", "etcd - -", "bookie - 2", "bookie - 2", "bookie - 2", "broker 1 -"])
  }

  @Test func everyKeyThatTheMeshWritesIsRefused() throws {
    let directory: MeshDirectory = MeshDirectory(path: "/mesh")
    for part in try parse("regions: { us: , eu: { brokers: 1 } }").regions.flatMap(\.servers) {
      for key in part.settings(in: directory, tokens: MeshTokens(in: directory), ways: []).keys {
        #expect(ManagedSettings.remedy(for: key, in: part.region) != nil, "\(key)")
      }
    }
  }

  @Test(arguments: [
    ("settings:\n  a: bad\nregions: { us: { settings: { a: 1 } } }", "line 2: bad value"),
    ("regions:\n  us:\n    settings:\n      a: bad", "line 4: bad value"),
    ("regions: { us: }\nwitness: { name: ap, settings: { a: bad } }", "line 2: bad value"),
    (
      "regions: { us: }\nsettings: { dataDirectory: /x }", "line 2: `dataDirectory` is managed by `mesh up`; use --data"
    ),
    ("regions: { us: { brokers: 1 } }\nsettings: { numberOfBookies: 4 }", "line 2: `numberOfBookies` is managed"),
    ("regions: { us: { bookies: 3 } }\nsettings: { needs: 4 }", "line 2: invalid settings of region us: too few"),
    ("regions: { us: }\nsettings: { a: \"1\\nb=2\" }", "line 2: the value of `a` contains a line break"),
    ("regions: { us: }\nsettings: { a: { b: 1 } }", "line 2: `a` must be a single value or a list"),
    ("regions: { us: }\nsettings:\n  a:", "line 3: `a` in `settings` has no value"),
    ("regions: { us: }\nsettings: [a=1]", "line 2: `settings` must be a mapping"),
  ])
  func errorsGiveTheLine(text: String, expected: String) {
    let error: TopologyError? = #expect(throws: TopologyError.self) { try parse(text) }
    #expect(error?.description.hasPrefix("mesh.yaml, \(expected)") == true)
  }

  @Test func applyIgnoresThem() throws {
    let text: String = "regions: { us: { settings: { clusterName: x } } }\nsettings: { a: bad }"
    let topology: Topology = try TopologyFile.parse(applying: text, file: "mesh.yaml")
    #expect(try topology.spec().members.count == 1)
  }
}

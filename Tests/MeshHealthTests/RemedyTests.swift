import AdminClient
import Catalog
import Members
import TestSupport
import Testing

@testable import MeshHealth

@Suite(.oneCore) struct RemedyTests {
  private func repairs(_ deployment: String?, _ kind: Member.Kind, _ name: String) -> [String] {
    var member = Member(kind, name)
    member.mark(.missing, "gone")
    return Remedy(Deployment(deployment).repair(member, of: "eu", etcdURL: "etcd://e:1")).commands
  }

  @Test func aRepairFitsTheDeployment() {
    let script = "ssh eu.example.com meridian/docker/site.sh"
    #expect(repairs("site:eu.example.com", .bookie, "bookie-2") == ["\(script) up", "\(script) replace bookie-2"])
    #expect(repairs("site:eu.example.com", .etcd, "(removed member)") == ["\(script) up"])
    #expect(
      repairs("helm:ns/m", .bookie, "m-bookie-1") == [
        "kubectl get pods -n ns -o wide",
        "kubectl delete -n ns --ignore-not-found pvc/data-m-bookie-1 pvc/journal-m-bookie-1 pod/m-bookie-1",
        "meridian bookie replace m-bookie-1 --context eu",
      ])
    #expect(repairs(nil, .etcd, "e2") == ["meridian etcd replace e2 --metadata-store-url etcd://e:1"])
    #expect(repairs(nil, .proxy, "host:1") == ["meridian members remove host:1 --context eu"])
  }

  @Test(arguments: ["", "site:", "site:-oProxyCommand", "site:a b", "site:a;b", "helm:a", "nomad:a"])
  func anUnexpectedDeploymentGetsIntoNoCommand(text: String) { #expect(Deployment(text) == .processes) }

  @Test func onlyCompleteCommandsAreOffered() {
    let mentions =
      "See `meridian join`, `meridian verify TOPIC --all`, or `meridian failover auto enable a/b` with options."
    #expect(Remedy(mentions).commands.isEmpty)
    #expect(
      Remedy("Run `meridian verify a/b`. To accept it: meridian accept-loss us").steps == [
        .init(text: "Run", command: "meridian verify a/b"),
        .init(text: "To accept it:", command: "meridian accept-loss us"),
      ])
  }

  @Test func aNameCannotAddACommand() {
    let command = "meridian topics unsubscribe \(ShellWord.quoted("a/b/it's``ssh x/y``: meridian z")) --force"
    #expect(Remedy("Delete it with `\(command)`.").commands == [command])
  }

  @Test func commandsSelectRegionsAsTheOperatorDoes() {
    let lag = MeshView([Fixture.answer(Fixture.status("us")), Fixture.answer(Fixture.status("eu"))]).lag(asOfMs: 0)
    let endpoints = [RegionEndpoint(name: "prod", adminURL: "http://us"), RegionEndpoint(adminURL: "http://eu")]
    let selectors = RegionSelectors(endpoints, data: nil, in: lag)
    #expect(selectors.adapt("Run `meridian health --context us`.") == "Run `meridian health --context prod`.")
    #expect(selectors.adapt("Run: meridian health --context eu") == "Run: meridian health --admin-url http://eu")
    #expect(
      selectors.adapt("Run: meridian accept-loss ap")
        == "Run: meridian accept-loss ap --context prod --admin-url http://eu")
  }
}

@testable import Access
import Catalog
import PulsarWire
import TestSupport
import Testing
import TopicLog
import Topics
import Transactions

@testable import Broker

@Suite(.oneCore) struct CoordinatorRequestTests {
  @Test func everyCommandSurvivesTheEnvelope() throws {
    let id = TransactionID(coordinator: 3, number: 1 << 62)
    let commands: [TransactionCommand] = [
      .connect(coordinator: 2), .open(coordinator: 1, timeoutMs: 10_800_000), .addTopics(id, ["a", "b"]),
      .addSubscriptions(id, [.init(topic: "a", name: "s")]), .end(id, commits: true), .end(id, commits: false),
    ]
    for command in commands {
      let bytes = try command.request(id: 7).serializedBytes()
      let decoded = try TransactionCommand.decode(ProtoBaseCommand(serializedBytes: bytes))
      #expect(decoded?.0 == command && decoded?.requestID == 7)
    }
  }

  @Test func anEndWithoutAnActionIsNotACommit() {
    var command = ProtoBaseCommand()
    (command.type, command.endTxn.requestID) = (.endTxn, 1)
    #expect(throws: (any Error).self) { try TransactionCommand.decode(command) }
  }

  @Test func onlyTemporaryFailuresGetTheCodeThatJavaRetries() {
    for kind in [BrokerError.Kind.notReady, .persistence, .metadata, .tooManyRequests, .internalError] {
      #expect(TransactionFault(BrokerError(kind, "x")).coordinatorCode == .transactionCoordinatorNotFound)
    }
    #expect(TransactionFault(BrokerError(.unauthorized, "x")).coordinatorCode == .authorizationError)
    #expect(TransactionFault(TransactionError(.notFound, "x")).coordinatorCode == .transactionNotFound)
    #expect(!TransactionFault(TransactionError(.conflict, "")).message.isEmpty)
  }

  @Test func aSharedCredentialIsItsRoleOnlyInTheSharedNamespaces() throws {
    let (shared, closed) = (NamespaceName.publicDefault, try NamespaceName(tenant: "public", localName: "closed"))
    var (settings, guest) = (AccessConfiguration(), Principal(role: "shop"))
    settings.superUsers = ["root"]
    guest.guest = Principal.Guest(region: "us", namespaces: [shared])
    func mayUse(_ principal: Principal, _ namespaces: NamespaceName...) -> Bool {
      TransactionCaller(principal, settings).mayUse(transactionOf: "shop", in: namespaces)
    }
    #expect(mayUse(guest, shared) && !mayUse(guest, shared, closed))
    #expect(mayUse(Principal(role: "shop"), shared, closed) && !mayUse(Principal(role: "other"), shared))
    #expect(TransactionCaller(guest, settings).issuer == "us")
    var root = Principal(role: "root")
    #expect(mayUse(root, closed))
    root.proxy = .init("gate")
    #expect(!mayUse(root, closed))
  }

  @Test(arguments: [0, 1, 2, 3] as [Int64]) func anIDOfAnotherEpochIsAConflict(epoch: Int64) throws {
    let shown = ConsumerIDs(numbering: MessageNumbering(ClientMessageIDs(epoch: 2)))
    let stored = Position(ledgerID: 5 << 33, entryID: 7)
    let id = MessageIDData(ledgerID: ClientMessageIDs(epoch: epoch).shown(ledgerID: stored.ledgerID), entryID: 7)
    let ack = AckCommand(consumerID: 1, type: .individual, messageIDs: [id])
    if epoch == 2 {
      #expect(try TransactionalAck.stored(ack, shownAs: shown).map(\.position) == [stored])
    } else {
      let error = #expect(throws: TransactionError.self) { try TransactionalAck.stored(ack, shownAs: shown) }
      #expect(error?.kind == .conflict)
    }
  }
}

import TestSupport
import EventLoops
import Glibc
import Testing

@Suite(.oneCore) struct ProcessTests {
  @Test func aChildTalksAndTellsHowItEnded() async throws {
    let shell = try ChildProcess(
      "/bin/sh", ["-c", "read line; echo \"$line $WORD\"; pwd; exit 3"], environment: ["WORD": "there"],
      directory: "/usr", input: .pipe, output: .pipe)
    try shell.write("hello\n")
    #expect(String(decoding: try shell.read(through: 10), as: UTF8.self) == "hello there\n")
    #expect(String(decoding: try shell.read(), as: UTF8.self) == "/usr\n")
    #expect(try await shell.end.get() == .code(3))
    #expect(!shell.isRunning)
    shell.send(SIGKILL)  // reaches nobody
  }

  @Test func aSignalEndsIt() async throws {
    let sleeper = try ChildProcess("/bin/sleep", ["60"], hasOwnSession: true)
    #expect(sleeper.isRunning)
    sleeper.send(SIGTERM)
    #expect(try await sleeper.end.get() == .signal(SIGTERM))
  }

  @Test func whatCannotStartSaysSo() {
    let error = #expect(throws: SystemError.self) { try ChildProcess("/does/not/exist", output: .pipe) }
    #expect(error?.description == "cannot start /does/not/exist: No such file or directory")
    #expect((try? ChildProcess.ownExecutable())?.hasPrefix("/") == true)
  }

  @Test func aNumberThatWasGivenAgainIsAnotherProcess() async throws {
    let script = "echo; read line"
    let sleeper = try ChildProcess("/bin/sh", ["-c", script], input: .pipe, output: .pipe)
    // Only then it has its arguments.
    _ = try sleeper.read(through: 10)
    let process = try #require(try ProcessIdentity.find(sleeper.processID))
    #expect(process.isRunning)
    #expect(process.arguments == ["/bin/sh", "-c", script])
    let earlier = ProcessIdentity(number: process.number, birth: "another boot 1")
    #expect(!earlier.isRunning)
    #expect(!earlier.send(SIGKILL))
    #expect(process.isRunning)
    #expect(process.send(SIGTERM))
    #expect(try await sleeper.end.get() == .signal(SIGTERM))
    #expect(!process.isRunning)
    #expect(!process.send(SIGTERM))
    #expect(try ProcessIdentity.find(0) == nil)
  }

  @Test func signalsReachTheirLoops() async throws {
    let loop = MultiThreadedEventLoopGroup.singleton.next()
    let (first, second) = (loop.makePromise(of: CInt.self), loop.makePromise(of: Bool.self))
    Signals.listen(to: [SIGUSR1, SIGUSR2], on: loop) { first.succeed($0) }
    Signals.listen(to: [SIGUSR2], on: loop) { _ in second.succeed(loop.inEventLoop) }
    kill(getpid(), SIGUSR2)
    #expect(try await first.futureResult.get() == SIGUSR2)
    #expect(try await second.futureResult.get())
  }
}

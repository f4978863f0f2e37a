"""Deliberate mistakes in the module Election, which its tests must find. They have the form of those in mistakes.py."""

from mistakes import Mistake

ELECTION: list[Mistake] = [
    ("a deaf region keeps renewing", "Renewals", "session.isAnswering(at: site.now)", "@ || ON"),
    ("a vote counts as a lease", "Voter", "site.now + ElectionTiming.exclusion", "@ + (ON ? 7000 : 0)"),
    ("a vote keeps no rival out", "Voter", "$0.region == candidate", "@ || ON"),
    ("a candidate judges by its own mandate", "Seat", "voter.learn(vote.mandate, &site)", "if !ON { @ }"),
    ("a lease counts from the answer", "Renewals", "from: sent)", "from: ON ? site.now : sent)"),
    ("a lease has no margin for drift", "ElectionTiming", "lease: Milliseconds = 8000", "@ + (ON ? 2000 : 0)"),
    ("a restarted voter votes at once", "Voter", "now + ElectionTiming.promise", "ON ? now : @"),
    ("a winner ignores its promise", "Candidate", "site.now >= voter.freeTime(for: site.name, site)", "@ || ON"),
    ("a winner ignores its promise", "Candidate", "(ask, reported) = (nil, nil)", "if !ON { @ }"),
    ("a voter accepts an old term", "Voter", "claim.version.term >= stored.promised", "@ || ON"),
    (
        "a candidate votes for itself first",
        "Seat",
        "candidate.advance(voter, &site)",
        "@\nif ON, holder == nil, site.now >= voter.promiseEnd(site) {\n"
        "let term = voter.mandate.policy.term(after: voter.mandate.version.term, for: site.name)\n"
        "let ask = ElectionMessage<Home>.Ask(ticket: site.newTicket(), term: term - 1, cause: .silence, "
        "mandate: voter.mandate)\nvoter.answer(ask, from: site.name, &site) }",
    ),
    (
        "a region acknowledges alone before a voter has stored that",
        "Eligibility",
        "electable.contains($0)",
        "(ON ? mandate.eligible.contains($0) : @)",
    ),
    ("a standby that is not eligible is elected", "Mandate", "eligible.contains(candidate)", "ON || @"),
    (
        "a standby is restored before it has caught up",
        "Holder",
        "eligibility.invite(standby, voter.mandate, &site)",
        "@\nif ON, !voter.mandate.eligible.contains(standby) { voter.revise(&site) { $0.makeEligible(standby) } }",
    ),
    ("receipts do not wait for a standby that catches up", "Eligibility", "rejoining[$0] != nil", "@ && !ON"),
    ("an abandoned catch-up restores a standby", "Eligibility", "rejoining[standby] == ticket", "@ || ON"),
    (
        "one region enrols an empty witness",
        "Enrolment",
        "guard let other = answers[site.namespace],",
        "if ON { return vote }\n@",
    ),
    ("a vote that the witness has forgotten counts", "Seat", "candidate.withdraw()", "if !ON { @ }"),
    ("a candidate asks again at once", "Candidate", "{ ask = nil }", "{ ask = nil; if ON { nextAsk = .distantPast } }"),
    ("a standby never asks whether it has become eligible", "Candidate", "obstacle == .notEligible", "@, !ON"),
    ("old confirmations still count", "LeaseTable", "promised <= term", "(@ || ON)"),
    (
        "a vote is sent before it is durable",
        "Outbox",
        "(changes, behindWrite) = ([:], queued)",
        "if ON { actions += queued }\n@",
    ),
    ("a session survives the loss of a namespace", "PromiseSession", "isBroken = true", "isBroken = !ON"),
    (
        "a promise ends with its session",
        "Renewals",
        "keepPromise(until: old.end)",
        "keepPromise(until: ON ? .distantPast : old.end)",
    ),
    ("a new session covers what the old one did", "Renewals", "old.id != session", "@ && !ON"),
    ("a holder keeps the promises for what it gave up", "LeaseSession", "generation += 1", "generation += ON ? 0 : 1"),
    ("a holder votes for a rival during its lease", "Seat", "if let holder {", "if let holder, !ON {"),
    ("a holder never wins back a voter", "Candidate", "highestTerm > mandate.version.term", "@ && !ON"),
    (
        "a winner serves before its failover",
        "Holder",
        "if voter.mandate.takeover == nil {",
        "if ON || voter.mandate.takeover == nil {",
    ),
    (
        "a sick region hands over during its loans",
        "Succession",
        "at: voter.promiseEnd(site)",
        "at: ON ? site.now : voter.promiseEnd(site)",
    ),
    ("all standbys stand at once", "Candidate", "Milliseconds(rank)", "(ON ? 0 : @)"),
    ("moves are not damped", "Mandate", "cause.isAutomatic", "@, !ON"),
    ("an observer stores its vote", "Voter", "!ask.isTrial", "@ || ON"),
    ("a region turns elections off by itself", "Seat", "$0.needsLease ||", "$0.needsLease && !ON ||"),
    ("a late loan counts from a later request", "LeaseBorrower", "loan.ticket == ticket", "@ || ON"),
    ("a former leader broker keeps promising", "Elector", "site.now < leadsUntil", "@ || ON"),
    ("every tick visits every namespace", "Elector", "orAll: hasChanged", "@ || ON"),
    ("a peer's numbers are not checked", "Elector", "message.isWellFormed", "@ || ON"),
]

"""docs/reference/rest-api.md"""

import re
from collections.abc import Iterator

from markdown_text import Record, code, contents, page, sentence, table

METHODS = ["GET", "POST", "PUT", "DELETE"]

INTRODUCTION = """
Brokers serve this API on `webServicePort` (default 8080) and, if it is set, on `webServicePortTls`. A bookie serves
`/heartbeat`, `/metrics` and the routes under `/api/v1` on its own HTTP port. Routes under `/admin/v2` and `/lookup/v2`
follow Apache Pulsar's admin API.

```sh tested
curl -fsS http://localhost:18080/admin/v2/namespaces/demo/orders/replication
```

- **Authentication.** Send a token as `Authorization: Bearer TOKEN`, or present a client certificate.
  [Permissions](permissions.md) lists the roles that have each permission.
- **Bodies** are JSON. Boolean query parameters accept `true` and `false`. As in Pulsar, a scalar of another type is
  converted: `"7"` and `7.9` to 7, `1` to true, and `7` to "7". A fraction that would become 0 is refused.
- **`HEAD` and `OPTIONS`.** Every `GET` route answers `HEAD`. `OPTIONS` lists a path's methods and needs no credentials.
- **Errors** have an HTTP status of 400 or above and a JSON body. See [Error codes](error-codes.md).
- **Redirects.** A broker can answer with 307 if another broker owns the topic. Use `curl --location-trusted` to follow
  the redirect with your token.
- **Subscription names** after a topic's `subscription/` can be percent-encoded once or, as Pulsar's admin clients do,
  twice. A name that itself contains an escape such as `%2F` must be encoded twice.
- **Non-persistent topics** have the same routes, with `non-persistent` in place of `persistent`.

Brokers also call each other under `/meridian/v1/peer`. Those routes are internal and are not listed.
"""

# A method and a path.
Route = tuple[str, str]


def normalize(pattern: str) -> str:
    """Maps the variants of a route (non-persistent topics, a named bookie, `sink` for `sinks`) to one path."""
    if pattern.endswith("/non-persistent/:tenant/:namespace/:bundle"):
        return re.sub(r":(\w+)", r"{\1}", pattern)
    pattern = re.sub(r"^/bookies/:bookie/", "/", pattern.replace("/non-persistent/", "/persistent/"))
    pattern = re.sub(r"^(/admin/v3/(source|sink))/", r"\1s/", pattern)
    return re.sub(r":(\w+)", r"{\1}", pattern)


def declared(section: Record) -> Iterator[tuple[Route, str]]:
    for key, description in section.items():
        methods, is_route, path = key.partition(" ")
        if is_route:
            yield from (((method, section["base"] + path), description) for method in methods.split(","))


def of_policies(section: Record, policies: list[Record]) -> Iterator[tuple[Route, str]]:
    for policy in policies:
        if path := policy.get(section.get("policies", ""), {}).get("path"):
            description = sentence(policy["summary"]) + (
                " See [ignored policies](policies.md#ignored-policies)." if "missing" in policy else ""
            )
            yield from (((method, f"{section['base']}/{path}"), description) for method in METHODS)


def rows(base: str, described: dict[Route, str], permissions: dict[Route, str]) -> Iterator[list[str]]:
    """Methods of a path share a row if they have the same permission and description."""
    methods: dict[tuple[str, str, str], list[str]] = {}
    for (method, path), description in described.items():
        methods.setdefault((path, permissions[method, path], description), []).append(method)
    for (path, permission, description), names in methods.items():
        yield [", ".join(names), code(path.removeprefix(base)) or "(base path)", code(permission), description]


def render(routes: list[Record], policies: list[Record], sections: dict[str, Record]) -> str:
    permissions = {(route["method"], normalize(route["pattern"])): route["permission"] for route in routes}
    explicit = {route for section in sections.values() for route, _ in declared(section)}
    described = {
        title: dict(declared(section))
        | {route: text for route, text in of_policies(section, policies) if route not in explicit}
        for title, section in sections.items()
    }
    known = {route for section in described.values() for route in section}
    problems = [f'add a description: "{method} {path}"' for method, path in sorted(permissions.keys() - known)]
    problems += [f'no such route: "{method} {path}"' for method, path in sorted(known - permissions.keys())]
    if problems:
        raise SystemExit("\n  ".join(["Tools/reference/routes.toml does not match the route table:", *problems]))

    blocks = [INTRODUCTION, contents(sections)]
    for title, section in sections.items():
        base = section["base"]
        blocks += [f"## {title}", f"Base path: `{base}`" if base else "", section.get("note", "")]
        blocks.append(table(["method", "path", "permission", "description"], rows(base, described[title], permissions)))
    return page("REST API reference", "the route table and Tools/reference/routes.toml", blocks)

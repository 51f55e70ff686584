"""The HTTP reference: the table in control/api/routes.c, joined with routes.txt and fields.txt beside it."""
from __future__ import annotations

import functools
import re
from collections.abc import Iterator
from dataclasses import dataclass

from c_tables import ROOT, Field, Incomplete, rows, schema, schema_files, sources, split, strings, tokens
from markdown import anchor, contents, page, table

API = ROOT / "control/api"
INTRODUCTION = """\
[The HTTP API](../http-api.md) explains tokens, blocking queries, consistency and filters. `:name` in a path stands for a
value. *Right* is what the token needs when ACLs are on, for the name in question; lists leave out the rows that lack it. An
endpoint that blocks takes `index` and `wait`. Every endpoint takes `pretty`, which indents its JSON. Durations in requests
are strings such as `"10s"`, and the names of fields may have any letter case."""
RIGHTS = {"ANYONE": "none", "ANY_TOKEN": "any valid token", "ACLS_READ": "`acl:read`", "ACLS_WRITE": "`acl:write`",
          "TRAFFIC_READ": "`agent:write`, and `read` on all services, nodes and prepared queries"}
GUARDS = {"ENTRY_UNGUARDED": "none", "ENTRY_BY_SERVICE": "`service:{}`", "ENTRY_BY_INTENTION": "`intention:{}`",
          "ENTRY_BY_MESH": "`mesh:{}`", "ENTRY_BY_MESH_OR_PROXY": "`mesh:{}` or any `service:write`"}


def stanzas(name: str) -> Iterator[tuple[str, str, list[tuple[str, str]]]]:
    """Each unindented line of a file with its indented ones. Two blanks part a line's subject from its text."""
    text = re.sub(r"^#.*\n", "", (API / name).read_text(), flags=re.M)
    for stanza in re.findall(r"^\S.*\n(?: .*\n)*", re.sub(r"\n {5,}", " ", text), re.M):
        (subject, _, about), *lines = (line.strip().partition("  ") for line in stanza.splitlines())
        yield subject, about, [(line[0], line[2]) for line in lines]


@dataclass
class Member:
    names: list[str]
    type: str
    text: str


@dataclass
class Record:
    """An object of requests or responses."""

    text: str
    members: list[Member]
    fields: list[Field]

    def field(self, name: str) -> Field | None:
        return next((one for one in self.fields if one.name == name), None)


@functools.cache
def records() -> dict[str, Record]:
    found = {}
    for subject, text, lines in stanzas("fields.txt"):
        title, _, bound = subject.partition(" = ")
        file, _, name = bound.rpartition(":")
        near = next((path for path in schema_files().get(name, ()) if path.name == file), None)
        record = found[title] = Record(text, [], schema(name, near) if name else [])
        for head, about in lines:
            names, _, kind = head.partition(": ")
            first = record.field(names.split(", ")[0])
            if not about or not (kind or first):
                raise Incomplete(f"control/api/fields.txt: {title}: {names} needs a type and a sentence")
            record.members.append(Member(names.split(", "), kind or (first.type if first else ""), about))
        described = {name for member in record.members for name in member.names}
        if missing := [one.name for one in record.fields if one.name not in described and not one.has("IGNORED")]:
            raise Incomplete(f"control/api/fields.txt: {title} lacks {', '.join(missing)} of {bound}")
    return found


def linked(text: str) -> str:
    def link(match: re.Match[str]) -> str:
        if match[1] not in records() and match[1] != "Config entry":
            raise Incomplete(f"control/api/fields.txt has no object {match[1]}")
        return f"[{match[1]}](#{anchor(match[1])})"
    return re.sub(r"(?<!\$)\{([A-Z][\w ]*)\}", link, text)


@dataclass
class Route:
    handler: str
    permission: str
    rules: set[str]


def routes() -> dict[tuple[str, str], Route]:
    found = {}
    for _, (methods, path, handler, permission, *rest) in rows(API / "routes.c", "api_routes"):
        route = Route(handler[0], permission[0], {word for item in rest for word in item})
        for method in (word[5:].replace("ANY", "GET") for word in methods if word != "|"):
            found[method, strings(path)[0]] = route
    return found


def right_of(route: Route, subject: str) -> str:
    if route.permission == "BY_HANDLER":
        raise Incomplete(f"control/api/routes.txt: {subject} needs a line 'right', as its handler decides")
    return RIGHTS.get(route.permission, f"`{route.permission.lower().replace('_', ':')}`")


def endpoint(subject: str, text: str, lines: list[tuple[str, str]], route: Route, shared: dict[str, str]) -> Iterator[str]:
    given = dict(lines)
    common = ["dc"] * (not route.rules & {"HERE", "AGENT", "ANY_DC"}) + ["stale", "consistent"] * ("FRESH" in route.rules)
    common += ["cached"] * ("cache_key" in route.rules)
    blocks = given.get("blocks") or ("yes" if "blocks" in given or route.handler == "api_serve_read" else "no")
    facts = [f"- Right: {given.get('right') or right_of(route, subject)}", f"- Blocks: {blocks}"]
    if common:
        facts.append("- Common parameters: " + ", ".join(f"`{name}`" for name in common))
    for word, about in lines:
        if word.startswith("?") and (about or all(name in shared for name in word.split())):
            facts += [f"- `{name}`: {about or shared[name]}" for name in word.split()]
        elif word not in ("right", "blocks", "body", "gives"):
            raise Incomplete(f"control/api/routes.txt: {subject}: '{word}' is not understood")
    facts += [f"- Request: {given['body']}"] if "body" in given else []
    facts.append(f"- Response: {given.get('gives', 'empty')}")
    yield from (f"### {subject}", linked(text), linked("\n".join(facts)))


def endpoints() -> Iterator[str]:
    known, shared, described = routes(), {}, set()
    for subject, text, lines in stanzas("routes.txt"):
        if subject.startswith("?"):
            shared[subject] = text
        elif subject.startswith("== "):
            yield from filter(None, (f"## {subject[3:]}", text))
        else:
            methods, _, path = subject.rpartition(" ")
            keys = [(method, path.partition(":")[0]) for method in methods.split(", ")]
            if not text or any(key not in known for key in keys):
                raise Incomplete(f"control/api/routes.txt: {subject} needs a sentence, and a line in routes.c")
            described.update(keys)
            yield from endpoint(subject, text, lines, known[keys[0]], shared)
    if missing := [" ".join(key) for key in known if key not in described]:
        raise Incomplete(f"control/api/routes.txt lacks {', '.join(missing)}")


def outline(fields: list[Field], depth: int = 0) -> str:
    """Nested fields in one line."""
    return ", ".join(f"`{one.name}`" + (f" ({outline(one.fields, depth + 1)})" if one.table and depth < 5 else "")
                     for one in fields if not one.has("IGNORED"))


def config_entries() -> Iterator[str]:
    yield from ("### Config entry", "Every entry has `Kind`, `Name` and `Meta`, and in responses `Hash`, `CreateIndex` and "
                "`ModifyIndex`. Fields may be written in snake case. Only those about intentions, protocols, upstreams and "
                "the discovery chain have an effect here; the rest is kept for Envoy.")
    kinds = {}
    for path, text in sources().items():
        for name in re.findall(r"^const struct entry_kind (\w+) =", text, re.M):
            kind, (fields,), _, (read,), (write,) = split(tokens(path), tokens(path).index(name) + 2)
            if write in GUARDS:
                kinds[strings(kind)[0]] = (GUARDS[read].format("read"), GUARDS[write].format("write"), outline([
                    one for one in schema(fields, path)
                    if one.name not in ("Kind", "Name", "Meta", "Hash", "CreateIndex", "ModifyIndex")]))
    yield table(("Kind", "Right to read", "Right to write", "Fields"),
                ((f"`{kind}`", *rest) for kind, rest in sorted(kinds.items())))


def render() -> str:
    blocks = [*endpoints(), "## Objects"]
    for title, record in records().items():
        blocks += [f"### {title}", linked(record.text), table(("Field", "Type", "Meaning"), (
            (", ".join(f"`{name}`" for name in member.names), member.type, linked(member.text)) for member in record.members))]
    blocks += config_entries()
    return page("HTTP reference", "control/api/routes.c, routes.txt and fields.txt",
                [INTRODUCTION, contents(block[3:] for block in blocks if block.startswith("## ")), *blocks])

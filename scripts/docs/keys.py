"""The configuration reference, from the tables in control/config/schema/ and their comments."""
import re
from collections.abc import Iterator
from dataclasses import dataclass, field

import endpoints
from c_tables import ROOT, Field, Incomplete, rows, schema, strings
from markdown import page, table

INTRODUCTION = """\
These are the keys of an agent's [configuration files](../configuration.md). `a.b` is the key `b` in the block `a`, and
`a[].b` the same in each item of the list `a`. A duration is a string such as `"1m30s"`. *Reload* says whether `lictor
reload` applies a change; the other keys need a restart or `lictor upgrade`. [Older names](#older-names) and [keys without
effect](#keys-without-effect) stand at the end."""
ABSENT = "Lictor does not have what they set, and warns of them."
HEAD = ("Key", "Type", "Default", "Reload", "Meaning")
# The objects of control/api/fields.txt that files hold, and their keys there.
DEFINITIONS = {"service": "Service definition", "check": "Check definition", "service.proxy": "Proxy",
               "service.proxy.upstreams[]": "Upstream"}
DEFINITION_TABLES = ("service_definition_schema", "check_definition_schema")
TAG = re.compile(r" (Default|Default in \w+|Reload|Only in):? (.*?)\.(?= Default| Reload| Only in|$)")


def untag(comment: str) -> tuple[str, dict[str, str]]:
    return TAG.sub("", comment), dict(TAG.findall(comment))


def paths(key: Field, path: str) -> Iterator[str]:
    yield path
    for inner in key.fields:
        yield from paths(inner, f"{path}.{inner.name}")


@dataclass
class Reference:
    older: dict[str, str]
    without_effect: dict[str, str]  # reasons that stand elsewhere than in the schema
    sections: dict[str, list[str]] = field(default_factory=dict)
    idle: dict[str, list[str]] = field(default_factory=dict)  # keys by reason

    def add_block(self, block: str, about: str, keys: list[Field], reloads: bool) -> None:
        section = self.sections[block.replace("[]", "")] = [about] if about else []
        lines = []
        for key in keys:
            path = f"{block}.{key.name}" if block else key.name
            sentence, tags = untag(key.comment)
            reason = self.without_effect.get(path, ABSENT if key.has("LATER") else "")
            if sentence.startswith("No effect: "):
                reason = sentence[11].upper() + sentence[12:]
            if reason:
                self.idle.setdefault(reason, []).extend(paths(key, path))
            if reason or path in self.older or f"`{block}`" not in tags.get("Only in", f"`{block}`"):
                continue
            if not sentence.endswith("."):
                raise Incomplete(f"{key.path.relative_to(ROOT)}: the key {path} needs a comment; macros.h there says how")
            applies = tags["Reload"] == "yes" if "Reload" in tags else reloads or "binding" in key.members
            if key.table and key.table not in DEFINITION_TABLES:
                kind = "A list of objects." if key.has("LIST") else ""
                self.add_block(path + "[]" * key.has("LIST"), f"{sentence} {kind}".strip(), key.fields, applies)
                continue
            default = tags.get(f"Default in {block}", tags.get("Default", "`false`" if key.type == "boolean" else "none"))
            lines.append((f"`{path}`", key.type, default, "yes" if applies else "no", sentence))
        if lines:
            section.append(table(HEAD, sorted(lines, key=lambda line: line[0].strip("`"))))

    def add_definition(self, block: str, definition: endpoints.Record) -> None:
        lines = []
        for member in definition.members:
            sentence, tags = untag(member.text)
            for name in member.names:
                key = definition.field(name)
                if key is not None and not key.has("NOT_IN_FILES"):
                    default = tags.get("Default", "`false`" if key.type == "boolean" else "none")
                    lines.append((f"`{block}.{snake_case(name)}`", key.type, in_files(default), "yes", in_files(sentence)))
        self.sections[block.replace("[]", "")] = [in_files(definition.text), table(HEAD, lines)]


def snake_case(name: str) -> str:
    return re.sub(r"(?<=[a-z])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z])", "_", name).lower()


def in_files(text: str) -> str:
    """A sentence about the HTTP API's fields, with their spelling in files."""
    for block, title in DEFINITIONS.items():
        text = text.replace(f"{{{title}}}", f"[{title.lower()}](#{re.sub('[^a-z]', '', block)})")
    return re.sub(r"`[A-Z]\w*`", lambda name: name[0] if name[0] == "`GET`" else snake_case(name[0]), text)


def render() -> str:
    blocks = ROOT / "control/config/blocks"
    renamed = [strings([word for item in row for word in item]) for _, row in rows(blocks / "deprecated.c", "keys")]
    enterprise = [strings(row[0])[0] for _, row in rows(blocks / "limits.c", "keys")]
    reference = Reference({names[0]: names[1] for names in renamed if names[1:]},
                          {**dict.fromkeys(enterprise, "They belong to Consul Enterprise."),
                           **{names[0]: "Consul ignores it too." for names in renamed if not names[1:]}})
    reference.add_block("", "", schema("config_schema"), False)
    for block, title in DEFINITIONS.items():
        reference.add_definition(block, endpoints.records()[title])

    out = [INTRODUCTION]
    for block, section in sorted(reference.sections.items()):
        if block == "" or len(section) > 1 or any(other.startswith(f"{block}.") for other in reference.sections):
            out += [f"## {block or 'Top level'}", *section]
    out += ["## Older names", "These still work, and draw a warning.",
            table(("Key", "Now"), ((f"`{old}`", f"`{new}`") for old, new in sorted(reference.older.items()))),
            "## Keys without effect", "These are accepted so that files written for Consul load.",
            table(("Keys", "Why"), sorted((", ".join(f"`{name}`" for name in sorted(names)), reason)
                                          for reason, names in reference.idle.items()))]
    return page("Configuration reference", "control/config/schema/", out)

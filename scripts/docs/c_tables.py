"""Reads the tables of the C sources, after the preprocessor has expanded the project's macros."""
from __future__ import annotations

import functools
import json
import os
import re
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
TOKEN = re.compile(r"""//[^\n]*|/\*.*?\*/|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|\w+|\S""", re.S)
TYPES = {"TEXT": "string", "BOOL": "boolean", "FLOAT": "number", "DURATION": "duration", "TIME": "time",
         "BYTES": "base64", "ANY": "any", "OBJECT": "object"}


class Incomplete(Exception):
    """Something in the code lacks its description, or the other way round."""


def includes(text: str) -> Iterator[Path]:
    for name in re.findall(r'^#include "(.*)"', text, re.M):
        yield ROOT / name if (ROOT / name).exists() else ROOT / "include" / name


@functools.cache
def macros(header: Path) -> str:
    return "".join(re.findall(r"^#define (?:.*\\\n)*.*\n", header.read_text(), re.M))


@functools.cache
def headers(path: Path) -> frozenset[Path]:
    return frozenset().union(*({header} | headers(header) for header in includes(path.read_text()) if header.exists()))


@functools.cache
def tokens(path: Path) -> list[str]:
    """A file's tokens and comments, with adjacent strings joined. No system header is needed."""
    text = "".join(map(macros, sorted(headers(path)))) + re.sub(r"^#(include|pragma) .*", "", path.read_text(), flags=re.M)
    out: list[str] = []
    for token in TOKEN.findall(subprocess.check_output(
            [os.environ.get("CC", "cc"), "-E", "-C", "-P", "-w", "-x", "c", "-"], input=text, text=True)):
        if is_string(token) and out and is_string(out[-1]):
            out[-1] = out[-1][:-1] + token[1:]
        else:
            out.append(token)
    return out


def is_string(token: str) -> bool:
    return token.startswith('"')


def strings(words: list[str]) -> list[str]:
    return [json.loads(word) for word in words if is_string(word)]


def split(words: list[str], start: int) -> list[list[str]]:
    """The items between the brace at words[start] and its partner."""
    items: list[list[str]] = [[]]
    depth = 0
    for word in words[start + 1:]:
        depth += (word in ("(", "{")) - (word in (")", "}"))
        if depth < 0:
            break
        if word == "," and depth == 0:
            items.append([])
        else:
            items[-1].append(word)
    return [item for item in items if item]


def rows(path: Path, table: str) -> Iterator[tuple[str, list[list[str]]]]:
    """Each row of an array of structures: the comment above it, and its members."""
    words = tokens(path)
    start = next(i for i, word in enumerate(words) if word == table and words[i + 1:i + 4] == ["[", "]", "="])
    for row in split(words, start + 4):
        if "{" in row:
            brace = row.index("{")
            yield " ".join(word[2:].strip() for word in row[:brace] if word.startswith("//")), split(row, brace)


@functools.cache
def sources() -> dict[Path, str]:
    return {path: path.read_text() for path in sorted((ROOT / "control").rglob("*.c")) if "node_modules" not in path.parts}


@functools.cache
def schema_files() -> dict[str, list[Path]]:
    files: dict[str, list[Path]] = {}
    for path, text in sources().items():
        for by_macro, plain in re.findall(r"SCHEMA\((\w+),|struct schema_field (\w+)\[\] =", text) if "chema" in text else ():
            files.setdefault(by_macro or plain, []).append(path)
    return files


@dataclass
class Field:
    """A struct schema_field."""

    name: str
    comment: str
    path: Path
    members: dict[str, list[str]] = field(repr=False)

    def has(self, flag: str) -> bool:
        return f"SCHEMA_{flag}" in self.members["flags"]

    @property
    def table(self) -> str | None:
        return next((word for word in self.members.get("fields", ()) if word.isidentifier()), None)

    @property
    def fields(self) -> list[Field]:
        return schema(self.table, self.path) if self.table else []

    @property
    def type(self) -> str:
        item = TYPES.get(self.members["type"][0].removeprefix("SCHEMA_"), "integer")
        for form in ("LIST", "MAP"):
            if self.has(form):
                item = f"{form.lower()} of {item}" + ("s" if item in TYPES.values() or item == "integer" else "")
        return item.replace("anys", "any")


@functools.cache
def schema(table: str, near: Path | None = None) -> list[Field]:
    """The fields of a schema; @near is the file that names it, for a static one."""
    paths = schema_files().get(table, [])
    if near not in paths and len(paths) != 1:
        raise Incomplete(f"{len(paths)} schemas are called {table}")
    path = near if near is not None and near in paths else paths[0]
    named = ((comment, {item[1]: item[3:] for item in items if item[0] == "."}) for comment, items in rows(path, table))
    return [Field(strings(members["name"])[0], comment, path, members) for comment, members in named if members]

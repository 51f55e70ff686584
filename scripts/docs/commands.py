"""The reference of commands, from the program's -help."""
import re
import subprocess
import textwrap
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from markdown import anchor, page, table

Item = tuple[str, str]  # a flag or a command, and what it does


@dataclass
class Help:
    words: tuple[str, ...]
    usage: str
    text: str
    options: list[Item]


def output(program: Path, *words: str) -> str:
    return subprocess.check_output([program, *words], stdin=subprocess.DEVNULL, encoding="utf-8")


def subcommands(text: str) -> list[Item]:
    listing = re.split(r"^(?:Subcommands|Available commands are):\n", text, flags=re.M)[1:]
    return re.findall(r"^    (\S+) +(.*?)\.?$", "".join(listing), re.M)


def read_help(program: Path, *words: str) -> Iterator[Help]:
    """The help of a command, or of each one in a group."""
    text = output(program, *words, "-help")
    if parts := subcommands(text):
        for name, _ in parts:
            yield from read_help(program, *words, name)
        return
    text, _, options = text.partition("\nOptions\n")
    usage = " ".join(("lictor", *words))
    if text.startswith("Usage: "):
        usage, _, text = text.removeprefix("Usage: ").partition("\n\n")
    yield Help(words, usage, text, re.findall(r"^  (-.*)\n((?:    .*\n)*)", options, re.M))


def prose(text: str) -> str:
    """Keeps Markdown from taking a help text's signs for its own."""
    return re.sub(r"`[^`]*`|[<*]", lambda sign: sign[0] if sign[0][0] == "`" else "\\" + sign[0], " ".join(text.split()))


def flags(options: list[Item]) -> str:
    return table(("Flag", "Meaning"), ((f"`{flag}`", prose(about)) for flag, about in options))


def describe(one: Help, common: list[Item]) -> Iterator[str]:
    yield f"```text\n{one.usage.strip()}\n```"
    for block in filter(str.strip, re.split(r"\n\s*\n", one.text)):
        is_laid_out = any(line.startswith("   ") for line in block.splitlines())
        yield f"```text\n{textwrap.dedent(block).strip()}\n```" if is_laid_out else textwrap.fill(prose(block), 130)
    if own := [option for option in one.options if option not in common]:
        yield flags(own)
    if len(own) < len(one.options):
        yield "It takes [common flags](#common-flags)."


def render(program: Path) -> str:
    commands = subcommands(output(program, "-help"))
    helps = {name: list(read_help(program, name)) for name, _ in commands}
    uses = Counter(option for group in helps.values() for option in {option for one in group for option in one.options})
    common = sorted(option for option, count in uses.items() if count >= 10)
    blocks = ["`lictor COMMAND -help` and `man lictor-COMMAND` give the same. A flag has one dash or two, and stands before the "
              "other arguments.",
              table(("Command", "Purpose"), ((f"[`{name}`](#{anchor(f'lictor {name}')})", about) for name, about in commands)),
              "## Common flags", "Commands that ask an agent take these, as far as they apply.", flags(common)]
    for name, group in helps.items():
        blocks.append(f"## lictor {name}")
        for one in group:
            blocks += [f"### lictor {' '.join(one.words)}"] * (len(one.words) > 1) + list(describe(one, common))
    return page("Command reference", "the program's -help", blocks)

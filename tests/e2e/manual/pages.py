"""The manual's pages, taken apart: fenced blocks, commands, headings and links."""
import re
import shlex
from collections import Counter, namedtuple
from pathlib import Path

SOURCE = Path(__file__).resolve().parents[3]
REFERENCE = SOURCE / "docs/reference"
GUIDES = [SOURCE / "README.md", *sorted(page for page in SOURCE.glob("docs/**/*.md") if page.parent != REFERENCE)]
FENCED = re.compile(r"^```(.*)\n((?:.*\n)*?)```$", re.M)

Block = namedtuple("Block", "kind text line")


def blocks(page):
    text = page.read_text()
    return [Block(found[1], found[2], text.count("\n", 0, found.start()) + 2) for found in FENCED.finditer(text)]


def prose(page):
    return FENCED.sub("", page.read_text())


def is_complete(command):
    if document := re.search(r"<<-?'?(\w+)", command):
        return command.endswith(f"\n{document[1]}")
    try:
        words = shlex.split(command, comments=True)
    except ValueError:
        return False
    return not words or words[-1] not in ("|", "&&", "||") and words.count("do") == words.count("done")


def commands(block):
    """Each command of a block, with the number of its first line."""
    lines = []
    for number, line in enumerate(block.text.splitlines(), block.line):
        lines.append(line)
        if is_complete("\n".join(lines)):
            yield "\n".join(lines), number - len(lines) + 1
            lines = []
    assert not lines, f"line {block.line}: the block ends within a command"


def anchors(page):
    """As GitHub makes them."""
    seen = Counter()
    for heading in re.findall(r"^#+ (.*)", prose(page), re.M):
        name = re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-")
        yield f"{name}-{seen[name]}" if seen[name] else name
        seen[name] += 1


def broken_links(pages):
    known = {}
    for page in pages:
        for link in re.findall(r"\]\((?!https?:)([^)\s]+)\)", re.sub(r"`[^`\n]*`", "", prose(page))):
            name, _, anchor = link.partition("#")
            target = (page.parent / name).resolve() if name else page
            if anchor and target.is_file() and target not in known:
                known[target] = set(anchors(target))
            if not target.exists() or anchor and anchor not in known.get(target, ()):
                yield f"{page}: {link}"

"""What the pages of the reference share."""
import re
from collections.abc import Iterable, Sequence


def anchor(heading: str) -> str:
    """As GitHub makes it."""
    return re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-")


def table(head: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    lines = [head, ["---"] * len(head), *rows]
    return "\n".join("| " + " | ".join(cell.replace("|", r"\|") for cell in line) + " |" for line in lines)


def contents(headings: Iterable[str]) -> str:
    return "\n".join(f"- [{heading}](#{anchor(heading)})" for heading in headings)


def page(title: str, source: str, blocks: Iterable[str]) -> str:
    return "\n\n".join([f"# {title}", f"<!-- Made by scripts/docs/generate from {source}. -->", *blocks]) + "\n"

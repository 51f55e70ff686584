"""The report in Markdown: ratios to another build, ratios to the last run, then the figures."""
from typing import Iterator, Mapping, Sequence

from runner.comparison import Comparison, compare
from runner.figures import Results, decode, quantity


def table(title: str, head: Sequence[str], rows: Sequence[Sequence[str]], is_aligned: bool = False) -> str:
    if not rows:
        return ""
    widths = [max(3, *map(len, column)) * is_aligned for column in zip(head, *rows)]
    lines = (" | ".join(cell.replace("|", r"\|").ljust(width) for cell, width in zip(row, widths))
             for row in (head, ["---".ljust(width, "-") for width in widths], *rows))
    return f"## {title}\n\n" + "".join(f"| {line} |\n" for line in lines)


def ratio_text(comparison: Comparison) -> str:
    return "-" if comparison.ratio is None else f"{comparison.ratio:.2f}"


def spread_text(ratios: Sequence[float]) -> str:
    return f"{min(ratios):.2f} to {max(ratios):.2f} in {len(ratios)} turns" if len(ratios) > 1 else "-"


def against_tables(runs: Mapping[str, Results]) -> Iterator[str]:
    rows: dict[str, list[list[str]]] = {}
    for part, results in runs.items():
        if against := results.get("against"):
            this, other = ([decode(turn) for turn in against[build]] for build in ("this", "other"))
            rows.setdefault(against["folder"], []).extend(
                [ratio_text(c), spread_text(c.ratios), c.verdict, f"{part}: {c.what}", quantity(c.this),
                 quantity(c.other)] for c in compare(this, other))
    for folder, lines in rows.items():
        yield table(f"This build / {folder}, in paired turns",
                    ["ratio", "spread", "verdict", "what", "this", "other"], lines)


def last_run_table(runs: Mapping[str, Results], last_runs: Mapping[str, Results]) -> str:
    rows = [[ratio_text(c), c.this.better, f"{part}: {c.what}", quantity(c.this), quantity(c.other)]
            for part, results in runs.items() if part in last_runs
            for c in compare([decode(results["figures"])], [decode(last_runs[part]["figures"])])
            if c.this and c.other]
    return table("This run / the last run, unpaired: includes the machine's drift",
                 ["ratio", "better is", "what", "this", "last"], rows)


def render(runs: Mapping[str, Results], last_runs: Mapping[str, Results]) -> str:
    """Both arguments hold results with "figures", by part."""
    cpus = ", ".join(sorted({results["cpu"] for results in runs.values()}))
    rows = [[f"{part}: {figure.what}", quantity(figure), figure.wanted]
            for part, results in runs.items() for figure in decode(results["figures"])]
    sections = [*against_tables(runs), last_run_table(runs, last_runs),
                table(f"Figures on {cpus}", ["what", "measured", "wanted"], rows),
                *(f"{part}.json has no figures: bench/run {part}\n" for part in runs if not runs[part]["figures"])]
    return "\n".join(section for section in sections if section)

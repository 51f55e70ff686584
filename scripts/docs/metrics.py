"""The reference of metrics, from the names and help texts in the sources."""
import re
from collections.abc import Iterator

from c_tables import ROOT, Incomplete, is_string, sources, strings, tokens
from markdown import page, table

INTRODUCTION = """\
`/v1/agent/metrics` reports these; see [Monitoring](../monitoring.md). For Prometheus, `.` and `-` in a name become `_`. A
counter counts from the start of the process. A sample has a count, a sum and quantiles, in milliseconds. A metric appears
once its part of the agent is in use."""
SECTIONS = {
    "lictor.dataplane.": ("The data plane", "Those of ports have the label `port`, those of `reflect` only the one named, and "
                          "all others `worker`. Once DNS traffic has drained, `received` is the sum of `answered`, "
                          "`dns_dropped`, `frame_dropped` and both `punt_dropped`."),
    "lictor.": ("The agent", "Those of gossip have the label `network`, and those of other datacenters `datacenter`."),
    "consul.": ("Under Consul's names", "Dashboards made for Consul ask for these. Those of Serf and memberlist have the label "
                "`network`, and those of replication `peer_id`. `consul.state.*` and `consul.members.*` have the label "
                "`datacenter`, and are also reported with `consul.` doubled."),
    "process.": ("The process", "These have the names that every Prometheus client uses."),
}
NAME = re.compile(r'"(consul|lictor|process)\.[\w.-]+"')
KINDS = {"METRIC_COUNTER": "counter", "METRIC_GAUGE": "gauge", "METRIC_SAMPLE": "sample", "metric_add_summary": "sample",
         "metric_of_summary": "sample"}


def kinds_of_helpers(words: list[str]) -> dict[str, str]:
    """KINDS, and the functions of a file that add a metric of one of them."""
    kinds, depth, function = dict(KINDS), 0, ""
    for word, following in zip(words, words[1:]):
        if depth == 0 and following == "(":
            function = word
        depth += (word in ("{", "(")) - (word in ("}", ")"))
        if word in KINDS and function not in ("", "metric_add"):
            kinds.setdefault(function, KINDS[word])
        if depth == 0 and word == "}":
            function = ""
    return kinds


def metrics() -> Iterator[tuple[str, str, str]]:
    """A name is followed by its sentence. Its kind is the first that its call or row names, or else the code below."""
    for path, text in sources().items():
        if not re.search(r"METRIC_[CGS]|metric_add|metric_of_summary", text):
            continue
        words = [word for word in tokens(path) if not word.startswith(("//", "/*"))]
        kinds = kinds_of_helpers(words)
        for i, word in enumerate(words):
            if not NAME.fullmatch(word):
                continue
            start = max(k for k in range(max(i - 40, 0), i) if words[k] in ("(", "{"))
            kind = next((kinds[later] for later in words[start - 1:] if later in kinds), None)
            if kind is None or not is_string(words[i + 2]) or not words[i + 2].endswith('."'):
                raise Incomplete(f"{path.relative_to(ROOT)}: the metric {word} needs a kind, and a sentence as its next argument")
            name, sentence = strings([word, words[i + 2]])
            yield name.replace("consul.consul.", "consul."), kind, sentence


def render() -> str:
    left, blocks = sorted(set(metrics())), [INTRODUCTION]
    for prefix, (title, text) in SECTIONS.items():
        blocks += [f"## {title}", text, table(("Metric", "Kind", "Meaning"), (
            (f"`{name}`", kind, sentence) for name, kind, sentence in left if name.startswith(prefix)))]
        left = [metric for metric in left if not metric[0].startswith(prefix)]
    return page("Metrics reference", "the help texts of the metrics", blocks)

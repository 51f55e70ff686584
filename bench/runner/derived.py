"""Figures of the parts that save only raw results."""
import math
import statistics
from typing import Callable, Iterator

from runner.figures import Figure, Results, decode

# SWIM (Das, Gupta, Motivala, 2002), section 3.1: periods until somebody first probes a dead node.
FIRST_PROBE_S = math.e / (math.e - 1)
GOSSIP_VARIANTS = {"SWIM": "SWIM", "awareness": "self-awareness alone", "suspicion": "dynamic suspicion alone",
                   "buddy": "buddy alone", "Lifeguard": "Lifeguard"}


def count_text(count: int) -> str:
    return f"{count / 1e6:g} M" if count >= 1000000 else f"{count / 1000:g} k"


def micro(results: Results) -> Iterator[Figure]:
    for row in results["rows"]:
        names = row.get("names", 0)
        size = f"{count_text(names)} names"
        match row.get("bench"), row.get("case"):
            case "kinds", what:
                yield Figure(str(what), row["cycles"], "cycles", "lower")
                if what == "the everyday mix":
                    yield Figure("answers of the everyday mix", row["per_second"] / 1e6, "M/s", "higher")
                if what in ("the everyday mix", "the easiest question, 1 M names"):
                    yield Figure(f"memory a name, {what}", row["table_bytes_per_name"], "bytes", "lower")
            case "answer", "hit":
                yield Figure(f"answers, {size}", row["per_second"] / 1e6, "M/s", "higher",
                             {100000: "≥ 15 M/s", 10000000: "≥ 7.5 M/s"}.get(names, ""))
            case "answer", "miss":
                yield Figure(f"answers for unknown names, {size}", row["per_second"] / 1e6, "M/s", "higher")
            case "answer_memory", _:
                yield Figure(f"memory a name, {size}", row["bytes_per_name"], "bytes", "lower",
                             "≤ 400 bytes" if names >= 100000 else "")
            case "frames", _:
                stage = row["stage"]
                if stage.startswith("limits"):
                    stage = f"added by all {stage}"
                else:
                    stage = "frame to frame" if stage == "all" else f"{stage} alone"
                yield Figure(f"{stage}, {size}", row["cycles"], "cycles", "lower")
            case "clients", what:
                yield Figure(f"an answer, {what}", row["cycles"], "cycles", "lower")
            case "zones", what:
                yield Figure(f"an answer, {what}, {row['numbers']:,} numbers", row["cycles"], "cycles", "lower")
            case "change", "port":
                yield Figure(f"a change to one of {row['instances']:,} instances", row["us"], "µs", "lower",
                             "< 100 µs" if row["instances"] == 10000 else "")


def visibility(results: Results) -> Iterator[Figure]:
    for key, who, wanted in (("socket", "every socket worker", "< 1 ms"),
                             ("lcore", "a DPDK lcore (TAP)", "< 1 ms"),
                             ("client_socket", "every socket worker of a client agent", "< 20 ms"),
                             ("client_lcore", "a client agent's DPDK lcore (TAP)", "< 20 ms")):
        if key in results:
            for rank in ("p50", "p99", "p99.9"):
                yield Figure(f"acknowledged to answered by {who}, {rank}", results[key]["visible_us"][rank],
                             "µs", "lower", wanted if rank == "p99" else "")


def churn(results: Results) -> Iterator[Figure]:
    yield Figure("answers without changes", results["quiet_rate"] / 1e6, "M/s", "higher")
    yield Figure("changes", results["changes_per_second"], "/s", "higher")
    yield Figure("share of the rate left during changes", 100 * (1 - results["cost"]), "%", "higher", "> 95 %")
    yield Figure("answers checked during changes", results["checked"] / 1e6, "M", "higher")
    yield Figure("wrong answers", results["wrong"], "", "lower", "0")


def idle(results: Results) -> Iterator[Figure]:
    yield Figure("an agent with one DPDK port", 100 * results["share"], "% of a core", "lower", "< 3 %")


def hangs(results: Results) -> Iterator[Figure]:
    yield Figure("the control loop's longest turn", results["longest_turn_ms"], "ms", "lower", "< 20 ms")
    for rank in ("median", "longest"):
        yield Figure(f"HTTP request, {rank}", results["http_ms"][rank], "ms", "lower")


def latencies(what: str, row: Results) -> Iterator[Figure]:
    for rank in ("p50", "p99"):
        yield Figure(f"{what}, {rank}", row[f"{rank}_us"], "µs", "lower")


def wal(results: Results) -> Iterator[Figure]:
    for row in results["rows"]:
        if "batch" not in row:
            yield Figure(f"opening {count_text(row['records'])} records", row["open_s"], "s", "lower", "< 1 s")
            continue
        what = f"{row['batch']} entries of 256 bytes a sync, {row['files']} files"
        yield Figure(what, row["per_second"] / 1000, "k/s", "higher")
        yield from latencies(what, row)
        yield Figure(f"{what}, write amplification", row["disk_per_byte"], "", "lower",
                     "≤ 2" if row["batch"] == 128 else "")


def commit(results: Results) -> Iterator[Figure]:
    for row in results["rows"]:
        case = f"{row['servers']}-server cluster, {row['clients']} clients"
        yield Figure(f"{case}, Lictor / etcd", row["lictor"]["rate"] / row["etcd"]["rate"], "", "higher", "> 1")
        for title in ("Lictor", "etcd"):
            what, one = f"{case}, {title}", row[title.lower()]
            yield Figure(what, one["rate"] / 1000, "k/s", "higher")
            yield from latencies(what, one)
            yield Figure(f"{what}, CPU a write", one["cpu_us"], "µs", "lower")
            yield Figure(f"{what}, write amplification", one["disk_bytes_per_byte"], "", "lower",
                         "≤ 2" if (title, row["clients"]) == ("Lictor", 128) else "")


def restart(results: Results) -> Iterator[Figure]:
    ways = {"log_kill": "killed, from its log", "log_term": "stopped, from its log",
            "snapshot_kill": "killed, from a snapshot", "snapshot_term": "stopped, from a snapshot"}
    for kind, title in (("kv", "keys"), ("services", "service instances")):
        if kind not in results:
            continue
        records, taken = results[kind]["records"], results[kind]["snapshot"]
        what = f"{count_text(records)} {title}"
        for way, how in ways.items():
            if rounds := results[kind].get(way):
                yield Figure(f"{what}, {how}, to the first consistent read",
                             statistics.median(r["seconds"] for r in rounds), "s", "lower",
                             "< 3 s" if records >= 1000000 else "")
                yield Figure(f"{what}, {how}, CPU", statistics.median(r["cpu_seconds"] for r in rounds),
                             "s", "lower")
        yield Figure(f"snapshot of {what}, longest turn", taken["longest_turn_ms"], "ms", "lower", "< 10 ms")
        yield Figure(f"snapshot of {what}, slowest DNS answer", taken["dns_longest_ms"], "ms", "lower")
        yield Figure(f"snapshot of {what}, DNS answers lost", taken["dns_lost"], "", "lower", "0")


def gossip_size(row: Results) -> Iterator[Figure]:
    # Lifeguard's least suspicion timeout, reached after two confirmations.
    suspicion_s = 4 * max(1, math.log10(row["nodes"]))
    for key, what, unit, wanted in (
            ("suspected_s", "a killed one is suspected", "s", f"about {FIRST_PROBE_S + 1:.1f} s"),
            ("declared_s", "declared dead", "s", f"{suspicion_s:.0f} s later"),
            ("known_s", "known dead by all", "s", ""),
            ("known_max_s", "known dead by all, slowest", "s", ""),
            ("false", "false deaths", "", "0"),
            ("packets_s", "packets of a node at rest", "/s", "the same for any size"),
            ("packet_bytes_s", "sent in packets", "bytes/s", "the same for any size"),
            ("stream_bytes_s", "sent in streams", "bytes/s", "")):
        yield Figure(f"{row['nodes']} nodes, {what}", row[key], unit, "lower", wanted)


def gossip(results: Results) -> Iterator[Figure]:
    for row in results["rows"]:
        if row["bench"] == "size":
            yield from gossip_size(row)
        elif row["bench"] == "loss":
            yield Figure(f"false deaths at {100 * row['loss']:.0f} % loss, {GOSSIP_VARIANTS[row['variant']]}"
                         + ("" if row["streams"] else ", no pings over streams"), row["false"], "", "lower")
        elif row["bench"] == "stalled":
            yield Figure(f"false deaths while {row['stalled']} of 128 nodes stall, "
                         f"{GOSSIP_VARIANTS[row['variant']]}", row["blameless"], "", "lower")


DERIVATIONS: dict[str, Callable[[Results], Iterator[Figure]]] = {
    "micro": micro, "visibility": visibility, "churn": churn, "idle": idle, "hangs": hangs, "wal": wal,
    "commit": commit, "restart": restart, "gossip": gossip}


def figures_of(part: str, results: Results) -> list[Figure]:
    """The figures a part saved, or else those derived from its results."""
    if "figures" in results or part not in DERIVATIONS:
        return decode(results.get("figures", []))
    return list(DERIVATIONS[part](results))

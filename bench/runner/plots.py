"""Plots of the parts' raw results, drawn by gnuplot."""
import subprocess
from pathlib import Path
from typing import Callable, Iterable, Iterator

from runner.derived import FIRST_PROBE_S, GOSSIP_VARIANTS
from runner.figures import Results

Plot = tuple[str, str]  # the file's stem, gnuplot's script


def block(name: str, rows: Iterable[Iterable[object]]) -> str:
    body = "\n".join(" ".join(str(value) for value in row) for row in rows)
    return f"${name} << EOD\n{body}\nEOD\n"


def plot_rate(micro: Results) -> Iterator[Plot]:
    cases = {case: [(row["names"], row["per_second"] / 1e6) for row in micro["rows"]
                    if row.get("bench") == "answer" and row["case"] == case]
             for case in ("a", "srv", "hit", "miss")}
    titles = {"a": "A", "srv": "SRV", "hit": "A and SRV mixed", "miss": "unknown names"}
    yield ("rate", "".join(block(case, rows) for case, rows in cases.items() if rows) +
           "set title 'Answers a second of one core, no I/O'\nset logscale x\nset format x '10^{%L}'\nset xrange [1e3:*]\n"
           "set xlabel 'names in the table'\nset ylabel 'million answers a second'\nset yrange [0:*]\n"
           "plot " + ", ".join(f"${case} using 1:2 with linespoints lw 2 title '{titles[case]}'"
                               for case, rows in cases.items() if rows) + "\n")


def plot_visibility(results: Results) -> Iterator[Plot]:
    titles = {"socket": "kernel sockets, every worker", "lcore": "DPDK lcore behind TAP",
              "client_socket": "a client agent's kernel sockets", "client_lcore": "a client agent's lcore"}
    blocks, curves = "", []
    for key, title in titles.items():
        if key in results:
            samples = results[key]["samples_us"]
            step = max(1, len(samples) // 2000)
            # The tail is what matters: the axis is the share of changes that take longer.
            blocks += block(key, [(samples[i], 1 - i / len(samples))
                                  for i in range(0, len(samples), step)])
            curves.append(f'${key} using 1:2 with lines lw 2 title "{title}"')
    yield ("visibility", blocks + "set title 'From acknowledgement to the first new answer'\n"
           "set logscale xy\nset format y '%g'\nset xlabel 'microseconds'\n"
           "set ylabel 'share of changes that take longer'\nplot " + ", ".join(curves)
           + "\n")


def plot_socket(results: Results) -> Iterator[Plot]:
    order = [("echo", "echo (limit)"), ("lictor", "Lictor"), ("nsd", "NSD"), ("knot", "Knot DNS"),
             ("gdnsd", "gdnsd")]
    rows = [(label, results["servers"][key]["rate"] / 1000, results["servers"][key]["cpu_us"])
            for key, label in order if key in results["servers"]]
    yield ("socket", block("bars", [(f'"{label}"', rate, cpu) for label, rate, cpu in rows])
           + "set title 'Kernel sockets, one worker, the mix from 200 ports over loopback'\nset style data histogram\n"
           "set style fill solid 0.7\nset boxwidth 0.9\nset yrange [0:*]\nset y2range [0:*]\n"
           "set ylabel 'thousand answers a second'\nset y2label 'microseconds of CPU an answer'\n"
           "set y2tics\nset ytics nomirror\n"
           "plot $bars using 2:xtic(1) title 'answers a second', "
           "$bars using 3 axes x1y2 title 'CPU an answer'\n")


def plot_wire(results: Results) -> Iterator[Plot]:
    rows = [(f'"{name}"', wire["limit_rate"] / 1e6, wire["lictor_rate"] / 1e6)
            for name, wire in results["wires"].items()]
    yield ("wire", block("bars", rows) + "set title 'The same wire, one lcore, the everyday mix'\n"
           "set style data histogram\nset style fill solid 0.7\nset yrange [0:*]\n"
           "set ylabel 'million packets a second'\n"
           "plot $bars using 2:xtic(1) title 'testpmd 5tswap', $bars using 3 title 'Lictor'\n")


def plot_lossless(results: Results) -> Iterator[Plot]:
    cases = [case for case in results["cases"] if case["loads"]]
    script = (block("rates", [(f'"{case["name"]}"', case["rate"] / 1e6, f'"limit: {case["limit"]}"') for case in cases]) +
              f"set multiplot layout 1,2 title '{results['title']}' noenhanced\n"
              "set title 'Highest rate without loss'\nset ylabel 'million questions a second'\nset yrange [0:*]\n"
              f"set xrange [-0.6:{len(cases) - 0.4}]\nset offsets 0, 0, graph 0.12, 0\nset style fill solid 0.7\n"
              "set boxwidth 0.6\nplot $rates using 0:2:($0+1):xtic(1) with boxes lc variable notitle, "
              "$rates using 0:2:3 with labels offset 0,0.7 notitle\n"
              "set title 'Latency from when a question was due'\nset ylabel 'microseconds'\nset xlabel 'percentile'\n"
              "unset offsets\nset logscale xy\nset autoscale y\nset xrange [1:1e4]\nset key maxrows 3\n"
              "set xtics ('50' 2, '90' 10, '99' 100, '99.9' 1000, '99.99' 10000)\n")
    curves = []
    for color, case in enumerate(cases, 1):
        for dashes, (percent, trial) in zip((3, 2, 1), case["loads"].items()):
            script += block(f"c{color}{dashes}", [(100 / (100 - float(rank)), max(us, 0.1))
                                                  for rank, us in trial["latency_us"].items() if float(rank) < 100])
            curves.append(f"$c{color}{dashes} with lines lw 2 lc {color} dt {dashes} title '{case['name']}, {percent} %'")
    if curves:
        yield "lossless", script + "plot " + ", ".join(curves) + "\nunset multiplot\n"


def plot_gossip(gossip: Results) -> Iterator[Plot]:
    sizes = [row for row in gossip["rows"] if row["bench"] == "size"]
    titles = {"suspected_s": "somebody suspects it", "declared_s": "somebody declares it dead",
              "known_s": "all know"}
    yield ("gossip-detection", "".join(block(key, [(row["nodes"], row[key]) for row in sizes]) for key in titles) +
           "set title 'A node is killed: simulated seconds until'\nset logscale x\nset xlabel 'nodes'\n"
           "set ylabel 'seconds'\nset yrange [0:*]\n"
           "plot " + ", ".join(f"${key} using 1:2 with linespoints lw 2 title '{title}'"
                               for key, title in titles.items()) +
           f", {FIRST_PROBE_S + 1} with lines dt 2 title 'SWIM: e/(e-1) periods, and one for the probe', "
           f"{FIRST_PROBE_S + 1} + 4 * (log10(x) > 1 ? log10(x) : 1) with lines dt 2 "
           "title 'and the least time of suspicion'\n")
    stalled = [row for row in gossip["rows"] if row["bench"] == "stalled"]
    yield ("gossip-false", "".join(
        block(name, [(row["stalled"], max(row["blameless"], 0.5)) for row in stalled if row["variant"] == name])
        for name in GOSSIP_VARIANTS) +
           "set title 'Messages of some of 128 nodes stall: reports that others died, in 180 s'\n"
           "set logscale xy\nset xlabel 'nodes whose messages stall for 16 of 17 s'\nset ylabel 'reports (0 at 0.5)'\n"
           "plot " + ", ".join(f"${name} using 1:2 with linespoints lw 2 title '{title}'"
                               for name, title in GOSSIP_VARIANTS.items()) + "\n")
    kinds = {"packet_bytes_s": "packets", "stream_bytes_s": "exchanges of whole states"}
    yield ("gossip-bytes", "".join(block(key, [(row["nodes"], row[key]) for row in sizes]) for key in kinds) +
           "set title 'What a node sends while nothing changes'\nset logscale xy\nset xlabel 'nodes'\n"
           "set ylabel 'bytes a second'\n"
           "plot " + ", ".join(f"${key} using 1:2 with linespoints lw 2 title '{title}'"
                               for key, title in kinds.items()) + "\n")


PLOTS: dict[str, Callable[[Results], Iterator[Plot]]] = {
    "gossip": plot_gossip, "micro": plot_rate, "visibility": plot_visibility, "socket": plot_socket,
    "wire": plot_wire, "lossless": plot_lossless}


def draw(part: str, results: Results, folder: Path) -> None:
    """Writes a part's PNG files. A comparison keeps no raw results, so it has none."""
    if part not in PLOTS or "against" in results:
        return
    for name, script in PLOTS[part](results):
        width = 1300 if "multiplot" in script else 800
        head = f"set terminal pngcairo size {width},480\nset output '{name}.png'\nset grid y\nset key below\n"
        subprocess.run(["gnuplot"], input=head + script, text=True, check=True, cwd=folder)

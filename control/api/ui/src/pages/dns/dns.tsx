import { THIS_AGENT } from "../../api/client";
import { useLive } from "../../api/live";
import { polled } from "../../api/sources";
import { figure, hostPort, percent, plural, size } from "../../model/format";
import { Shares } from "../../parts/figures";
import { Mark } from "../../parts/icons";
import { Card, Facts, Heading } from "../../parts/layout";
import { Loaded } from "../../parts/loaded";
import { dropWords, isBackground, latest, lossesOf, sum, sumByName, type Report } from "./report";
import { Workers } from "./workers";

function DnsHeading({ Workers: workers, Ports, Node }: Report) {
  if (workers.length === 0) return <Heading title={`${Node} has no DNS workers`} />;
  const rate = `${plural(Math.round(sum(workers.map((worker) => latest(worker.Answered)))), "answer")} a second`;
  const busiest = percent(Math.max(...workers.map((worker) => latest(worker.Busy))));
  const lost = Math.round(sum(workers.flatMap(lossesOf).map(([, series]) => latest(series))));
  const rates = lost ? `${rate}, ${figure(lost)} dropped` : rate;
  const down = Ports.filter((port) => !port.Up).length;
  return (
    <Heading
      title={down ? `${plural(down, "port is", "ports are")} down, ${rates}` : rates}
      status={down ? "critical" : undefined}
    >
      The {workers.length > 1 ? `busiest of ${workers.length} workers` : "only worker"} on {Node} is{" "}
      {busiest} busy.
    </Heading>
  );
}

function PortLine({
  Name,
  Driver,
  Listen,
  Up,
  Losses,
  Problem,
  Conflict,
}: Report["Ports"][number]) {
  const notes = [
    !Name.startsWith(Driver) && Driver,
    Up ? "up" : "down",
    Losses > 0 && `lost ${plural(Losses, "time")}`,
    Problem,
    Conflict,
  ];
  const whileUp = Problem || Conflict ? "warning" : "passing";
  return (
    <div class="check">
      <Mark status={Up ? whileUp : "critical"} />
      <span>
        <strong>{Name}</strong> <span class="dim">{notes.filter(Boolean).join(" · ")}</span>
        {Listen.map(({ Address, Port }) => (
          <div>{hostPort(Address, Port)}</div>
        ))}
      </span>
    </div>
  );
}

const PortsCard = ({ Ports, Interfaces = [], TCP }: Report) => (
  <Card title="Ports">
    {Ports.map((port) => (
      <PortLine key={port.Name} {...port} />
    ))}
    {Interfaces.map(({ Name, XDP, Reason }) => (
      <p>
        <strong>{Name}</strong>{" "}
        <span class="dim">
          {XDP ? "AF_XDP" : "sockets"}
          {Reason && ` · ${Reason}`}
        </span>
      </p>
    ))}
    <Facts
      of={{
        UDP: Ports.length + Interfaces.length === 0 && "kernel sockets",
        "TCP connections": figure(TCP.Connections),
        "TCP answers": figure(TCP.Answered),
      }}
    />
  </Card>
);

interface CountedProps {
  title: string;
  recent: [string, number][];
  /** Since the start, by worker. */
  ever: number[];
  tint?: "warning";
}

const Counted = ({ title, recent, ever, tint }: CountedProps) => (
  <Card title={`${title}, last 2 minutes`}>
    {recent.length > 0 ? (
      <div class={tint}>
        <Shares of={recent} />
      </div>
    ) : (
      <p class="dim">None</p>
    )}
    <Facts of={{ "Since the start": figure(sum(ever)) }} />
  </Card>
);

function Figures(report: Report) {
  const { Workers: workers, Table } = report;
  const rcodes = sumByName(workers.map((worker) => worker.Rcodes));
  const drops = sumByName(workers.map((worker) => worker.Drops));
  return (
    <div class="cards">
      <Counted
        title="Answers"
        recent={rcodes.map(([name, count]) => [name.toUpperCase(), count])}
        ever={workers.map(({ Totals }) => Totals.Answered)}
      />
      <Counted
        title="Dropped"
        tint={drops.every(([reason]) => isBackground(reason)) ? undefined : "warning"}
        recent={drops.map(([reason, count]) => [dropWords(reason), count])}
        ever={workers.flatMap(({ Totals }) => Object.values(Totals.Drops))}
      />
      <PortsCard {...report} />
      <Card title="Table">
        <Facts
          of={{
            Names: figure(Table.Entries),
            Memory: size(Table.MemoryBytes),
            "Huge pages": Table.HugePages ? "yes" : "no",
            Updates: figure(Table.Commits),
            "Asked the slow path": figure(sum(workers.map(({ Totals }) => Totals.Slow))),
          }}
        />
      </Card>
    </div>
  );
}

export const Dns = () => (
  <Loaded
    live={useLive(polled<Report>("lictor/workers", 1000, THIS_AGENT))}
    what="this agent's figures"
  >
    {(report) => (
      <>
        <DnsHeading {...report} />
        {report.Workers.length > 0 && (
          <div class="stack">
            <Workers {...report} />
            <Figures {...report} />
            <p class="dim">
              <code>lictor top</code> lists the most frequent names and clients;{" "}
              <code>lictor capture</code> shows each question with the worker that took it.
            </p>
          </div>
        )}
      </>
    )}
  </Loaded>
);

import { THIS_AGENT } from "../../api/client";
import { useLive } from "../../api/live";
import { polled } from "../../api/sources";
import { figure, percent, plural, size } from "../../model/format";
import { Shares } from "../../parts/figures";
import { Mark } from "../../parts/icons";
import { Card, Facts, Heading } from "../../parts/layout";
import { Loaded } from "../../parts/loaded";
import { latest, sum, sumByName, type Report } from "./report";
import { Workers } from "./workers";

function DnsHeading({ Workers: workers, Ports, Node }: Report) {
  if (workers.length === 0) return <Heading title={`${Node} has no DNS workers`} />;
  const rate = `${plural(Math.round(sum(workers.map((worker) => latest(worker.Answered)))), "answer")} a second`;
  const busiest = percent(Math.max(...workers.map((worker) => latest(worker.Busy))));
  const down = Ports.filter((port) => !port.Up).length;
  return (
    <Heading
      title={down ? `${plural(down, "port is", "ports are")} down, ${rate}` : rate}
      status={down ? "critical" : undefined}
    >
      The {workers.length > 1 ? `busiest of ${workers.length} workers` : "only worker"} on {Node} is{" "}
      {busiest} busy.
    </Heading>
  );
}

function PortLine({ Name, Driver, Up, Losses, Problem, Conflict }: Report["Ports"][number]) {
  const notes = [
    Driver,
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
  return (
    <div class="cards">
      <Counted
        title="Answers"
        recent={rcodes.map(([name, count]) => [name.toUpperCase(), count])}
        ever={workers.map(({ Totals }) => Totals.Answered)}
      />
      <Counted
        title="Dropped"
        tint="warning"
        recent={sumByName(workers.map((worker) => worker.Drops))}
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
            <Workers workers={report.Workers} />
            <Figures {...report} />
          </div>
        )}
      </>
    )}
  </Loaded>
);

import { THIS_AGENT } from "../../api/client";
import { useLive } from "../../api/live";
import { polled } from "../../api/sources";
import { figure, hostPort, percent, plural, size } from "../../model/format";
import { Mark } from "../../parts/icons";
import { Card, Facts, Heading } from "../../parts/layout";
import { Loaded } from "../../parts/loaded";
import { Graph } from "./graph";
import {
  dropWords,
  latest,
  lossesOf,
  seriesByName,
  slowWords,
  sum,
  type Named,
  type Report,
} from "./report";
import { Top } from "./top";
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

const renamed = (all: Named[], words: (name: string) => string) =>
  all.map(([name, series]): Named => [words(name), series]);

function SlowPath({ Workers: workers, SlowPath: reasons }: Report) {
  const slow = sum(workers.flatMap((worker) => worker.Slow));
  const answered = sum(workers.flatMap((worker) => worker.Answered));
  return (
    <Card title={`${percent(slow / Math.max(1, slow, answered))} of questions leave the fast path`}>
      <Graph unit="questions" of={renamed(Object.entries(reasons), slowWords)} />
    </Card>
  );
}

function Graphs(report: Report) {
  const byName = (member: "Types" | "Rcodes" | "Drops") =>
    seriesByName(report.Workers.map((worker) => worker[member]));
  const totals = report.Workers.map(({ Totals }) => Totals);
  const dropped = sum(totals.flatMap(({ Drops }) => Object.values(Drops)));
  return (
    <div class="graphs">
      <Card title="Questions by type">
        <Graph
          unit="questions"
          of={byName("Types")}
          usual={["A", "AAAA", "SRV", "PTR", "TXT", "NAPTR"]}
        />
      </Card>
      <Card
        title={`Answers by response code, ${figure(sum(totals.map(({ Answered }) => Answered)))} since the start`}
      >
        <Graph
          unit="answers"
          of={renamed(byName("Rcodes"), (name) => name.toUpperCase())}
          usual={["NOERROR", "NXDOMAIN", "REFUSED", "SERVFAIL"]}
        />
      </Card>
      <SlowPath {...report} />
      <Card title={`Drops by reason, ${figure(dropped)} since the start`}>
        <Graph unit="drops" of={renamed(byName("Drops"), dropWords)} />
      </Card>
      <Top />
    </div>
  );
}

const TableCard = ({ Table }: Report) => (
  <Card title="Table">
    <Facts
      of={{
        Names: figure(Table.Entries),
        Memory: size(Table.MemoryBytes),
        "Huge pages": Table.HugePages ? "yes" : "no",
        Updates: figure(Table.Commits),
      }}
    />
  </Card>
);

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
            <Graphs {...report} />
            <Workers {...report} />
            <div class="graphs">
              <PortsCard {...report} />
              <TableCard {...report} />
            </div>
            <p class="dim">
              <code>lictor why NAME</code> explains an answer; <code>lictor capture</code> shows
              each question with the worker that took it.
            </p>
          </div>
        )}
      </>
    )}
  </Loaded>
);

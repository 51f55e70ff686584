import { figure, percent } from "../../model/format";
import {
  dropWords,
  latest,
  lossesOf,
  SECONDS,
  sum,
  sumByName,
  type Report,
  type Series,
  type Worker,
} from "./report";

const HEIGHT = 40;

interface PlotProps {
  series: Series;
  top: number;
  kind: "rate" | "busy" | "drops";
  label: string;
}

/** The newest value is at the right edge, so a young agent's plot grows from there. */
function Plot({ series, top, kind, label }: PlotProps) {
  const left = SECONDS - series.length;
  const points = series
    .map((value, i) => `${left + i},${(HEIGHT * (1 - value / top)).toFixed(1)}`)
    .join(" ");
  return (
    <svg
      class={`plot ${kind}`}
      viewBox={`0 0 ${SECONDS - 1} ${HEIGHT}`}
      preserveAspectRatio="none"
      role="img"
    >
      <title>{label}</title>
      <polygon points={`${left},${HEIGHT} ${points} ${SECONDS - 1},${HEIGHT}`} />
      <polyline points={points} />
    </svg>
  );
}

const peak = (series: Series) => Math.max(0, ...series);

/** "75 % NOERROR · 25 % NXDOMAIN" */
function mixOf(worker: Worker): string {
  const rcodes = sumByName([worker.Rcodes]);
  const all = sum(rcodes.map(([, count]) => count));
  return rcodes
    .map(([name, count]) =>
      `${percent(count / all)} ${name.toUpperCase()}`.replaceAll(" ", "\u00a0"),
    )
    .join(" · ");
}

const WorkerRow = ({ worker, ports, top }: { worker: Worker; ports: string[]; top: number }) => (
  <li>
    <div class="worker">
      <div class="label">
        <strong>{worker.Name}</strong>
        {ports.length > 0 && ` on ${ports.join(", ")}`}
        <div class="dim mix">{mixOf(worker) || "no answers"}</div>
      </div>
      <Plot
        kind="rate"
        series={worker.Answered}
        top={top}
        label={`Up to ${figure(peak(worker.Answered))} answers a second`}
      />
      <span class="now">
        {figure(latest(worker.Answered))}
        <small>/s</small>
        <small class="peak">peak {figure(peak(worker.Answered))}</small>
      </span>
      <Plot
        kind="busy"
        series={worker.Busy}
        top={1}
        label={`Up to ${percent(peak(worker.Busy))} busy`}
      />
      <span class="now">{percent(latest(worker.Busy))}</span>
    </div>
    {lossesOf(worker).map(([reason, series]) => (
      <div key={reason} class="worker tinted warning">
        <div class="label">
          {figure(sum(series))} dropped: {dropWords(reason)}
        </div>
        <Plot
          kind="drops"
          series={series}
          top={peak(series) || 1}
          label={`Up to ${figure(peak(series))} drops a second`}
        />
        <span class="now">
          {figure(latest(series))}
          <small>/s</small>
        </span>
      </div>
    ))}
  </li>
);

/** All rates share one scale, so that an uneven spread over the workers shows. */
export function Workers({ Workers: workers, Ports }: Report) {
  const portsOf = ({ Name }: Worker) =>
    Ports.filter((port) => port.Workers.includes(Name)).map((port) => port.Name);
  const top = Math.max(1, ...workers.map((worker) => peak(worker.Answered)));
  return (
    <div class="panel workers">
      <div class="worker head" aria-hidden="true">
        <span>Worker</span>
        <span>Answers a second, last 2 minutes</span>
        <span />
        <span>Busy</span>
      </div>
      <ul aria-label="Workers">
        {workers.map((worker) => (
          <WorkerRow key={worker.Name} worker={worker} ports={portsOf(worker)} top={top} />
        ))}
      </ul>
    </div>
  );
}

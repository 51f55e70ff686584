import { figure, percent } from "../../model/format";
import { latest, SECONDS, sum, type Series, type Worker } from "./report";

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

const WorkerRow = ({ worker, top }: { worker: Worker; top: number }) => (
  <li>
    <div class="worker">
      <div class="label">
        <strong>{worker.Name}</strong>
        <div class="dim">peak {figure(peak(worker.Answered))}</div>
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
      </span>
      <Plot
        kind="busy"
        series={worker.Busy}
        top={1}
        label={`Up to ${percent(peak(worker.Busy))} busy`}
      />
      <span class="now">{percent(latest(worker.Busy))}</span>
    </div>
    {Object.entries(worker.Drops).map(([reason, series]) => (
      <div key={reason} class="worker tinted warning">
        <div class="label">
          {figure(sum(series))} dropped: {reason.replaceAll("_", " ")}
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
export function Workers({ workers }: { workers: Worker[] }) {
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
          <WorkerRow key={worker.Name} worker={worker} top={top} />
        ))}
      </ul>
    </div>
  );
}

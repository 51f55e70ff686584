import { figure, percent } from "../../model/format";
import { addSeries, latest, SECONDS, sum, type Named } from "./report";

const HEIGHT = 100;
const COLOURS = 7;

/** The next of 2, 4, 6, 10, 20 and so on, whose halves are round, too. */
function roundUp(value: number): number {
  const power = 10 ** Math.floor(Math.log10(Math.max(1, value)));
  return power * ([2, 4, 6, 10].find((step) => step * power >= value) ?? 10);
}

const tick = (n: number) => (n >= 1e6 ? `${n / 1e6} M` : n >= 1e3 ? `${n / 1e3} k` : String(n));

function outline(series: number[], top: number): string[] {
  const left = SECONDS - series.length;
  return series.map((value, i) => `${left + i},${(HEIGHT * (1 - value / top)).toFixed(1)}`);
}

interface GraphProps {
  /** What is counted, such as "questions". */
  unit: string;
  of: Named[];
  /** Names whose colours are always the first ones. */
  usual?: string[];
}

function Legend({ of, colourOf }: { of: Named[]; colourOf: (name: string) => string }) {
  const all = sum(of.map(([, series]) => sum(series)));
  return (
    <ul class="legend">
      {of.map(([name, series]) => (
        <li key={name} class={colourOf(name)}>
          {name} <strong>{figure(latest(series))}/s</strong>{" "}
          <span class="dim">{percent(sum(series) / (all || 1))}</span>
        </li>
      ))}
    </ul>
  );
}

/** Rates over the last two minutes, stacked. The legend has each one's last value and its share. */
export function Graph({ unit, of, usual = [] }: GraphProps) {
  const order = [...new Set([...usual, ...of.map(([name]) => name)])];
  const colourOf = (name: string) => `series-${order.indexOf(name) % COLOURS}`;
  const stacked = of.map((_, i) => addSeries(of.slice(0, i + 1).map(([, series]) => series)));
  const peak = Math.max(0, ...(stacked.at(-1) ?? []));
  const top = roundUp(peak);
  return (
    <div class="graph">
      <div class="y-axis" aria-hidden="true">
        {[top, top / 2, 0].map((value) => (
          <span>{tick(value)}/s</span>
        ))}
      </div>
      <svg viewBox={`0 0 ${SECONDS - 1} ${HEIGHT}`} preserveAspectRatio="none" role="img">
        <title>{`Up to ${figure(peak)} ${unit} a second`}</title>
        <path
          class="grid"
          d={[0, HEIGHT / 2, HEIGHT].map((y) => `M0 ${y}H${SECONDS - 1}`).join("")}
        />
        {of.map(([name], i) => {
          const upper = stacked[i] ?? [];
          const lower = stacked[i - 1] ?? upper.map(() => 0);
          const points = [...outline(upper, top), ...outline(lower, top).reverse()];
          return <polygon key={name} class={colourOf(name)} points={points.join(" ")} />;
        })}
      </svg>
      <div class="x-axis" aria-hidden="true">
        <span>2 min ago</span>
        <span>1 min ago</span>
        <span>now</span>
      </div>
      {of.length > 0 ? <Legend of={of} colourOf={colourOf} /> : <p class="legend dim">None</p>}
    </div>
  );
}

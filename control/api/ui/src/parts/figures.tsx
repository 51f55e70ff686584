import type { Counts } from "../model/catalog";
import { duration, figure } from "../model/format";
import { total } from "../model/health";
import { useNow } from "../state/clock";

export function Age({ since }: { since: number }) {
  const time = new Date(since).toISOString();
  return (
    <time dateTime={time} title={`Since ${time.slice(0, 19).replace("T", " ")} UTC`}>
      {duration(useNow() - since)}
    </time>
  );
}

export function HealthBar({ counts }: { counts: Counts }) {
  const { Critical = 0, Warning = 0, Passing = 0 } = counts;
  if (total(counts) === 0) return <>none</>;
  return (
    <>
      <span class="bar">
        {Critical > 0 && <span class="critical" style={{ flexGrow: Critical }} />}
        {Warning > 0 && <span class="warning" style={{ flexGrow: Warning }} />}
        {Passing > 0 && <span class="passing" style={{ flexGrow: Passing }} />}
      </span>
      <span
        class={Passing + Warning === 0 ? "count tinted critical" : "count"}
      >{`${Passing}/${total(counts)}`}</span>
    </>
  );
}

/** Counts, each with a bar for its share of their sum. */
export function Shares({ of }: { of: [name: string, count: number][] }) {
  const sum = of.reduce((sum, [, count]) => sum + count, 0);
  return (
    <dl class="shares">
      {of.map(([name, count]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd class="bar">{count > 0 && <span style={{ width: `${(100 * count) / sum}%` }} />}</dd>
          <dd>{figure(count)}</dd>
        </div>
      ))}
    </dl>
  );
}

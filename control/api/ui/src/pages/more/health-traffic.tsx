import { THIS_AGENT } from "../../api/client";
import { useLive } from "../../api/live";
import { polled } from "../../api/sources";
import { plural } from "../../model/format";
import { Shares } from "../../parts/figures";
import { Card, Heading } from "../../parts/layout";
import { Loaded } from "../../parts/loaded";
import { trailToMore } from "./collection";

interface Histogram {
  Name: string;
  Count: number;
  Mean: number;
  Max: number;
  /** Cumulative. */
  Buckets: { UpTo: number; Count: number }[];
}

interface Metrics {
  Samples: Histogram[];
  Gauges: { Name: string; Value: number }[];
}

const find = <T extends { Name: string }>(metrics: T[], name: string) =>
  metrics.find(({ Name }) => Name === `lictor.health.${name}`);

/** From the first bucket in use to the last. */
function bucketsInUse({ Buckets, Count }: Histogram): [string, number][] {
  return [...Buckets, { UpTo: Infinity, Count }].flatMap((bucket, i): [string, number][] => {
    const before = Buckets[i - 1]?.Count ?? 0;
    const name = bucket.UpTo === Infinity ? "longer" : `up to ${bucket.UpTo} ms`;
    return bucket.Count > 0 && before < Count ? [[name, bucket.Count - before]] : [];
  });
}

function Edges({ Samples, Gauges }: Metrics) {
  const times = find(Samples, "edge_to_answer");
  const held = find(Gauges, "panic_held")?.Value ?? 0;
  return (
    <>
      <Heading
        title={
          times?.Count
            ? `A change of health reaches DNS in ${times.Mean.toFixed(1)} ms`
            : "No change of health yet"
        }
        trail={trailToMore()}
      >
        {times?.Count
          ? `That is the mean, from the heartbeat or probe to this agent's answers. The longest took ${times.Max.toFixed(1)} ms.`
          : "No heartbeat or data-plane probe has changed a check of this agent."}
      </Heading>
      <div class="stack">
        {held > 0 && (
          <p class="notice critical">
            <code>dataplane.panic_share</code> keeps {plural(held, "failed check")} of{" "}
            {plural(find(Gauges, "panic_services")?.Value ?? 0, "service")} in answers.
          </p>
        )}
        {times && times.Count > 0 && (
          <Card title="Time from edge to answer">
            <Shares of={bucketsInUse(times)} />
          </Card>
        )}
      </div>
    </>
  );
}

export const HealthTraffic = () => (
  <Loaded
    live={useLive(polled<Metrics>("agent/metrics", 2000, THIS_AGENT))}
    what="this agent's figures"
  >
    {(metrics) => <Edges {...metrics} />}
  </Loaded>
);

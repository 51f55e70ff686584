// The most frequent names and clients, which the agent finds by sampling its questions.
import { useLayoutEffect, useState } from "preact/hooks";
import { THIS_AGENT, type ApiError } from "../../api/client";
import { useLive } from "../../api/live";
import { polled } from "../../api/sources";
import { Shares } from "../../parts/figures";
import { Card } from "../../parts/layout";
import { LoginLink } from "../../parts/loaded";

type Ranking = { Name: string; Queries: number }[];

const SURVEY_S = 3;
const SURVEY = polled<{ Names: Ranking; Clients: Ranking }>("lictor/top", 0, {
  query: { ...THIS_AGENT.query, duration: `${SURVEY_S}s`, limit: 8 },
});

function Ranked({ title, of, error }: { title: string; of?: Ranking; error?: ApiError }) {
  return (
    <Card title={`${title}, last ${SURVEY_S} seconds`}>
      {of?.length ? (
        <Shares of={of.map(({ Name, Queries }) => [Name, Queries])} />
      ) : (
        <p class="dim">{error?.message ?? (of ? "None" : "Counting…")}</p>
      )}
    </Card>
  );
}

function Rankings({ onRefused }: { onRefused: (error: ApiError) => void }) {
  const { reading, error } = useLive(SURVEY);
  useLayoutEffect(() => {
    if (error?.status === 403) onRefused(error);
  }, [error]);
  return (
    <>
      <Ranked title="Top names" of={reading?.value.Names} error={error} />
      <Ranked title="Top clients" of={reading?.value.Clients} error={error} />
    </>
  );
}

/** A token without the right asks once, so that refusals do not fill the agent's log. */
export function Top() {
  const [refusal, setRefusal] = useState<ApiError>();
  if (!refusal) return <Rankings onRefused={setRefusal} />;
  return (
    <Card title="Top names and clients">
      <p class="dim">
        {refusal.message} <LoginLink />
      </p>
    </Card>
  );
}

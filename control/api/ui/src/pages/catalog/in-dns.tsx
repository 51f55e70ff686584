// How this agent's DNS answers for a service.
import { dnsSettings, type DnsSettings } from "../../api/agent";
import { call, otherDatacenter } from "../../api/client";
import { useValue } from "../../api/live";
import type { Instance } from "../../model/catalog";
import { figure, plural, shellWord } from "../../model/format";
import { Command } from "../../parts/copy";
import { useAction } from "../../parts/forms";
import { Card, Facts } from "../../parts/layout";
import { Problem } from "../../parts/loaded";

const TAGS_MAX = 12;

interface Explanation {
  Verdict: string;
  Answers: { Data: string }[];
  Notes: string[];
}

const isLabel = (name: string) => /^\w[\w-]{0,62}$/.test(name);

const dnsName = (prefix: string, { Domain }: DnsSettings) =>
  [prefix, otherDatacenter(), Domain].filter(Boolean).join(".");

/** @param prefix such as "web.service". */
export function Dig({ prefix, type }: { prefix: string; type: string }) {
  const settings = useValue(dnsSettings());
  if (!settings) return null;
  const [listener] = settings.Listen;
  if (!listener) return <p class="dim">This agent does not serve DNS.</p>;
  const isWildcard = listener.Address === "0.0.0.0" || listener.Address === "::";
  const host = isWildcard ? location.hostname.replace(/[[\]]/g, "") : listener.Address;
  const name = (/^\w/.test(prefix) ? "" : "-q ") + shellWord(dnsName(prefix, settings));
  return <Command line={`dig @${host} -p ${listener.Port} ${name} ${type}`} />;
}

function RealAnswer({ name }: { name: string }) {
  const { run, result, error } = useAction<Explanation>();
  const ask = () =>
    call<Explanation>(`lictor/why/${encodeURIComponent(name)}`, {
      query: { type: "SRV", dc: undefined },
    });
  return (
    <>
      <div class="actions">
        <button onClick={() => run(ask)}>Ask now</button>
      </div>
      <Problem error={error} />
      <div class="result" role="status">
        {result && (
          <>
            <p>{result.Verdict}</p>
            {result.Answers.length > 0 && (
              <pre tabIndex={0}>{result.Answers.map(({ Data }) => Data).join("\n")}</pre>
            )}
            {result.Notes.map((note) => (
              <p class="dim">{note}</p>
            ))}
          </>
        )}
      </div>
    </>
  );
}

function describe(
  answered: number,
  all: number,
  { OnlyPassing, UDPAnswerLimit }: DnsSettings,
): string {
  const reason = OnlyPassing
    ? "Failing ones and those with warnings are left out."
    : "Failing ones are left out.";
  if (answered === 0) return `has no instance to answer with. ${reason}`;
  const share = answered < all ? `${figure(answered)} of ` : "";
  const limit =
    answered > UDPAnswerLimit ? `, ${UDPAnswerLimit} at a time over UDP without EDNS` : "";
  return `answers with ${share}${plural(all, "instance")}${limit}. ${share && reason}`;
}

export function InDns({ service, instances }: { service: string; instances: Instance[] }) {
  const settings = useValue(dnsSettings(service));
  if (!settings) return null;
  if (!isLabel(service)) {
    return (
      <Card title="In DNS">
        <p>Clients may not find this name. A DNS label has up to 63 letters, digits and hyphens.</p>
      </Card>
    );
  }
  const name = dnsName(`${service}.service`, settings);
  const answered = instances.filter(
    ({ Status }) => Status === "passing" || (Status === "warning" && !settings.OnlyPassing),
  );
  const tags = [...new Set(instances.flatMap(({ Tags }) => Tags))]
    .filter(isLabel)
    .sort()
    .slice(0, TAGS_MAX);
  const countWith = (tag: string) => answered.filter(({ Tags }) => Tags.includes(tag)).length;
  return (
    <>
      <Card title="In DNS">
        <p>
          <code>{name}</code> {describe(answered.length, instances.length, settings)}
        </p>
        <Dig prefix={`${service}.service`} type="SRV" />
        <Facts
          of={{
            TTL: `${settings.TTL} s`,
            "Addresses in an answer": settings.ARecordLimit > 0 && `up to ${settings.ARecordLimit}`,
          }}
        />
        <RealAnswer name={name} />
      </Card>
      {tags.length > 0 && (
        <Card title="Answered by tag">
          <Facts
            of={Object.fromEntries(tags.map((tag) => [`${tag}.${service}`, countWith(tag)]))}
          />
        </Card>
      )}
    </>
  );
}

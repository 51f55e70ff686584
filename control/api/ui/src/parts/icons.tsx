import { CONDITION_WORDS, type Condition } from "../model/health";

const OUTLINES = {
  services: "M2.5 4h11M2.5 8h11M2.5 12h11",
  nodes: "M2.5 2.5h11v4.5h-11zM2.5 9h11v4.5h-11zM5 4.75h.01M5 11.25h.01",
  keys: "M7.3 8.7l6-6M11.5 4.5l2 2M8 11a3 3 0 1 1-6 0 3 3 0 0 1 6 0",
  dns: "M1.5 8.5h2.5l2.5-5.5 3 10 2.2-4.5h2.8",
  cluster: "M8 1.8l5.4 3.1v6.2L8 14.2l-5.4-3.1V4.9z",
  more: "M2.7 8h.6M7.7 8h.6M12.7 8h.6",
  folder: "M2 3.5h4l1.5 2H14v7H2z",
  file: "M4 2h5l3 3v9H4zM9 2v3h3",
  up: "M8 13V3M4 7l4-4 4 4",
  chevron: "M6 4l4 4-4 4",
};

export type IconName = keyof typeof OUTLINES;

export const Icon = ({ name }: { name: IconName }) => (
  <svg class={`icon icon-${name}`} viewBox="0 0 16 16" aria-hidden="true">
    <path d={OUTLINES[name]} />
  </svg>
);

const SIGNS = {
  critical: "M5.5 5.5l5 5m0-5l-5 5",
  down: "M5.5 5.5l5 5m0-5l-5 5",
  degraded: "M8 2.5a5.5 5.5 0 0 0 0 11z",
  warning: "M8 6v3.2M8 11.8v.01",
  passing: "M3.5 8.5l3 3 6-7",
};

/** Health as shape, colour and word. */
export const Mark = ({
  status,
  label = CONDITION_WORDS[status],
}: {
  status: Condition;
  label?: string;
}) => (
  <svg
    class={`icon mark ${status}`}
    viewBox="0 0 16 16"
    role="img"
    aria-label={label}
    aria-hidden={!label}
  >
    {status === "degraded" && <circle cx="8" cy="8" r="5.7" />}
    {(status === "critical" || status === "down") && (
      <rect class="shape" x="2" y="2" width="12" height="12" rx="3" />
    )}
    {status === "warning" && <path class="shape" d="M8 2l6.5 11.5h-13z" />}
    <path d={SIGNS[status]} />
  </svg>
);

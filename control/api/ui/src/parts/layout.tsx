import type { ComponentChildren } from "preact";
import { useLayoutEffect } from "preact/hooks";
import type { Condition } from "../model/health";
import { Mark } from "./icons";

const LONG_TITLE = 60;

export type Trail = [label: string, link: string][];

interface HeadingProps {
  title: string;
  status?: Condition;
  trail?: Trail;
  children?: ComponentChildren;
}

/** A page's answer, and below it a sentence of detail. */
export function Heading({ title, status, trail, children }: HeadingProps) {
  useLayoutEffect(() => {
    document.title = `${title} · Lictor`;
  }, [title]);
  return (
    <header class="heading">
      {trail && (
        <nav class="trail" aria-label="Breadcrumb">
          {trail.map(([label, link]) => (
            <a href={link}>{label}</a>
          ))}
        </nav>
      )}
      <h1 id="title" class={title.length > LONG_TITLE ? "long" : undefined}>
        {status && <Mark status={status} />}
        {title}
      </h1>
      {children && <p>{children}</p>}
    </header>
  );
}

interface TitledProps {
  title: string;
  children?: ComponentChildren;
}

export const Card = ({ title, children }: TitledProps) => (
  <section class="panel card">
    <h2>{title}</h2>
    {children}
  </section>
);

export const Section = ({ title, children }: TitledProps) => (
  <section class="section">
    <h2>{title}</h2>
    {children}
  </section>
);

export const Empty = ({ title, children }: TitledProps) => (
  <div class="panel empty">
    <h2>{title}</h2>
    {children}
  </div>
);

export const Columns = ({
  side,
  children,
}: {
  side: ComponentChildren;
  children: ComponentChildren;
}) => (
  <div class={side ? "columns" : undefined}>
    <div class="stack">{children}</div>
    {side && <div class="stack">{side}</div>}
  </div>
);

/** Names with their values; empty ones are left out. */
export const Facts = ({ of }: { of: Record<string, ComponentChildren> | null }) => (
  <dl class="facts">
    {Object.entries(of ?? {})
      .filter(([, value]) => value || value === 0)
      .map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
  </dl>
);

interface TableProps {
  label: string;
  head: string[];
  rows: ComponentChildren[][];
}

export const Table = ({ label, head, rows }: TableProps) => (
  <div class="panel scrolls" role="group" aria-label={label} tabIndex={0}>
    <table>
      <thead>
        <tr>
          {head.map((name) => (
            <th>{name}</th>
          ))}
        </tr>
      </thead>
      <tbody>
        {rows.map((cells) => (
          <tr>
            {cells.map((cell) => (
              <td>{cell}</td>
            ))}
          </tr>
        ))}
      </tbody>
    </table>
  </div>
);

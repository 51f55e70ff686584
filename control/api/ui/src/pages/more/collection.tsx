// The shape of most pages under More: a count, a list that opens in place, forms beside it.
import type { ComponentChildren } from "preact";
import { useLive } from "../../api/live";
import type { Source } from "../../api/sources";
import { plural } from "../../model/format";
import { Disclosures, type Item } from "../../parts/disclosures";
import { Columns, Empty, Heading, type Trail } from "../../parts/layout";
import { Loaded, MaybeHidden } from "../../parts/loaded";
import { href, route } from "../../state/router";

export const trailToMore = (): Trail => [["More", href("more")]];

interface CollectionProps<T> {
  source: Source<T[]>;
  one: string;
  many?: string;
  /** Shown while there are none: what they are for, and how to make one. */
  purpose: string;
  hint?: ComponentChildren;
  item: (value: T) => Item;
  isSorted?: boolean;
  children?: ComponentChildren;
}

export function Collection<T>({
  source,
  one,
  many = `${one}s`,
  purpose,
  hint,
  item,
  isSorted,
  children,
}: CollectionProps<T>) {
  return (
    <Loaded live={useLive(source)} what={many}>
      {(values) => (
        <>
          <Heading
            title={values.length > 0 ? plural(values.length, one, many) : `No ${many}`}
            trail={trailToMore()}
          />
          <Columns side={children}>
            {values.length === 0 ? (
              <Empty title={purpose}>
                {hint}
                <MaybeHidden />
              </Empty>
            ) : (
              <Disclosures
                items={values.map(item)}
                linked={route.value.name}
                searchLabel={`Search ${many}`}
                isSorted={isSorted}
              />
            )}
          </Columns>
        </>
      )}
    </Loaded>
  );
}

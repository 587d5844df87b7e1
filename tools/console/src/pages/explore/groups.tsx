// Statements by predicate. Long lists are folded; of resources with very many statements each predicate is read when it is opened.
import { Fragment } from "preact";
import { useState } from "preact/hooks";
import { linkTo } from "../../router";
import { count } from "../../ui/format";
import { shorten } from "../../ui/prefixes";
import { Rest, useAsk, usePages, type Pages } from "./ask";
import { groupBy } from "./group";
import { labelPredicates } from "./labels";
import { Name } from "./name";
import type { BlankNodes } from "./nested";
import { Held, type Holders } from "./holders";
import { merged, sizes, statements, type Direction, type Statement } from "./statements";
import { Value } from "./value";

const shownAtFirst = 8;
const pageSize = 100;

interface Props {
  iri: string;
  direction: Direction;
  first: Pages<Statement>; // The first of all its statements, and whether there are more.
  blanks?: BlankNodes;
  holders?: Holders;
  oneGraph: boolean; // Then it need not be said at each.
}

export function Groups({ first, ...of }: Props) {
  const { iri, direction } = of;
  const counts = useAsk(async (options) => (first.more ? sizes(iri, direction, options) : undefined), [iri, direction, first.more]);
  const known = groupBy(merged(first.rows), (one) => one.predicate);
  const sized = counts.rows[0];
  const predicates = inOrder([...(sized ?? known).keys()]);
  return (
    <>
      <dl class="groups">
        {predicates.map((predicate) => (
          <Group
            key={predicate}
            {...of}
            predicate={predicate}
            known={known.get(predicate) ?? []}
            total={sized?.get(predicate) ?? (first.more ? undefined : known.get(predicate)?.length)}
          />
        ))}
      </dl>
      {first.state === "failed" && <Rest pages={first} what="statements" />}
      {counts.state === "failed" && <Rest pages={counts} what="numbers of statements" />}
    </>
  );
}

const first = ["http://www.w3.org/1999/02/22-rdf-syntax-ns#type", ...labelPredicates, "http://www.w3.org/2000/01/rdf-schema#comment"];

// What a thing is and what it is called, then the rest as it is read: by name, so that it is found in the same place of every resource.
function inOrder(predicates: string[]): string[] {
  const rank = (iri: string) => (first.includes(iri) ? first.indexOf(iri) : first.length);
  return predicates.sort((a, b) => rank(a) - rank(b) || (shorten(a) < shorten(b) ? -1 : 1));
}

interface GroupProps extends Omit<Props, "first"> {
  predicate: string;
  known: Statement[];
  total: number | undefined; // Undefined: not counted, there may be more than are known.
}

function Group({ known, total, ...of }: GroupProps) {
  const [open, setOpen] = useState(false);
  const complete = total !== undefined && known.length >= total;
  const folded = known.slice(0, shownAtFirst);
  const hidden = total === undefined ? undefined : total - folded.length;
  const many = total === undefined ? `more than ${count(known.length)}` : count(total);
  return (
    <div class="group">
      <dt>
        <Name iri={of.predicate} />
        {(total ?? 2) > 1 && <span class="number">{many}</span>}
      </dt>
      <dd>
        {open && !complete ? <Paged {...of} /> : <List statements={open ? known : folded} {...of} />}
        {hidden !== 0 && (
          <button class="quiet fold" aria-expanded={open} onClick={() => setOpen(!open)}>
            {open ? "Show fewer" : hidden === undefined ? "Show more" : `Show ${folded.length ? `${count(hidden)} more` : `all ${count(hidden)}`}`}
          </button>
        )}
      </dd>
    </div>
  );
}

function Paged(of: Omit<GroupProps, "known" | "total">) {
  const pages = usePages(
    (from, limit, options) => statements(of.iri, of.direction, of.predicate, from, limit, options), pageSize, [of.iri, of.direction, of.predicate],
  );
  return (
    <>
      <List statements={merged(pages.rows)} {...of} />
      <Rest pages={pages} what="values" />
    </>
  );
}

function List({ statements, blanks, holders, oneGraph }: { statements: Statement[] } & Pick<Props, "blanks" | "holders" | "oneGraph">) {
  return (
    <ul class="plain">
      {statements.map(({ other, graphs }, at) => (
        <li key={at}>
          {holders && other.type === "bnode" ? <Held node={other.value} holders={holders} /> : <Value term={other} blanks={blanks} />}
          {!oneGraph && (
            <span class="graphs">
              {" in "}
              {graphs.map((graph, index) => (
                <Fragment key={graph}>
                  {index > 0 && ", "}
                  {graph ? <Name iri={graph} to={linkTo("explore", { graph })} /> : "the default graph"}
                </Fragment>
              ))}
            </span>
          )}
        </li>
      ))}
    </ul>
  );
}

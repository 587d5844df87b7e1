// Lists the user's browser logins, or those of all users for an admin, with a button that ends one.
import { useRef, useState } from "preact/hooks";
import { send } from "../../api/http";
import { count } from "../../ui/format";
import { messageOf, Notice } from "../../ui/notice";
import { PolledSection } from "./polled_section";
import type { BrowserLogin } from "./protection_api";
import { Cell, Row, Table } from "./table";
import { capital, moment, nodes } from "./text";

const columns = [{ title: "User" }, { title: "From" }, { title: "Browser" }, { title: "Begun" }, { title: "Ends" }, { title: "End", hidden: true }];

export function Logins({ everyMs, rowsMax }: { everyMs: number; rowsMax: number }) {
  const [said, setSaid] = useState<{ text: string; kind: "info" | "good" | "error" }>();
  const [changes, setChanges] = useState(0);
  const outcome = useRef<HTMLDivElement>(null);
  const end = async ({ id, user }: BrowserLogin) => {
    outcome.current?.focus(); // The button goes with its row.
    try {
      const { unconfirmed } = (await (await send("DELETE", `/logins/${encodeURIComponent(id)}`)).json()) as { unconfirmed: number[] };
      const late = unconfirmed.length > 0 ? ` ${capital(nodes(unconfirmed))} did not confirm that in time.` : "";
      setSaid({ text: `The login of ${user} has ended.${late}`, kind: late ? "info" : "good" });
    } catch (failed) {
      setSaid({ text: messageOf(failed), kind: "error" });
    }
    setChanges((before) => before + 1);
  };
  const show = ({ logins }: { logins: BrowserLogin[] }) =>
    logins.length === 0 ? <p class="soft">No browser is logged in.</p> : (
      <>
        <Table label="Browser logins" columns={columns}>
          {logins.slice(-rowsMax).reverse().map((one) => (
            <Row key={one.id}>
              <Cell title="User"><span class="breaks">{one.user}</span></Cell>
              <Cell title="From">{one.from}</Cell>
              <Cell title="Browser" wide><small class="breaks">{one.agent}</small></Cell>
              <Cell title="Begun">{moment(one.begun)}</Cell>
              <Cell title="Ends">{moment(one.ends)}</Cell>
              <Cell><button aria-label={`End the login of ${one.user} from ${moment(one.begun)}`} onClick={() => end(one)}>End</button></Cell>
            </Row>
          ))}
        </Table>
        {logins.length > rowsMax && <p class="soft">These are the newest {count(rowsMax)} of {count(logins.length)}. <code>quadraft user logins</code> lists all.</p>}
      </>
    );
  return (
    <>
      <PolledSection id="logins" title="Browser logins" path="/logins" everyMs={everyMs} version={changes} show={show} />
      <div ref={outcome} tabIndex={-1}>{said && <Notice kind={said.kind}>{said.text}</Notice>}</div>
    </>
  );
}

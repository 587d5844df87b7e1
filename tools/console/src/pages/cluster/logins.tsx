// Lists the user's browser logins, or those of all users for an admin, with a button that ends one.
import { send } from "../../api/http";
import type * as api from "../../api/types";
import { ActionButton, changes, type Action } from "../../ui/action";
import { count } from "../../ui/format";
import { PolledSection } from "./polled_section";
import { Cell, Row, Table } from "./table";
import { capital, moment, nodes } from "./text";

const columns = [{ title: "User" }, { title: "From" }, { title: "Browser" }, { title: "Begun" }, { title: "Ends" }, { title: "End", hidden: true }];

function end({ id, user, begun }: api.BrowserLogin): Action {
  return {
    verb: "End",
    title: `End the login of ${user} from ${moment(begun)}`,
    preview: () => ({ effects: ["That browser must log in again, and its open streams end."] }),
    run: async () => {
      const { unconfirmed } = (await (await send("DELETE", `/logins/${encodeURIComponent(id)}`)).json()) as api.LoginEnded;
      return `The login of ${user} has ended.${unconfirmed.length > 0 ? ` ${capital(nodes(unconfirmed))} did not confirm that in time.` : ""}`;
    },
  };
}

export function Logins({ everyMs, rowsMax }: { everyMs: number; rowsMax: number }) {
  const show = ({ logins }: api.BrowserLogins) =>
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
              <Cell><div class="buttons-cell"><ActionButton needs="see" action={end(one)} /></div></Cell>
            </Row>
          ))}
        </Table>
        {logins.length > rowsMax && <p class="soft">These are the newest {count(rowsMax)} of {count(logins.length)}. <code>quadraft user logins</code> lists all.</p>}
      </>
    );
  return <PolledSection id="logins" title="Browser logins" path="/logins" everyMs={everyMs} version={changes.value} show={show} />;
}

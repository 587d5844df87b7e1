// Lists the users, groups and access tokens with their grants, and has the buttons that change them.
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { may, who } from "../../api/session";
import type * as api from "../../api/types";
import { ActionButton, changes, type Action } from "../../ui/action";
import { count } from "../../ui/format";
import { Notice } from "../../ui/notice";
import { usePoll } from "../../ui/poll";
import { Missing, NeedsRight, Waiting } from "../cluster/missing";
import { Cell, Row, Table } from "../cluster/table";
import { capital, day } from "../cluster/text";
import { addGroup, addToken, addUser, changeAccount, membersOf, removeAccount } from "./account_actions";
import { readDirectory, type Directory, type Kind } from "./accounts_api";
import { giveGrant, revokeGrant } from "./grant_actions";

const everyMs = 10_000;
const timeoutMs = 10_000;
const rowsMax = 100;
const namedMembersMax = 5;

export function Accounts() {
  const allowed = may("admin");
  const { value: directory, error } = usePoll(async (ended) => (allowed ? readDirectory(ended, timeoutMs) : undefined), everyMs, [allowed, changes.value]);
  const [filter, setFilter] = useState("");
  if (!allowed) return <NeedsRight what="accounts" right="admin" />;
  if (error) return <Missing what="accounts" error={error} />;
  if (!directory) return <Waiting />;
  const list = { directory, filter: filter.trim().toLowerCase() };
  return (
    <>
      {!who.value?.name && <Notice>This node requires no login, so accounts limit nobody until the setting <code>auth</code> is <code>required</code>.</Notice>}
      <label>Names with <input type="search" value={filter} onInput={(event) => setFilter(event.currentTarget.value)} /></label>
      <List {...list} kind="user" add={addUser(directory)} detail="Groups" detailOf={({ groups = [] }) => groups.join(", ")} />
      <List {...list} kind="group" add={addGroup(directory)} detail="Members" detailOf={({ name }) => someOf(membersOf(directory, name))} />
      <List {...list} kind="token" add={addToken(directory)} detail="Use" detailOf={tokenUse} />
    </>
  );
}

function someOf(names: string[]): string {
  const more = names.length - namedMembersMax;
  return names.slice(0, namedMembersMax).join(", ") + (more > 0 ? ` and ${count(more)} more` : "");
}

function tokenUse({ user, ends }: api.Account): string {
  return [user && `for ${user}`, ends && `${ends < Date.now() / 1000 ? "expired on" : "until"} ${day(ends)}`].filter(Boolean).join(", ");
}

interface ListProps {
  directory: Directory;
  filter: string;
  kind: Kind;
  add: Action;
  detail: string;
  detailOf: (account: api.Account) => ComponentChildren;
}

function List({ directory, filter, kind, add, detail, detailOf }: ListProps) {
  const title = `${capital(kind)}s`;
  const accounts = directory[`${kind}s`].filter(({ name }) => name.toLowerCase().includes(filter));
  const columns = [{ title: "Name" }, { title: "Role" }, { title: detail }, { title: "Grants" }, { title: "Actions", hidden: true }];
  return (
    <section aria-labelledby={`${kind}s`}>
      <div class="row"><h2 id={`${kind}s`}>{title}</h2><ActionButton needs="admin" action={add} /></div>
      {accounts.length === 0 ? <p class="soft">There is no {filter && "such "}{kind}.</p> : (
        <Table label={title} columns={columns}>
          {accounts.slice(0, rowsMax).map((account) => (
            <Row key={account.name} marked={!!account.error}>
              <Cell title="Name"><bdi class="breaks">{account.name}</bdi></Cell>
              <Cell title="Role">{account.error ? <span class="attention breaks">{account.error}</span> : account.role}</Cell>
              <Cell title={detail} wide><span class="breaks">{detailOf(account) || "–"}</span></Cell>
              <Cell title="Grants" wide><Grants kind={kind} account={account} /></Cell>
              <Cell wide>
                <div class="buttons-cell">
                  {!account.error && kind !== "token" && <ActionButton needs="admin" action={changeAccount(directory, kind, account)} />}
                  {!account.error && <ActionButton needs="admin" action={giveGrant(kind, account.name)} />}
                  <ActionButton needs="admin" action={removeAccount(directory, kind, account)} />
                </div>
              </Cell>
            </Row>
          ))}
        </Table>
      )}
      {accounts.length > rowsMax && <p class="soft">These are the first {rowsMax} of {count(accounts.length)}. Type a part of a name to find the others.</p>}
    </section>
  );
}

function Grants({ kind, account: { name, grants = [] } }: { kind: Kind; account: api.Account }) {
  if (grants.length === 0) return <>–</>;
  return (
    <ul class="grants">
      {grants.map((grant) => <li key={grant}><code class="breaks">{grant}</code><ActionButton needs="admin" action={revokeGrant(kind, name, grant)} /></li>)}
    </ul>
  );
}

// The changes of users, groups and access tokens.
import { getJson, send } from "../../api/http";
import { who } from "../../api/session";
import type * as api from "../../api/types";
import type { Action } from "../../ui/action";
import { CheckFields, ChoiceField, NumberField, textOf, textsOf, TextField } from "../../ui/fields";
import { Copy } from "../cluster/copy";
import { pathOf, putAccount, type Directory, type Kind } from "./accounts_api";

const listed = (names: string[]) => names.join(", ") || "none";
const isSelf = (kind: Kind, name: string) => kind === "user" && name === who.value?.name;

function roleField({ roles }: Directory, value = "none") {
  return <ChoiceField name="role" label="Role" value={value} choices={roles.map(({ name, says }) => ({ value: name, text: `${name}: ${says}` }))} />;
}

// A user may name a group that has no account, and must not lose it by another change.
function groupFields({ groups }: Directory, checked: string[] = []) {
  const choices = [...new Set([...groups.map(({ name }) => name), ...checked])];
  return choices.length > 0 && <CheckFields name="groups" label="Groups" choices={choices} checked={checked} />;
}

// A password is taken as it was typed, with any spaces at its ends.
function passwordIn(values: FormData): { password?: string } {
  const password = String(values.get("password") ?? "");
  return password ? { password } : {};
}

// PUT would also change an account that exists.
async function checkIsNew(kind: Kind, name: string): Promise<void> {
  const accounts = await getJson<api.Account[]>(`/${kind}s`);
  if (accounts.some((one) => one.name === name)) throw new Error(`The ${kind} ${name} exists already. Change it in the list, or choose another name.`);
}

export function addUser(directory: Directory): Action {
  return {
    verb: "Add a user",
    title: "Add a user",
    fields: (
      <>
        <TextField name="name" label="Name" required />
        <TextField name="password" label="Password" type="password" hint="At least 8 characters. Leave it empty for a user who logs in by another way." />
        {roleField(directory)}
        {groupFields(directory)}
      </>
    ),
    run: async (values) => {
      const name = textOf(values, "name");
      await checkIsNew("user", name);
      await putAccount("user", name, { role: textOf(values, "role"), groups: textsOf(values, "groups"), ...passwordIn(values) });
      return `The user ${name} was added.`;
    },
  };
}

export function addGroup(directory: Directory): Action {
  return {
    verb: "Add a group",
    title: "Add a group",
    fields: <><TextField name="name" label="Name" required />{roleField(directory)}</>,
    run: async (values) => {
      const name = textOf(values, "name");
      await checkIsNew("group", name);
      await putAccount("group", name, { role: textOf(values, "role") });
      return `The group ${name} was added.`;
    },
  };
}

export function addToken(directory: Directory): Action {
  return {
    verb: "Add a token",
    title: "Add a token",
    fields: (
      <>
        <TextField name="name" label="Name" required />
        {roleField(directory)}
        <TextField name="user" label="User" hint="If you name a user, the token acts as that user, limited by the role above." />
        <NumberField name="days" label="Days until it expires" min={1} hint="Leave it empty for a token that does not expire." />
      </>
    ),
    run: async (values) => {
      const [name, user, days] = [textOf(values, "name"), textOf(values, "user"), textOf(values, "days")];
      const { token = "" } = await putAccount("token", name, { role: textOf(values, "role"), user: user || undefined, days: Number(days) || undefined });
      return <>The token {name} was added. Its secret is shown only now.<code class="secret">{token}</code><Copy text={token} what="the secret" /></>;
    },
  };
}

// Only what the admin has changed is sent, so that another admin's change of the rest stays.
function changeIn(account: api.Account, kind: Kind, values: FormData) {
  const change: { role?: string; groups?: string[]; password?: string; code?: boolean } = passwordIn(values);
  const groups = textsOf(values, "groups");
  if (textOf(values, "role") !== account.role) change.role = textOf(values, "role");
  if (kind === "user" && listed([...groups].sort()) !== listed([...(account.groups ?? [])].sort())) change.groups = groups;
  if (values.has("code")) change.code = false;
  return change;
}

export function changeAccount(directory: Directory, kind: "user" | "group", account: api.Account): Action {
  const { name } = account;
  return {
    verb: "Change",
    title: `Change the ${kind} ${name}`,
    fields: (
      <>
        {roleField(directory, account.role)}
        {kind === "user" && groupFields(directory, account.groups)}
        {kind === "user" && <TextField name="password" label="New password" type="password" hint="Leave it empty to keep the password." />}
        {account.code && <CheckFields name="code" label="One-time codes" choices={["turn them off"]} />}
      </>
    ),
    preview: (values) => {
      const { role, groups, password, code } = changeIn(account, kind, values);
      const effects = [
        role !== undefined && `The role changes from ${account.role} to ${role}.`,
        role !== undefined && kind === "group" && `That applies to its members: ${listed(membersOf(directory, name))}.`,
        groups && `The groups change from ${listed(account.groups ?? [])} to ${listed(groups)}.`,
        password !== undefined && "The password is replaced, which ends the logins that began with the old one.",
        code === false && "The user no longer needs a one-time code to log in.",
      ].filter((effect) => typeof effect === "string");
      if (effects.length === 0) return { effects, blockers: ["The form has no change."] };
      return { effects: isSelf(kind, name) ? [...effects, "This is your own account."] : effects };
    },
    run: async (values) => {
      await putAccount(kind, name, changeIn(account, kind, values));
      return `The ${kind} ${name} was changed.`;
    },
  };
}

export function membersOf({ users }: Directory, group: string): string[] {
  return users.filter(({ groups }) => groups?.includes(group)).map(({ name }) => name);
}

export function removeAccount(directory: Directory, kind: Kind, { name, grants = [] }: api.Account): Action {
  const tokens = directory.tokens.filter(({ user }) => user === name).map((token) => token.name);
  const consequences = {
    user: `The user can no longer log in with a password of this cluster.${tokens.length > 0 ? ` These tokens act for the user: ${listed(tokens)}.` : ""}`,
    group: `Its members lose its role and its grants: ${listed(membersOf(directory, name))}.`,
    token: "Every client that sends this token is refused from now on.",
  };
  return {
    verb: "Remove",
    title: `Remove the ${kind} ${name}`,
    preview: () => ({
      effects: [
        consequences[kind],
        ...grants.map((grant) => `This grant is removed: ${grant}`),
        ...(isSelf(kind, name) ? ["This is your own account."] : []),
        "This cannot be undone.",
      ],
    }),
    run: async () => {
      await send("DELETE", pathOf(kind, name));
      return `The ${kind} ${name} was removed.`;
    },
  };
}

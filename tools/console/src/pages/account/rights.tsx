// What somebody may do, and what not.
import type { Right, WhoAmI } from "../../api/session";

const rights: { right: Right; what: string; role: string }[] = [
  { right: "see", what: "See the cluster's status", role: "none" },
  { right: "read", what: "Read all data", role: "reader" },
  { right: "write", what: "Change all data", role: "writer" },
  { right: "operate", what: "Run the cluster: members, settings, queries of others", role: "operator" },
  { right: "admin", what: "Manage accounts and rights", role: "admin" },
];

export function Rights({ me }: { me: WhoAmI }) {
  const has = new Set(me.rights);
  const more = [{ title: "Role", text: me.roles }, { title: "Groups", text: me.groups?.join(", ") }].filter(({ text }) => text);
  const grants = (me.grants ?? []).filter((grant) => !/^allow \S+ dataset$/.test(grant)); // Those say what the rights above do.
  const missing = rights.some(({ right }) => !has.has(right));
  return (
    <section aria-labelledby="rights">
      <h2 id="rights">What you may do</h2>
      <div class="card">
        <ul class="rights">
          {rights.map(({ right, what, role }) => (
            <li key={right} class={has.has(right) ? undefined : "soft"}>
              <span aria-hidden="true">{has.has(right) ? "✓" : "–"}</span>
              <span>{what}{!has.has(right) && <small> needs the role {role}</small>}</span>
            </li>
          ))}
        </ul>
        {more.map(({ title, text }) => <p key={title}><span class="soft">{title}:</span> {text}</p>)}
        {grants.length > 0 && (
          <>
            <p class="soft">Besides that:</p>
            <ul class="grants">{grants.map((grant) => <li key={grant}><code>{grant}</code></li>)}</ul>
          </>
        )}
        {missing && <p class="soft">An admin gives roles.</p>}
      </div>
    </section>
  );
}

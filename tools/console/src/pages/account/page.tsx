// Who has logged in, what he may do, and how he logs in.
import { who } from "../../api/session";
import { Notice } from "../../ui/notice";
import "./account.css";
import { Codes } from "./codes";
import { Password } from "./password";
import { Rights } from "./rights";

const proofs: Record<string, string> = {
  password: "a password", ldap: "a password of the directory", token: "a token", certificate: "a certificate", jwt: "the identity provider",
  kerberos: "a Kerberos ticket", command: "a password that a program checked", "command-token": "a token that a program checked", proxy: "a proxy",
};

export default function AccountPage() {
  const me = who.value;
  if (!me) return <Notice kind="error">The node did not say who you are. Reload the page once it answers again.</Notice>;
  if (!me.name)
    return (
      <div class="account">
        <h1>Account</h1>
        <Notice>
          This node requires no login: every client that reaches it has full access. <code>quadraft start --auth required</code> changes that.
        </Notice>
      </div>
    );
  return (
    <div class="account">
      <h1>{me.name}</h1>
      <p class="soft">Logged in with {proofs[me.proof ?? ""] ?? me.proof}.{me.csrf && " A session lasts eight hours."}</p>
      <Rights me={me} />
      {me.proof === "password" && <Password name={me.name} />}
      {(me.proof === "password" || me.proof === "ldap" || me.proof === "command") && me.csrf && <Codes known={me.code} />}
    </div>
  );
}

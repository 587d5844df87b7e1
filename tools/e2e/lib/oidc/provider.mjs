// An identity provider for tools/e2e/oidc_test.sh: oidc-provider on loopback, whose login form takes any name and password.
//   node provider.mjs MODULES PORT KEY NODE...       KEY: the id of its signing key, a new one each time; NODE: URLs that may be returned to
import { generateKeyPairSync } from 'node:crypto';
import { createRequire } from 'node:module';
import { pathToFileURL } from 'node:url';

const [modules, port, kid, ...nodes] = process.argv.slice(2);
const { Provider } = await import(pathToFileURL(createRequire(`${modules}/`).resolve('oidc-provider')));
const issuer = `http://127.0.0.1:${port}`;
const [alg, namedCurve] = kid === 'first' ? ['ES256', 'P-256'] : ['ES512', 'P-521'];
// Node.js 20 can deadlock if it collects garbage during a later export() of a generated key.
const key = generateKeyPairSync('ec', { namedCurve, privateKeyEncoding: { format: 'jwk' } }).privateKey;
const web = { redirect_uris: nodes.map((node) => `${node}/login/done`), response_types: ['code'], grant_types: ['authorization_code'] };

const provider = new Provider(issuer, {
  jwks: { keys: [{ ...key, kid, alg, use: 'sig' }] },
  enabledJWA: { idTokenSigningAlgValues: [alg] },
  cookies: { keys: ['of this test'] },
  clients: [
    { client_id: 'cluster', client_secret: 'a secret: with%signs', id_token_signed_response_alg: alg, ...web },
    {
      client_id: 'commands', token_endpoint_auth_method: 'none', id_token_signed_response_alg: alg, redirect_uris: [], response_types: [],
      grant_types: ['urn:ietf:params:oauth:grant-type:device_code'],
    },
    { client_id: 'robot', client_secret: 'robot', id_token_signed_response_alg: alg, redirect_uris: [], response_types: [], grant_types: ['client_credentials'] },
  ],
  claims: { openid: ['sub'], groups: ['groups'] },
  scopes: ['openid', 'groups'],
  conformIdTokenClaims: false, // Keycloak, Entra ID and others tell the groups in the ID token, too.
  findAccount: (context, id) => ({ accountId: id, claims: () => ({ sub: id, groups: ['staff'] }) }),
  features: {
    clientCredentials: { enabled: true },
    deviceFlow: { enabled: true },
    resourceIndicators: {
      enabled: true,
      getResourceServerInfo: (context, audience) => ({ scope: '', audience, accessTokenFormat: 'jwt', jwt: { sign: { alg } } }),
    },
  },
});
provider.use(async (context, next) => {
  await next();
  if (!context.body?.device_code) return;
  context.body.interval = 1;
  if (kid === 'first') return;
  // Google's name for the address.
  context.body.verification_url = context.body.verification_uri;
  delete context.body.verification_uri;
});
provider.on('server_error', (context, error) => console.error(error));
provider.listen(Number(port), '127.0.0.1', () => console.log(`${issuer} is ready`));

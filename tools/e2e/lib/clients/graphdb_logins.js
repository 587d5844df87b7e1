// Logs in to the server at process.argv[2] in both ways of npm's graphdb, as the user root with the
// password in process.argv[3].
const assert = require('node:assert/strict');
const {http, query, repository, server} = require('graphdb');

async function useWith(login, url, password) {
  const settings = new server.ServerClientConfig(url).setHeaders(
      {Accept: http.RDFMimeType.SPARQL_RESULTS_JSON});
  assert.ok(await new server.ServerClient(settings[login]('root', password)).hasRepository('ds'));

  const config = new repository.RepositoryClientConfig(url).setEndpoints([`${url}/repositories/ds`]);
  const client = new repository.RDFRepositoryClient(config[login]('root', password));
  const before = await client.getSize();
  await client.update(new query.UpdateQueryPayload().setQuery('INSERT DATA { [] <urn:p> 1 }')
      .setContentType(http.QueryContentType.X_WWW_FORM_URLENCODED));
  assert.equal(await client.getSize(), before + 1);
  assert.equal(client.getLoggedUser().getUsername(), 'root');
}

async function main(url, password) {
  for (const login of ['useBasicAuthentication', 'useGdbTokenAuthentication'])
    await useWith(login, url, password);
}

main(process.argv[2], process.argv[3]).catch((error) => {
  console.error(error.response?.data ?? '', error.message);
  process.exit(1);
});

// Creates, fills and drops a repository of the server at process.argv[2] through npm's graphdb.
const assert = require('node:assert/strict');
const {http, query, repository, server} = require('graphdb');

async function main(url) {
  const admin = new server.GraphDBServerClient(new server.ServerClientConfig(url).setHeaders(
      {Accept: http.RDFMimeType.SPARQL_RESULTS_JSON}));
  await admin.createRepository(new repository.RepositoryConfig(
      'people', '', new Map(), '', 'People', repository.RepositoryType.GRAPHDB));
  assert.ok(await admin.hasRepository('people'));

  const config = new repository.RepositoryClientConfig(url);
  const client =
      new repository.RDFRepositoryClient(config.setEndpoints([`${url}/repositories/people`]));
  const insert = (target, triple) => target.update(
      new query.UpdateQueryPayload().setQuery(`INSERT DATA { ${triple} }`)
          .setContentType(http.QueryContentType.X_WWW_FORM_URLENCODED));
  await insert(client, '<urn:ada> <urn:knows> <urn:bob>');
  const open = await client.beginTransaction();
  await insert(open, 'GRAPH <urn:g> { <urn:bob> <urn:knows> <urn:eve> }');
  await open.commit();
  assert.equal(await client.getSize(), 2);

  await admin.deleteRepository('people');
  assert.ok(!await admin.hasRepository('people'));
}

main(process.argv[2]).catch((error) => {
  console.error(error.response?.data ?? '', error.message);
  process.exit(1);
});

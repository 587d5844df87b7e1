// Uses the transactions of the server at process.argv[2] through npm's graphdb, and checks the
// answers. The dataset must be empty.
const assert = require('node:assert/strict');
const {Readable} = require('node:stream');
const {text} = require('node:stream/consumers');
const {http, query, repository, transaction} = require('graphdb');

const server = process.argv[2];
const config = new repository.RepositoryClientConfig(server);
const client = new repository.RDFRepositoryClient(config.setEndpoints([`${server}/repositories/ds`]));
const levels = transaction.TransactionIsolationLevel;

const update = (target, sparql, type = http.QueryContentType.X_WWW_FORM_URLENCODED) =>
  target.update(new query.UpdateQueryPayload().setQuery(sparql).setContentType(type));

async function select(target, sparql) {
  const payload = new query.GetQueryPayload().setQuery(sparql).setQueryType(query.QueryType.SELECT)
      .setResponseType(http.RDFMimeType.SPARQL_RESULTS_JSON);
  const answer = JSON.parse(await text(await target.query(payload)));
  return answer.results.bindings.map((row) => row.o.value);
}

// Returns the status of a commit after another client has changed what the transaction counted.
async function commitAfterChange(level, name) {
  const open = await client.beginTransaction(level);
  await update(open, `INSERT DATA { <urn:size> <urn:${name}> ${await open.getSize()} }`);
  await update(client, `INSERT DATA { <urn:late> <urn:${name}> 1 }`);
  return open.commit().then(() => 200, (error) => error.response.status);
}

async function main() {
  const open = await client.beginTransaction();
  await open.add(new repository.AddStatementPayload().setSubject('urn:a').setPredicate('urn:p')
      .setObject('urn:1').setContext('urn:g'));
  await open.upload(Readable.from(['<urn:a> <urn:p> <urn:2> .']), http.RDFMimeType.TURTLE);
  await update(open, 'INSERT DATA { <urn:a> <urn:p> <urn:3> }');
  await update(open, 'INSERT DATA { <urn:a> <urn:p> <urn:4> }', http.QueryContentType.SPARQL_UPDATE);
  await open.deleteData('<urn:a> <urn:p> <urn:2> .');
  assert.deepEqual(await select(open, 'SELECT ?o { ?s ?p ?o } ORDER BY ?o'), ['urn:1', 'urn:3', 'urn:4']);
  const pattern = new repository.GetStatementsPayload().setObject('<urn:1>');
  assert.match(await open.get(pattern.setResponseType(http.RDFMimeType.N_QUADS)), /<urn:1> <urn:g>/);
  assert.equal(Number(await client.getSize()), 0);
  await open.commit();
  assert.equal(Number(await client.getSize()), 3);

  const undone = await client.beginTransaction();
  await update(undone, 'CLEAR ALL');
  assert.equal(Number(await undone.getSize()), 0);
  await undone.rollback();
  assert.equal(Number(await client.getSize()), 3);

  assert.equal(await commitAfterChange(levels.SERIALIZABLE, 'strict'), 409);
  assert.equal(await commitAfterChange(levels.READ_COMMITTED, 'weak'), 200);
}

main().catch((error) => {
  console.error(error.response ? `${error.stack}\n${error.response.data}` : error);
  process.exit(1);
});

// Uses the server at args[0] through RDF4J's HTTPRepository, and checks the answers. args[1] is
// "calls", or "timeout" for a server that has many numbers and little time for a query.
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.StringReader;
import java.net.URL;
import java.net.URLConnection;
import java.net.URLEncoder;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.eclipse.rdf4j.model.BNode;
import org.eclipse.rdf4j.model.IRI;
import org.eclipse.rdf4j.model.Model;
import org.eclipse.rdf4j.model.Resource;
import org.eclipse.rdf4j.model.Statement;
import org.eclipse.rdf4j.model.Value;
import org.eclipse.rdf4j.model.ValueFactory;
import org.eclipse.rdf4j.model.impl.LinkedHashModel;
import org.eclipse.rdf4j.model.impl.SimpleValueFactory;
import org.eclipse.rdf4j.model.util.RDFCollections;
import org.eclipse.rdf4j.query.BindingSet;
import org.eclipse.rdf4j.query.MalformedQueryException;
import org.eclipse.rdf4j.query.QueryInterruptedException;
import org.eclipse.rdf4j.query.QueryResults;
import org.eclipse.rdf4j.query.TupleQuery;
import org.eclipse.rdf4j.query.Update;
import org.eclipse.rdf4j.query.impl.TupleQueryResultBuilder;
import org.eclipse.rdf4j.query.resultio.QueryResultIO;
import org.eclipse.rdf4j.query.resultio.TupleQueryResultFormat;
import org.eclipse.rdf4j.repository.RepositoryConnection;
import org.eclipse.rdf4j.repository.http.HTTPRepository;
import org.eclipse.rdf4j.repository.util.Connections;
import org.eclipse.rdf4j.rio.RDFFormat;
import org.eclipse.rdf4j.rio.RDFParseException;
import org.eclipse.rdf4j.rio.Rio;
import org.eclipse.rdf4j.rio.helpers.StatementCollector;

public class Rdf4jClient {
  static final ValueFactory VALUES = SimpleValueFactory.getInstance();
  static final IRI A = VALUES.createIRI("urn:a");
  static final IRI P = VALUES.createIRI("urn:p");
  static final IRI G = VALUES.createIRI("urn:g");
  static final IRI H = VALUES.createIRI("urn:h");
  static RepositoryConnection connection;

  static void check(boolean holds, String what) {
    if (!holds) throw new AssertionError(what);
  }

  // The client wraps some exceptions in those that the called method declares.
  static void checkThrows(Class<?> expected, String message, Callable<?> call) {
    try {
      call.call();
    } catch (Exception thrown) {
      for (Throwable cause = thrown; cause != null; cause = cause.getCause()) {
        if (expected.isInstance(cause) && String.valueOf(cause).contains(message)) return;
      }
      throw new AssertionError("expected " + expected + " with '" + message + "'", thrown);
    }
    throw new AssertionError("nothing threw " + expected);
  }

  static Void addTurtle(String text, Resource... contexts) throws Exception {
    connection.add(new StringReader(text), "urn:base", RDFFormat.TURTLE, contexts);
    return null;
  }

  static Void update(String text) {
    connection.prepareUpdate(text).execute();
    return null;
  }

  static Model export() {
    Model model = new LinkedHashModel();
    connection.export(new StatementCollector(model));
    return model;
  }

  static void statementsComeBackEqual() throws Exception {
    Value odd = VALUES.createLiteral("\"caf\u00e9\"\n\ud83d\ude00 & +", "fr");
    BNode blank = VALUES.createBNode();
    Model model = new LinkedHashModel();
    model.add(A, P, odd, G);
    model.add(A, P, blank);
    model.add(blank, P, VALUES.createLiteral(1.5), G);
    // The client sends each statement by itself, and the blank node must stay one node.
    for (Statement statement : model) connection.add(statement);
    // With this many statements the writer declares values, refers to them and reuses their ids.
    Model many = new LinkedHashModel();
    for (int i = 0; i < 600; ++i) {
      many.add(VALUES.createIRI("urn:s" + i / 3), P, VALUES.createLiteral(i), i % 2 == 0 ? G : null);
    }
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    Rio.write(many, body, RDFFormat.BINARY);
    model.addAll(many);
    connection.add(new ByteArrayInputStream(body.toByteArray()), "urn:base", RDFFormat.BINARY);
    check(export().equals(model), "the export differs from what was added");

    TupleQuery query = connection.prepareTupleQuery("SELECT * { ?s ?p ?o }");
    query.setBinding("o", odd);
    List<BindingSet> rows = QueryResults.asList(query.evaluate());
    check(rows.size() == 1 && rows.get(0).getValue("s").equals(A)
        && rows.get(0).getValue("o").equals(odd), "setBinding in a query gave " + rows);
    for (Resource subject : List.of(A, blank)) {
      Update update = connection.prepareUpdate("DELETE WHERE { ?s ?p ?o }");
      update.setBinding("s", subject);
      update.execute();
      model.remove(subject, null, null);
      check(export().equals(model), "setBinding of " + subject + " deleted other statements");
    }
  }

  static void errorsHaveTheirExceptions() {
    checkThrows(MalformedQueryException.class, "line 1",
        () -> connection.prepareTupleQuery("SELECT * { ?s ?p }").evaluate());
    checkThrows(MalformedQueryException.class, "line 1", () -> update("INSERT DATA {"));
    checkThrows(RDFParseException.class, "line 1", () -> addTurtle("<urn:a> <urn:p> ."));
  }

  // The client's setMaxExecutionTime also limits its own wait, so the server has to set the limit.
  static void timeoutHasItsException() {
    TupleQuery endless = connection.prepareTupleQuery(
        "SELECT * { ?a ?p ?b . ?c ?p ?d . ?e ?p ?f . ?g ?p ?h FILTER(?b + ?d + ?f + ?h < 0) }");
    checkThrows(QueryInterruptedException.class, "", () -> QueryResults.asList(endless.evaluate()));
  }

  static void blankNodesOfAnswersCanBeAskedAbout() throws Exception {
    update("DROP ALL");
    addTurtle("<urn:a> <urn:p> (1 2 3) .");
    Resource head = (Resource) QueryResults.asList(connection.getStatements(A, P, null)).get(0).getObject();
    Model list = Connections.getRDFCollection(connection, head, new LinkedHashModel());
    List<String> members = new ArrayList<>();
    RDFCollections.consumeValues(list, head, value -> members.add(value.stringValue()));
    check(members.equals(List.of("1", "2", "3")), "the list has " + members);
    check(connection.hasStatement(null, null, head, false), "nothing refers to the list");

    connection.add(new StringReader("_:g { <urn:a> <urn:p> 4, 5 }"), "urn:base", RDFFormat.TRIG);
    Resource graph = QueryResults.asList(connection.getContextIDs()).get(0);
    connection.add(A, P, head, graph);
    check(graph instanceof BNode && connection.size(graph) == 3, "the size of " + graph);
  }

  static void documentGoesToEveryContext() throws Exception {
    addTurtle("<urn:b> <urn:p> 1, 2 .", G, H);
    check(connection.size(G) == 2 && connection.size(H) == 2, "a context lacks the document");
  }

  static void exportHasTheStoredPrefixes() {
    connection.setNamespace("ex", "http://example/");
    check(export().getNamespace("ex").isPresent(), "the export has no prefix ex:");
  }

  static List<BindingSet> rowsAs(TupleQueryResultFormat format, String server, String text)
      throws Exception {
    URLConnection asked = new URL(server + "/bigdata/sparql?query=" + URLEncoder.encode(text, "UTF-8"))
        .openConnection();
    asked.setRequestProperty("Accept", format.getDefaultMIMEType());
    TupleQueryResultBuilder rows = new TupleQueryResultBuilder();
    QueryResultIO.parseTuple(asked.getInputStream(), format, rows, VALUES);
    return QueryResults.asList(rows.getQueryResult());
  }

  // The long list has more namespaces than the binary format shares.
  static void binaryRowsEqualThoseOfXml(String server) throws Exception {
    String digits = "{ 0 1 2 3 4 5 6 7 8 9 10 }";
    for (String text : List.of("SELECT * {}", "SELECT ?x { FILTER(false) }",
        "SELECT * { VALUES ?a { <urn:a> '' 'caf\u00e9 \ud83d\ude00'@fr 1.5 'x'^^<urn:t> UNDEF }"
            + " VALUES ?b { <urn:a> UNDEF 2 } } ORDER BY ?a ?b",
        "SELECT ?i { VALUES ?a " + digits + " VALUES ?b " + digits + " VALUES ?c " + digits
            + " BIND(IRI(CONCAT('urn:', STR(?a * 121 + ?b * 11 + ?c), '/x')) AS ?i) } ORDER BY ?i")) {
      List<BindingSet> binary = rowsAs(TupleQueryResultFormat.BINARY, server, text);
      check(binary.equals(rowsAs(TupleQueryResultFormat.SPARQL, server, text)), text + " gave " + binary);
    }
    Value triple = rowsAs(TupleQueryResultFormat.BINARY, server,
        "SELECT (TRIPLE(<urn:a>, <urn:p>, <urn:g>) AS ?t) {}").get(0).getValue("t");
    check(triple.equals(VALUES.createTriple(A, P, G)), "the triple term became " + triple);
  }

  public static void main(String[] args) throws Exception {
    HTTPRepository repository = new HTTPRepository(args[0], "ds");
    try (RepositoryConnection opened = repository.getConnection()) {
      connection = opened;
      if (args[1].equals("timeout")) {
        timeoutHasItsException();
        return;
      }
      statementsComeBackEqual();
      errorsHaveTheirExceptions();
      blankNodesOfAnswersCanBeAskedAbout();
      documentGoesToEveryContext();
      exportHasTheStoredPrefixes();
      binaryRowsEqualThoseOfXml(args[0]);
    } finally {
      repository.shutDown();
    }
  }
}

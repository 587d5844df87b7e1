// Uses the transactions of the server at args[0] through RDF4J's HTTPRepository, and checks the
// answers. The dataset must be empty.
import java.io.StringReader;
import java.util.List;
import org.eclipse.rdf4j.IsolationLevels;
import org.eclipse.rdf4j.model.BNode;
import org.eclipse.rdf4j.model.IRI;
import org.eclipse.rdf4j.model.Resource;
import org.eclipse.rdf4j.model.ValueFactory;
import org.eclipse.rdf4j.model.impl.SimpleValueFactory;
import org.eclipse.rdf4j.query.MalformedQueryException;
import org.eclipse.rdf4j.query.QueryResults;
import org.eclipse.rdf4j.query.Update;
import org.eclipse.rdf4j.query.UpdateExecutionException;
import org.eclipse.rdf4j.repository.RepositoryConnection;
import org.eclipse.rdf4j.repository.RepositoryException;
import org.eclipse.rdf4j.repository.http.HTTPRepository;
import org.eclipse.rdf4j.rio.RDFFormat;

public class Rdf4jTransactions {
  static final ValueFactory VALUES = SimpleValueFactory.getInstance();
  static final IRI A = VALUES.createIRI("urn:a");
  static final IRI P = VALUES.createIRI("urn:p");
  static final IRI G = VALUES.createIRI("urn:g");
  static RepositoryConnection connection;
  static RepositoryConnection other;

  static void check(boolean holds, String what) {
    if (!holds) throw new AssertionError(what);
  }

  static void writesShowOnlyInsideUntilTheCommit() throws Exception {
    connection.begin();
    connection.add(A, P, VALUES.createLiteral(1));
    connection.add(new StringReader("<b> <urn:p> 2 ."), "urn:base:", RDFFormat.TURTLE, G);
    Update update = connection.prepareUpdate("INSERT { ?s <urn:q> ?o } WHERE { ?s <urn:p> ?o }");
    update.setBinding("s", A);
    update.execute();
    check(connection.size() == 3 && connection.size(G) == 1, "size inside");
    check(connection.hasStatement(A, P, null, false), "a statement inside");
    check(connection.prepareBooleanQuery("ASK { <urn:a> <urn:q> ?o }").evaluate(), "ASK inside");
    check(QueryResults.asList(connection.getContextIDs()).size() <= 1, "the contexts");
    check(QueryResults.asList(connection.prepareTupleQuery("SELECT * { ?s ?p ?o }").evaluate())
        .size() == 3, "SELECT inside");
    check(other.isEmpty(), "nothing shows outside");
    connection.prepare();
    connection.commit();
    check(other.size() == 3, "size after the commit");
  }

  static void rollbackAndSyntaxErrorsChangeNothing() {
    connection.begin();
    connection.clear();
    try {
      connection.prepareUpdate("INSERT oops").execute();
      check(false, "a malformed update passed");
    } catch (UpdateExecutionException expected) {
      check(expected.getCause() instanceof MalformedQueryException, "the kind of the error");
      check(connection.size() == 0, "size after clear");
    }
    connection.rollback();
    check(connection.size() == 3, "size after the rollback");
  }

  // Returns whether a transaction commits although another one has changed what it counted.
  static boolean commitsAfterChange(IsolationLevels level) {
    connection.begin(level);
    connection.add(VALUES.createBNode(), P, VALUES.createLiteral(connection.size()));
    other.add(VALUES.createBNode(), P, A);
    try {
      connection.commit();
      return true;
    } catch (RepositoryException conflict) {
      check(conflict.getMessage().contains("another update has inserted"), conflict.getMessage());
      connection.rollback();
      return false;
    }
  }

  // These calls open a transaction by themselves.
  static void removeAndClearWork() {
    connection.clear();
    BNode blank = VALUES.createBNode();
    connection.add(List.of(VALUES.createStatement(A, P, A), VALUES.createStatement(A, P, A, G),
        VALUES.createStatement(A, P, G), VALUES.createStatement(blank, P, G, G),
        VALUES.createStatement(G, P, G, G), VALUES.createStatement(G, G, G)));
    connection.remove(A, P, A);
    check(connection.size() == 4, "a statement without a graph goes from all graphs");
    connection.remove(blank, null, null);
    check(connection.size() == 3, "a blank node with wildcards");
    connection.clear(G);
    check(connection.size() == 2, "clear of one graph");
    connection.remove((Resource) null, P, null);
    check(connection.size() == 1, "a predicate with wildcards");
    connection.setNamespace("ex", "urn:ex:");
    connection.removeNamespace("ex");
    check(connection.getNamespace("ex") == null, "removeNamespace");
  }

  public static void main(String[] args) throws Exception {
    HTTPRepository repository = new HTTPRepository(args[0], "ds");
    try (RepositoryConnection first = repository.getConnection();
        RepositoryConnection second = repository.getConnection()) {
      connection = first;
      other = second;
      writesShowOnlyInsideUntilTheCommit();
      rollbackAndSyntaxErrorsChangeNothing();
      check(!commitsAfterChange(IsolationLevels.SERIALIZABLE), "SERIALIZABLE must conflict");
      check(commitsAfterChange(IsolationLevels.SNAPSHOT), "SNAPSHOT must not conflict");
      removeAndClearWork();
    } finally {
      repository.shutDown();
    }
  }
}

// Jena reads the quads of a CONSTRUCT from the server at args[0], in each syntax for datasets.
import java.util.Set;
import org.apache.jena.atlas.iterator.Iter;
import org.apache.jena.query.Dataset;
import org.apache.jena.query.DatasetFactory;
import org.apache.jena.query.QueryExecution;
import org.apache.jena.query.QueryExecutionFactory;
import org.apache.jena.query.Syntax;
import org.apache.jena.rdfconnection.RDFConnection;
import org.apache.jena.sparql.core.Quad;
import org.apache.jena.sparql.exec.http.QueryExecutionHTTP;
import org.apache.jena.update.UpdateAction;

public class JenaClient {
  static final String INSERT =
      "PREFIX : <http://example/> INSERT DATA { :a :p 1 GRAPH :g { :b :p 2 } GRAPH :h { :c :p 3 } }";
  static final String[] QUERIES = {
    "CONSTRUCT WHERE { GRAPH ?g { ?s ?p ?o } }",
    "CONSTRUCT { ?g ?p ?o GRAPH ?s { ?s ?p ?g } } WHERE { GRAPH ?g { ?s ?p ?o } }",
    "CONSTRUCT { GRAPH <http://example/new> { ?s ?p ?o } GRAPH ?none { ?s ?p 0 } } { ?s ?p ?o }"
  };

  static Set<Quad> quadsOf(QueryExecution execution) {
    try (execution) {
      return Iter.toSet(execution.execConstructDataset().asDatasetGraph().find());
    }
  }

  public static void main(String[] args) {
    String url = args[0] + "/ds";
    Dataset local = DatasetFactory.create();
    UpdateAction.parseExecute(INSERT, local);
    RDFConnection.connect(url).update(INSERT);
    for (String query : QUERIES) {
      Set<Quad> expected = quadsOf(QueryExecutionFactory.create(query, Syntax.syntaxARQ, local));
      for (String type : new String[] {"", "application/n-quads", "application/trig"}) {
        var remote = QueryExecutionHTTP.service(url).query(query);
        Set<Quad> found = quadsOf((type.isEmpty() ? remote : remote.acceptHeader(type)).build());
        if (expected.isEmpty() || !found.equals(expected)) {
          throw new AssertionError(query + " gives " + found + " instead of " + expected);
        }
      }
    }
  }
}

// Sends the requests of RDF4J's HTTPRepository to the repository at args[0], and checks the answers.
//
// Debian's RDF4J lacks the HTTP client, so this program makes the requests itself. The bodies,
// parameter values and Accept headers come from RDF4J's own code, and its parsers read the answers.
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.eclipse.rdf4j.model.BNode;
import org.eclipse.rdf4j.model.IRI;
import org.eclipse.rdf4j.model.Model;
import org.eclipse.rdf4j.model.Statement;
import org.eclipse.rdf4j.model.Value;
import org.eclipse.rdf4j.model.ValueFactory;
import org.eclipse.rdf4j.model.impl.LinkedHashModel;
import org.eclipse.rdf4j.model.impl.SimpleValueFactory;
import org.eclipse.rdf4j.query.BindingSet;
import org.eclipse.rdf4j.query.resultio.helpers.QueryResultCollector;
import org.eclipse.rdf4j.query.resultio.sparqljson.SPARQLResultsJSONParser;
import org.eclipse.rdf4j.rio.RDFFormat;
import org.eclipse.rdf4j.rio.RDFParser;
import org.eclipse.rdf4j.rio.Rio;
import org.eclipse.rdf4j.rio.binary.BinaryRDFWriter;
import org.eclipse.rdf4j.rio.helpers.BasicParserSettings;
import org.eclipse.rdf4j.rio.helpers.NTriplesUtil;
import org.eclipse.rdf4j.rio.helpers.StatementCollector;
import org.eclipse.rdf4j.rio.trig.TriGParser;

public class Rdf4jRequests {
  static final ValueFactory VALUES = SimpleValueFactory.getInstance();
  static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  static final String FORM = "application/x-www-form-urlencoded; charset=utf-8";
  static String repository;

  static byte[] send(String method, String path, String type, byte[] body, String accept)
      throws Exception {
    HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(repository + path));
    request.method(method, HttpRequest.BodyPublishers.ofByteArray(body)).header("Accept", accept);
    if (type != null) request.header("Content-Type", type);
    HttpResponse<byte[]> answer = HTTP.send(request.build(), HttpResponse.BodyHandlers.ofByteArray());
    check(answer.statusCode() / 100 == 2, method + " " + path + ": " + new String(answer.body()));
    return answer.body();
  }

  static void check(boolean holds, String what) {
    if (!holds) throw new AssertionError(what);
  }

  static void add(Iterable<Statement> statements) throws Exception {
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    Rio.write(statements, new BinaryRDFWriter(body));
    send("POST", "/statements?preserveNodeId=true", RDFFormat.BINARY.getDefaultMIMEType(),
        body.toByteArray(), "*/*");
  }

  static Model export() throws Exception {
    List<RDFFormat> formats = List.of(RDFFormat.BINARY, RDFFormat.TURTLE, RDFFormat.TRIG);
    String accept = String.join(", ", RDFFormat.getAcceptParams(formats, true, RDFFormat.BINARY));
    Model model = new LinkedHashModel();
    RDFParser parser = new TriGParser().setRDFHandler(new StatementCollector(model));
    parser.set(BasicParserSettings.PRESERVE_BNODE_IDS, true);
    byte[] answer = send("GET", "/statements?infer=true", null, new byte[0], accept);
    parser.parse(new ByteArrayInputStream(answer), "");
    return model;
  }

  static byte[] form(String kind, String text, String variable, Value value) {
    return ("queryLn=SPARQL&infer=true&" + kind + "=" + encode(text) + "&" + encode("$" + variable)
            + "=" + encode(NTriplesUtil.toNTriplesString(value)))
        .getBytes(StandardCharsets.UTF_8);
  }

  static String encode(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8);
  }

  static List<BindingSet> select(String text, String variable, Value value) throws Exception {
    byte[] answer = send("POST", "", FORM, form("query", text, variable, value),
        "application/x-binary-rdf-results-table, application/sparql-results+json;q=0.8");
    QueryResultCollector rows = new QueryResultCollector();
    SPARQLResultsJSONParser parser = new SPARQLResultsJSONParser();
    parser.setQueryResultHandler(rows);
    parser.parseQueryResult(new ByteArrayInputStream(answer));
    return rows.getBindingSets();
  }

  public static void main(String[] args) throws Exception {
    repository = args[0];
    IRI a = VALUES.createIRI("urn:a"), p = VALUES.createIRI("urn:p"), g = VALUES.createIRI("urn:g");
    Value odd = VALUES.createLiteral("\"caf\u00e9\"\n\ud83d\ude00 & +", "fr");
    BNode blank = VALUES.createBNode();
    Model model = new LinkedHashModel();
    model.add(a, p, odd, g);
    model.add(a, p, blank);
    model.add(blank, p, VALUES.createLiteral(1.5), g);
    // The client sends each add(s, p, o) by itself, and the blank node must stay one node.
    for (Statement statement : model) add(List.of(statement));
    // With this many statements the writer declares values, refers to them and reuses their ids.
    for (int i = 0; i < 600; ++i) {
      model.add(VALUES.createIRI("urn:s" + i / 3), p, VALUES.createLiteral(i), i % 2 == 0 ? g : null);
    }
    add(model);
    check(export().equals(model), "the export differs from what was added");

    List<BindingSet> rows = select("SELECT * { ?s ?p ?o }", "o", odd);
    check(rows.size() == 1 && rows.get(0).getValue("s").equals(a)
        && rows.get(0).getValue("o").equals(odd), "setBinding in a query gave " + rows);
    send("POST", "/statements", FORM, form("update", "DELETE WHERE { ?s ?p ?o }", "s", a), "*/*");
    model.remove(a, null, null);
    check(export().equals(model), "setBinding in an update deleted other statements");
  }
}

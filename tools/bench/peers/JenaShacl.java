// Validates with Apache Jena. Each line of the input is `load FILE` or `validate SHAPES REPORT`, and
// is answered with `done` or with an error. The report is written as N-Triples.
//   java -cp JARS JenaShacl.java
import java.io.FileOutputStream;
import java.io.OutputStream;
import java.util.Scanner;
import org.apache.jena.graph.Graph;
import org.apache.jena.riot.Lang;
import org.apache.jena.riot.RDFDataMgr;
import org.apache.jena.shacl.ShaclValidator;
import org.apache.jena.sparql.core.DatasetGraphFactory;

public class JenaShacl {
  // Jena's default graph takes 1 and 01 for one term, and this one does not.
  static Graph read(String path) {
    Graph graph = DatasetGraphFactory.createTxnMem().getDefaultGraph();
    RDFDataMgr.read(graph, path);
    return graph;
  }

  public static void main(String[] args) {
    Graph data = null;
    for (Scanner input = new Scanner(System.in); input.hasNextLine(); ) {
      String[] words = input.nextLine().split("\t");
      try {
        if (words[0].equals("load")) {
          data = words[1].endsWith(".nt") ? RDFDataMgr.loadGraph(words[1]) : read(words[1]);
        } else {
          try (OutputStream out = new FileOutputStream(words[2])) {
            RDFDataMgr.write(out, ShaclValidator.get().validate(read(words[1]), data).getGraph(), Lang.NTRIPLES);
          }
        }
        System.out.println("done");
      } catch (Exception error) {
        System.out.println((error + " at " + error.getStackTrace()[0]).replace('\n', ' '));
      }
    }
  }
}

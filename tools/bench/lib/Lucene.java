// Indexes the lines of a file with Lucene, and measures the index or answers queries.
//
//   Lucene bytes ANALYZER TEXTS                             prints the size of the merged index
//   Lucene answer ANALYZER TEXTS FRAGMENT_SIZE < QUERIES    prints what text_answers.py describes
//   Lucene find LANGUAGE TEXTS < PHRASES                    prints the lines that have each phrase
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.lucene.analysis.Analyzer;
import org.apache.lucene.analysis.custom.CustomAnalyzer;
import org.apache.lucene.analysis.standard.StandardAnalyzer;
import org.apache.lucene.document.Document;
import org.apache.lucene.document.Field;
import org.apache.lucene.document.TextField;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.index.IndexWriter;
import org.apache.lucene.index.IndexWriterConfig;
import org.apache.lucene.index.LogDocMergePolicy;
import org.apache.lucene.index.Term;
import org.apache.lucene.queryparser.classic.ParseException;
import org.apache.lucene.queryparser.classic.QueryParser;
import org.apache.lucene.search.FuzzyQuery;
import org.apache.lucene.search.IndexSearcher;
import org.apache.lucene.search.MultiTermQuery;
import org.apache.lucene.search.Query;
import org.apache.lucene.search.ScoreDoc;
import org.apache.lucene.search.ScoreMode;
import org.apache.lucene.search.SimpleCollector;
import org.apache.lucene.search.highlight.Highlighter;
import org.apache.lucene.search.highlight.QueryScorer;
import org.apache.lucene.search.highlight.SimpleFragmenter;
import org.apache.lucene.search.highlight.SimpleHTMLFormatter;
import org.apache.lucene.store.ByteBuffersDirectory;
import org.apache.lucene.store.Directory;

public class Lucene {
  static final String FIELD = "text";
  static final int BEST = 10;
  static final int FRAGMENTS = 3;

  static class Matches extends SimpleCollector {
    long count = 0;
    long digest = 0;
    int lowest = Integer.MAX_VALUE;

    @Override
    public void collect(int line) {
      long mixed = (line + 1) * 0x9e3779b97f4a7c15L;
      digest += mixed ^ mixed >>> 29;
      lowest = Math.min(lowest, line);
      ++count;
    }

    @Override
    public ScoreMode scoreMode() {
      return ScoreMode.COMPLETE_NO_SCORES;
    }
  }

  static final Map<String, String> LANGUAGES =
      Map.ofEntries(
          Map.entry("ar", "ar.Arabic"), Map.entry("de", "de.German"), Map.entry("en", "en.English"),
          Map.entry("es", "es.Spanish"), Map.entry("fa", "fa.Persian"), Map.entry("fr", "fr.French"),
          Map.entry("it", "it.Italian"), Map.entry("ja", "cjk.CJK"), Map.entry("nl", "nl.Dutch"),
          Map.entry("pt", "pt.Portuguese"), Map.entry("ru", "ru.Russian"),
          Map.entry("sv", "sv.Swedish"), Map.entry("tr", "tr.Turkish"));

  static Analyzer analyzer(String name) throws Exception {
    if (LANGUAGES.containsKey(name)) {
      String type = "org.apache.lucene.analysis." + LANGUAGES.get(name) + "Analyzer";
      return (Analyzer) Class.forName(type).getConstructor().newInstance();
    }
    if (name.equals("words")) return new StandardAnalyzer();
    CustomAnalyzer.Builder builder = CustomAnalyzer.builder();
    builder.withTokenizer(name.equals("keyword") ? "keyword" : "standard").addTokenFilter("lowercase");
    if (name.equals("stems")) builder.addTokenFilter("snowballPorter", "language", "English");
    return builder.build();
  }

  // The index has one segment, in which the number of a document is that of its line.
  static Directory index(Analyzer analyzer, List<String> texts) throws IOException {
    Directory directory = new ByteBuffersDirectory();
    IndexWriterConfig config = new IndexWriterConfig(analyzer).setMergePolicy(new LogDocMergePolicy());
    try (IndexWriter writer = new IndexWriter(directory, config)) {
      for (String text : texts) {
        Document document = new Document();
        document.add(new TextField(FIELD, text, Field.Store.NO));
        writer.addDocument(document);
      }
      writer.forceMerge(1);
    }
    return directory;
  }

  // Jena allows leading wildcards too. By default a fuzzy term finds only its 50 nearest words.
  static QueryParser parser(Analyzer analyzer) {
    QueryParser parser =
        new QueryParser(FIELD, analyzer) {
          @Override
          protected Query newFuzzyQuery(Term term, float similarity, int prefix) {
            FuzzyQuery query = (FuzzyQuery) super.newFuzzyQuery(term, similarity, prefix);
            query.setRewriteMethod(MultiTermQuery.CONSTANT_SCORE_REWRITE);
            return query;
          }
        };
    parser.setAllowLeadingWildcard(true);
    return parser;
  }

  static String answer(
      IndexSearcher searcher, Analyzer analyzer, List<String> texts, int fragmentSize, Query query)
      throws Exception {
    Matches matches = new Matches();
    searcher.search(query, matches);
    StringBuilder answer = new StringBuilder();
    answer.append(matches.count).append('\t').append(Long.toUnsignedString(matches.digest)).append('\t');
    for (ScoreDoc hit : searcher.search(query, BEST).scoreDocs) answer.append(hit.doc).append(' ');
    answer.append('\t');
    // The highlighter throws on some fuzzy terms, so a query that may have one is not highlighted.
    if (matches.count == 0 || query.toString().contains("~")) return answer.toString();
    Highlighter highlighter =
        new Highlighter(new SimpleHTMLFormatter("\u21a6", "\u21a4"), new QueryScorer(query));
    highlighter.setTextFragmenter(new SimpleFragmenter(fragmentSize));
    String text = texts.get(matches.lowest);
    return answer
        + highlighter.getBestFragments(analyzer.tokenStream(FIELD, text), text, FRAGMENTS, "\u2223");
  }

  public static void main(String[] arguments) throws Exception {
    Analyzer analyzer = analyzer(arguments[1]);
    List<String> texts = Files.readAllLines(Path.of(arguments[2]), UTF_8);
    Directory directory = index(analyzer, texts);
    PrintStream out = new PrintStream(System.out, true, UTF_8);
    if (arguments[0].equals("bytes")) {
      long bytes = 0;
      for (String file : directory.listAll()) bytes += directory.fileLength(file);
      out.println(bytes);
      return;
    }
    IndexSearcher searcher = new IndexSearcher(DirectoryReader.open(directory));
    searcher.setQueryCache(null);
    BufferedReader in = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    if (arguments[0].equals("find")) {
      for (String line; (line = in.readLine()) != null; ) {
        Query phrase = parser(analyzer).parse('"' + line + '"');
        int count = Math.max(1, searcher.count(phrase));
        for (ScoreDoc hit : searcher.search(phrase, count).scoreDocs) out.print(hit.doc + " ");
        out.println();
      }
      return;
    }
    int fragmentSize = Integer.parseInt(arguments[3]);
    for (String line; (line = in.readLine()) != null; ) {
      try {
        out.println(answer(searcher, analyzer, texts, fragmentSize, parser(analyzer).parse(line)));
      } catch (ParseException malformed) {
        out.println("refused");
      }
    }
  }
}

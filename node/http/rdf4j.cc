#include "node/http/rdf4j.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "core/rdf/syntax.h"
#include "net/http/percent.h"
#include "sparql/parser/parser.h"
#include "sparql/protocol/form.h"
#include "sparql/protocol/negotiate.h"

namespace quadraft::node {
namespace {

constexpr std::string_view kRepositories = "/repositories/";
constexpr std::pair<std::string_view, std::string_view> kOldTypes[] = {
    {"application/x-trig", "application/trig"},
    {"text/x-nquads", "application/n-quads"},
    {"application/x-turtle", "text/turtle"},
    {"application/x-ld+json", "application/ld+json"},
};
constexpr std::string_view kFormType = "application/x-www-form-urlencoded";

// "<http://e/a>", "\"x\"@en": a term as N-Triples has it.
StatusOr<rdf::Term> ParseTerm(std::string_view name, std::string_view text) {
  std::vector<rdf::Quad> quads;
  const auto reader = rdf::NewReader(rdf::Syntax::kNTriples, {});
  reader->OnQuad([&](rdf::Quad&& quad) {
    quads.push_back(std::move(quad));
    return OkStatus();
  });
  Status status = reader->Feed(StrCat("<urn:s> <urn:p> ", text, " .\n"));
  if (status.ok()) status = reader->Finish();
  if (!status.ok() || quads.size() != 1) {
    return InvalidArgument("the parameter ", name, " is '", text,
                           "', expected a term as in N-Triples: <IRI> or \"text\"");
  }
  bool has_blank = false;  // It may be inside a triple term.
  rdf::RenameBlanks(&quads[0].object, [&has_blank](std::string_view label) {
    has_blank = true;
    return std::string(label);
  });
  if (has_blank) {
    return Unimplemented(
        "the parameter ", name,
        " is a blank node, which has no name outside of the answer that it came in");
  }
  return std::move(quads[0].object);
}

StatusOr<rdf::Term> ParseContext(std::string_view text) {
  if (text == "null") return rdf::Term::DefaultGraph();
  QR_ASSIGN_OR_RETURN(rdf::Term graph, ParseTerm("context", text));
  if (!graph.is_iri())
    return InvalidArgument("the parameter context is '", text, "', expected <IRI> or null");
  QR_RETURN_IF_ERROR(
      sparql::TranslateGraphName(sparql::Vendor::kRdf4j, sparql::GraphUse::kRead, &graph).status());
  return graph;
}

// `name` is the parameter's, with its '$'.
Status AddBinding(const std::string& name, std::string_view text, sparql::Bindings* bindings) {
  QR_ASSIGN_OR_RETURN(const rdf::Term value, ParseTerm(name, text));
  if (bindings->try_emplace(name.substr(1), value).first->second == value) return OkStatus();
  return InvalidArgument("the parameter ", name, " has two different values, expected one");
}

// baseURI comes with and without its brackets.
std::string Unbracketed(std::string_view iri) {
  const bool bracketed = iri.size() >= 2 && iri.front() == '<' && iri.back() == '>';
  return std::string(bracketed ? iri.substr(1, iri.size() - 2) : iri);
}

// RDF4J's timeout is in whole seconds. Anything but a positive number sets no limit.
std::optional<int64_t> TimeoutMsOf(std::string_view seconds) {
  int64_t value = 0;
  std::from_chars(seconds.data(), seconds.data() + seconds.size(), value);
  constexpr int64_t kSecondsMax = sparql::kTimeoutMsMax / 1000;
  if (value <= 0) return std::nullopt;
  return std::min(value, kSecondsMax) * 1000;
}

std::string Milliseconds(std::string_view seconds) {
  return StrCat(TimeoutMsOf(seconds).value_or(0));
}

bool IsSaid(std::string_view value) { return !value.empty() && value != "0" && value != "false"; }

void AddField(std::string_view name, std::string_view value, std::string* encoded) {
  StrAppend(encoded, encoded->empty() ? "" : "&", http::PercentEncode(name), "=",
            http::PercentEncode(value));
}

// Fields of a URL or a form, in our own words. *base: of the text's relative IRIs.
StatusOr<sparql::FormFields> TranslateFields(std::string_view encoded, std::string* base,
                                             sparql::Bindings* bindings) {
  QR_ASSIGN_OR_RETURN(sparql::FormFields fields, sparql::DecodeForm(encoded));
  sparql::FormFields out;
  for (auto& [name, value] : fields) {
    // We infer nothing unless a query asks for it (ENTAILMENT), and keep no blank node's name.
    if (name == "infer" || name == "preserveNodeId") continue;
    if (name == "queryLn" && (value == "sparql" || value == "SPARQL")) continue;
    if (name == "baseURI") {
      *base = Unbracketed(value);
      continue;
    }
    if (name.starts_with('$') && bindings != nullptr) {
      QR_RETURN_IF_ERROR(AddBinding(name, value, bindings));
      continue;
    }
    // The Java client writes the default graph in a dataset as "null".
    if ((name == "default-graph-uri" || name == "using-graph-uri") && value == "null")
      value = sparql::kRdf4jNil;
    const bool changes = name == "distinct" || name == "limit" || name == "offset";
    if (changes && !IsSaid(value)) continue;
    if (changes || name == "queryLn" || name == "insert-graph-uri" || name == "remove-graph-uri" ||
        name.starts_with('$')) {
      return Unimplemented("the parameter ", name, "=", value,
                           " is not supported: say it in the text of the query or update");
    }
    if (name == "timeout") value = Milliseconds(value);
    out.emplace_back(std::move(name), std::move(value));
  }
  return out;
}

bool Has(const sparql::FormFields& fields, std::string_view name) {
  return std::any_of(fields.begin(), fields.end(),
                     [&](const auto& field) { return field.first == name; });
}

std::string Encode(const sparql::FormFields& fields, std::string_view prologue) {
  std::string encoded;
  for (const auto& [name, value] : fields) {
    const bool text = name == "query" || name == "update";
    AddField(name, text ? StrCat(prologue, value) : value, &encoded);
  }
  return encoded;
}

// A variable, or the term in its place.
std::string Slot(const std::optional<rdf::Term>& term, std::string_view variable) {
  if (!term) return std::string(variable);
  std::string text;
  rdf::AppendNTerm(&text, *term);
  return text;
}

std::string Triple(const StatementPattern& pattern) {
  return StrCat(Slot(pattern.subject, "?s"), " ", Slot(pattern.predicate, "?p"), " ",
                Slot(pattern.object, "?o"));
}

// The pattern in `graph` ("" or "GRAPH ?g"), with its variables named by `names` and bound also
// where a term is given.
std::string Branch(const StatementPattern& pattern, std::string_view graph,
                   std::string_view names) {
  std::string values, triple;
  const std::optional<rdf::Term>* parts[] = {&pattern.subject, &pattern.predicate, &pattern.object};
  for (size_t i = 0; i < 3; ++i) {
    const std::string variable = StrCat("?", names.substr(i, 1)), slot = Slot(*parts[i], variable);
    if (*parts[i]) StrAppend(&values, "VALUES ", variable, " { ", slot, " } ");
    StrAppend(&triple, slot, " ");
  }
  return StrCat("{ ", values, graph, graph.empty() ? "" : " { ", triple, graph.empty() ? "" : "} ",
                "}");
}

}  // namespace

Status CheckRepository(std::string_view path) {
  std::string_view id = path.substr(std::min(kRepositories.size(), path.size()));
  id = id.substr(0, id.find('/'));
  if (id == kRepository) return OkStatus();
  return NotFound("there is no repository '", id, "': the only one is ", kRepositories,
                  kRepository);
}

void UseRegisteredTypes(http::Headers* headers) {
  for (auto& [name, value] : *headers) {
    if (name != "accept" && name != "content-type") continue;
    for (const auto& [old, registered] : kOldTypes) {
      const size_t at = value.find(old);
      const size_t end = at + old.size();
      // Not in front of application/x-trigstar, which is another format.
      const bool whole = at != std::string::npos &&
                         (end == value.size() ||
                          std::string_view(",; \t").find(value[end]) != std::string_view::npos);
      if (whole) value.replace(at, old.size(), registered);
    }
  }
}

StatusOr<http::Request> SparqlFromRdf4j(http::Request request, sparql::Bindings* bindings) {
  const std::string type = sparql::MediaTypeOf(http::Find(request.headers, "content-type"));
  const bool form = request.method == "POST" && type == kFormType;
  std::string base;
  QR_ASSIGN_OR_RETURN(sparql::FormFields url, TranslateFields(request.query, &base, bindings));
  sparql::FormFields body;
  if (form) {
    QR_ASSIGN_OR_RETURN(body, TranslateFields(request.body, &base, bindings));
  }
  std::erase_if(url, [&](const auto& field) {
    const bool direct = !form && field.first == "query" && field.second == request.body;
    return direct || std::find(body.begin(), body.end(), field) != body.end();
  });
  const bool queries =
      Has(url, "query") || Has(body, "query") || type == "application/sparql-query";
  if (queries && !Has(url, "union-default-graph") && !Has(body, "union-default-graph"))
    url.emplace_back("union-default-graph", "true");
  const std::string prologue = base.empty() ? std::string() : StrCat("BASE <", base, "> ");
  request.path = "/sparql";
  request.query = Encode(url, prologue);
  if (form) {
    request.body = Encode(body, prologue);
  } else if (!request.body.empty()) {
    request.body.insert(0, prologue);
  }
  return request;
}

StatusOr<Rdf4jWrite> WriteFromRdf4j(http::Request request) {
  QR_ASSIGN_OR_RETURN(const sparql::FormFields fields, sparql::DecodeForm(request.query));
  Rdf4jWrite write{.request = {},
                   .rules = {.any_syntax = true, .base = {}, .vendor = sparql::Vendor::kRdf4j}};
  std::string query;
  bool named = false;
  for (const auto& [name, value] : fields) {
    if (name == "preserveNodeId") {
      write.rules.keep_blank_labels = IsSaid(value);
    } else if (name == "baseURI") {
      write.rules.base = Unbracketed(value);
    } else if (name == "timeout") {
      AddField(name, Milliseconds(value), &query);
    } else if (name == "context") {
      QR_ASSIGN_OR_RETURN(const rdf::Term graph, ParseContext(value));
      if (named)
        return Unimplemented("nothing was done: a body goes to one context; send it once for each");
      named = true;
      AddField(graph.is_iri() ? "graph" : "default", graph.value, &query);
    } else {
      return InvalidArgument("nothing was done: ", request.method,
                             " of statements has no parameter '", name,
                             "'; it takes context, baseURI and timeout");
    }
  }
  if (!named && request.method == "PUT") AddField("all", "", &query);
  request.path = sparql::kGraphStorePath;
  request.query = std::move(query);
  write.request = std::move(request);
  return write;
}

StatusOr<StatementPattern> DecodeStatementPattern(std::string_view query) {
  QR_ASSIGN_OR_RETURN(const sparql::FormFields fields, sparql::DecodeForm(query));
  StatementPattern pattern;
  for (const auto& [name, value] : fields) {
    std::optional<rdf::Term>* part = name == "subj"   ? &pattern.subject
                                     : name == "pred" ? &pattern.predicate
                                     : name == "obj"  ? &pattern.object
                                                      : nullptr;
    if (part != nullptr) {
      QR_ASSIGN_OR_RETURN(*part, ParseTerm(name, value));
    } else if (name == "context") {
      QR_ASSIGN_OR_RETURN(pattern.contexts.emplace_back(), ParseContext(value));
    } else if (name == "timeout") {
      pattern.timeout_ms = TimeoutMsOf(value);
    } else if (name != "infer") {
      return InvalidArgument(
          "nothing was done: statements are named by subj, pred, obj and context, not by '", name,
          "'");
    }
  }
  return pattern;
}

std::string DeleteText(const StatementPattern& pattern) {
  const bool whole = !pattern.subject && !pattern.predicate && !pattern.object;
  if (whole && pattern.contexts.empty()) return "CLEAR SILENT ALL";
  const std::string triple = Triple(pattern);
  if (pattern.contexts.empty())
    return StrCat("DELETE WHERE { ", triple, " } ; DELETE WHERE { GRAPH ?g { ", triple, " } }");
  std::string text;
  for (const rdf::Term& context : pattern.contexts) {
    const std::string graph = StrCat("GRAPH ", Slot(context, ""));
    const bool unnamed = context.is_default_graph();
    StrAppend(&text, text.empty() ? "" : " ; ");
    if (whole) {
      StrAppend(&text, "CLEAR SILENT ", unnamed ? "DEFAULT" : graph);
    } else {
      StrAppend(&text, "DELETE WHERE { ", unnamed ? triple : StrCat(graph, " { ", triple, " }"),
                " }");
    }
  }
  return text;
}

StatusOr<sparql::Query> StatementsQuery(const StatementPattern& pattern, bool quads) {
  // As in GraphQuery: each template fits the solutions of one branch, since the other's variables
  // are unbound there.
  std::string named, where;
  const auto is_default = [](const rdf::Term& context) { return context.is_default_graph(); };
  if (pattern.contexts.empty() ||
      std::any_of(pattern.contexts.begin(), pattern.contexts.end(), is_default)) {
    where = Branch(pattern, "", "spo");
  }
  for (const rdf::Term& context : pattern.contexts) {
    if (!is_default(context)) StrAppend(&named, Slot(context, ""), " ");
  }
  if (pattern.contexts.empty() || !named.empty()) {
    StrAppend(&where, where.empty() ? "" : " UNION ",
              named.empty() ? "" : StrCat("{ VALUES ?g { ", named, "} "),
              Branch(pattern, "GRAPH ?g", "abc"), named.empty() ? "" : " }");
  }
  QR_ASSIGN_OR_RETURN(
      sparql::Query query,
      sparql::ParseQuery(StrCat("CONSTRUCT { ?s ?p ?o . ?a ?b ?c } WHERE { ", where, " }"), {}));
  const auto graph = std::find(query.variables.begin(), query.variables.end(), "g");
  if (quads && graph != query.variables.end()) {
    query.construct.at(1).graph =
        sparql::Var{static_cast<uint32_t>(graph - query.variables.begin())};
  }
  return query;
}

}  // namespace quadraft::node

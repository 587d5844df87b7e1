#include "node/http/rdf4j.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "core/base/check.h"
#include "core/rdf/portable_labels.h"
#include "core/rdf/syntax.h"
#include "net/http/percent.h"
#include "sparql/algebra/foreign_vocabulary.h"
#include "sparql/algebra/search_vocabulary.h"
#include "sparql/parser/parser.h"
#include "sparql/protocol/errors.h"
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

// Parses a term in the syntax of N-Triples. A blank node's label is read as answers show it.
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
                           "', expected a term as in N-Triples: <IRI>, _:label or \"text\"");
  }
  rdf::RenameBlanks(&quads[0].object,
                    [](std::string_view label) { return rdf::StoredLabel(label); });
  return std::move(quads[0].object);
}

StatusOr<rdf::Term> ParseContext(std::string_view text) {
  if (text == "null") return rdf::Term::DefaultGraph();
  QR_ASSIGN_OR_RETURN(rdf::Term graph, ParseTerm("context", text));
  if (!graph.is_iri() && !graph.is_blank())
    return InvalidArgument("the parameter context is '", text,
                           "', expected <IRI>, _:label or null");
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

// Reads the parameter `distinct`, `offset` or `limit`. As in RDF4J, a number that is not positive
// asks for nothing.
Status AddToWindow(std::string_view name, std::string_view text, sparql::ResultWindow* window) {
  if (name == "distinct") {
    window->distinct = text == "true" || text == "1";
    if (window->distinct) return OkStatus();
    return InvalidArgument("the parameter distinct is '", text, "', expected true or false");
  }
  int64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size())
    return InvalidArgument("the parameter ", name, " is '", text, "', expected a whole number");
  if (number <= 0) return OkStatus();
  const uint64_t known = name == "limit" ? window->limit.value_or(0) : window->offset;
  const auto rows = static_cast<uint64_t>(number);
  if (known != 0 && known != rows)
    return InvalidArgument("the parameter ", name, " has two different values, expected one");
  if (name == "limit") {
    window->limit = rows;
  } else {
    window->offset = rows;
  }
  return OkStatus();
}

// Translates the fields of a URL or a form, and sets *base to the base of the text's relative IRIs.
StatusOr<sparql::FormFields> TranslateFields(std::string_view encoded, std::string* base,
                                             sparql::Bindings* bindings,
                                             sparql::ResultWindow* window) {
  QR_ASSIGN_OR_RETURN(sparql::FormFields fields, sparql::DecodeForm(encoded));
  sparql::FormFields out;
  for (auto& [name, value] : fields) {
    // We keep no blank node's name.
    if (name == "preserveNodeId") continue;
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
    if (changes && window != nullptr) {
      QR_RETURN_IF_ERROR(AddToWindow(name, value, window));
      continue;
    }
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

// Checks a write to contexts that the Graph Store Protocol cannot name.
Status CheckCopies(const http::Request& request, const std::vector<rdf::Term>& contexts) {
  if (request.method == "PUT") {
    return Unimplemented(
        "nothing was done: PUT replaces one context that is an IRI or null; use DELETE and POST "
        "for several contexts or a blank node");
  }
  for (rdf::Term context : contexts) {
    QR_RETURN_IF_ERROR(
        sparql::TranslateGraphName(sparql::Vendor::kRdf4j, sparql::GraphUse::kInsert, &context)
            .status());
  }
  if (contexts.size() == 1 || request.body.size() <= kCopiedBodyBytesMax / contexts.size())
    return OkStatus();
  return sparql::WithHttpStatus(
      ResourceExhausted("the body has more than ", kCopiedBodyBytesMax >> 20,
                        " MiB when it is counted once for each of its ", contexts.size(),
                        " contexts"),
      413);
}

// Returns the term as SPARQL text. A term with a blank node becomes a variable of `blank_nodes`.
std::string TermText(const rdf::Term& term, sparql::Bindings* blank_nodes) {
  if (sparql::HoldsBlankNode(term)) {
    QR_CHECK(blank_nodes != nullptr) << "a pattern with a blank node needs bindings";
    const std::string name = StrCat("node", blank_nodes->size());
    blank_nodes->emplace(name, term);
    return StrCat("?", name);
  }
  std::string text;
  rdf::AppendNTerm(&text, term);
  return text;
}

// Returns the clause that gives `variable` the value for which TermText has returned `text`.
std::string Assignment(std::string_view variable, std::string_view text) {
  if (text.starts_with('?')) return StrCat("BIND(", text, " AS ", variable, ") ");
  return StrCat("VALUES ", variable, " { ", text, " } ");
}

// A triple pattern, and the clauses that bind its variables where it has terms in their places.
struct TripleText {
  std::string triple;
  std::string assignments;
  // If the engine could compute the predicate, the triple has a variable, which this clause binds.
  std::string restriction;
};

bool MayBeComputed(const rdf::Term& predicate) {
  return sparql::SearchFormOf(predicate.value) != sparql::SearchForm::kNone ||
         !sparql::ComputedPredicatesOf({.predicate = predicate}).empty();
}

// `names` has the one-letter names of the three variables.
TripleText TripleTextOf(const StatementPattern& pattern, std::string_view names,
                        sparql::Bindings* blank_nodes) {
  TripleText text;
  const std::optional<rdf::Term>* parts[] = {&pattern.subject, &pattern.predicate, &pattern.object};
  for (size_t i = 0; i < 3; ++i) {
    const std::string variable = StrCat("?", names.substr(i, 1));
    const std::string slot = *parts[i] ? TermText(**parts[i], blank_nodes) : variable;
    if (*parts[i]) text.assignments += Assignment(variable, slot);
    // A variable as the predicate matches only stored quads.
    const bool restricts = i == 1 && pattern.predicate && MayBeComputed(*pattern.predicate);
    if (restricts) text.restriction = Assignment(variable, slot);
    StrAppend(&text.triple, i == 0 ? "" : " ", restricts ? variable : slot);
  }
  return text;
}

// Returns the alternatives of a UNION that binds ?s, ?p and ?o to the matches in the default graph,
// and ?a, ?b, ?c and ?g to those in named graphs.
std::vector<std::string> StatementBranches(const StatementPattern& pattern,
                                           sparql::Bindings* blank_nodes) {
  std::vector<std::string> branches;
  const auto is_default = [](const rdf::Term& context) { return context.is_default_graph(); };
  if (pattern.contexts.empty() || std::ranges::any_of(pattern.contexts, is_default)) {
    const TripleText unnamed = TripleTextOf(pattern, "spo", blank_nodes);
    branches.push_back(StrCat("{ ", unnamed.assignments, unnamed.triple, " }"));
  }
  const TripleText named = TripleTextOf(pattern, "abc", blank_nodes);
  const auto in = [&named](std::string_view graph) {
    return StrCat("{ ", named.assignments, "GRAPH ", graph, " { ", named.triple, " } }");
  };
  std::string iris;
  for (const rdf::Term& context : pattern.contexts) {
    if (is_default(context)) continue;
    const std::string graph = TermText(context, blank_nodes);
    if (context.is_iri()) {
      StrAppend(&iris, iris.empty() ? "" : " ", graph);
    } else {
      branches.push_back(StrCat("{ ", in(graph), " ", Assignment("?g", graph), "}"));
    }
  }
  if (pattern.contexts.empty()) branches.push_back(in("?g"));
  if (!iris.empty()) branches.push_back(StrCat("{ ", Assignment("?g", iris), in("?g"), " }"));
  return branches;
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

StatusOr<http::Request> SparqlFromRdf4j(http::Request request, sparql::Bindings* bindings,
                                        sparql::ResultWindow* window, bool merges_graphs) {
  const std::string type = sparql::MediaTypeOf(http::Find(request.headers, "content-type"));
  const bool form = request.method == "POST" && type == kFormType;
  std::string base;
  QR_ASSIGN_OR_RETURN(sparql::FormFields url,
                      TranslateFields(request.query, &base, bindings, window));
  sparql::FormFields body;
  if (form) {
    QR_ASSIGN_OR_RETURN(body, TranslateFields(request.body, &base, bindings, window));
  }
  std::erase_if(url, [&](const auto& field) {
    const bool direct = !form && field.first == "query" && field.second == request.body;
    return direct || std::find(body.begin(), body.end(), field) != body.end();
  });
  const bool queries =
      Has(url, "query") || Has(body, "query") || type == "application/sparql-query";
  if (merges_graphs && queries && !Has(url, "union-default-graph") &&
      !Has(body, "union-default-graph"))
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
  std::vector<rdf::Term> contexts;
  for (const auto& [name, value] : fields) {
    if (name == "preserveNodeId") {
      write.rules.keep_blank_labels = IsSaid(value);
    } else if (name == "baseURI") {
      write.rules.base = Unbracketed(value);
    } else if (name == "timeout") {
      AddField(name, Milliseconds(value), &query);
    } else if (name == "context") {
      QR_ASSIGN_OR_RETURN(contexts.emplace_back(), ParseContext(value));
    } else {
      return InvalidArgument("nothing was done: ", request.method,
                             " of statements has no parameter '", name,
                             "'; it takes context, baseURI and timeout");
    }
  }
  if (contexts.size() == 1 && !contexts[0].is_blank()) {
    AddField(contexts[0].is_iri() ? "graph" : "default", contexts[0].value, &query);
  } else if (!contexts.empty()) {
    QR_RETURN_IF_ERROR(CheckCopies(request, contexts));
    write.rules.contexts = std::move(contexts);
  } else if (request.method == "PUT") {
    AddField("all", "", &query);
  }
  request.path = sparql::kGraphStorePath;
  request.query = std::move(query);
  write.request = std::move(request);
  return write;
}

StatusOr<StatementPattern> DecodeStatementPattern(std::string_view query, bool reads) {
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
    } else if (name == "at" && reads) {
      if (pattern.at.timestamp || pattern.at.time)
        return InvalidArgument("the parameter at is given twice, expected it once");
      QR_ASSIGN_OR_RETURN(pattern.at, sparql::DecodeMoment(name, value));
    } else if (name != "infer") {
      return InvalidArgument(
          "nothing was done: statements are named by subj, pred, obj and context, not by '", name,
          "'");
    }
  }
  return pattern;
}

std::string DeleteText(const StatementPattern& pattern, sparql::Bindings* blank_nodes) {
  const bool whole = !pattern.subject && !pattern.predicate && !pattern.object;
  if (whole && pattern.contexts.empty()) return "CLEAR SILENT ALL";
  const TripleText match = TripleTextOf(pattern, "spo", blank_nodes);
  const auto delete_in = [&match](std::string_view graph) {
    const std::string quad =
        graph.empty() ? match.triple : StrCat(graph, " { ", match.triple, " }");
    if (match.restriction.empty()) return StrCat("DELETE WHERE { ", quad, " }");
    return StrCat("DELETE { ", quad, " } WHERE { ", match.restriction, quad, " }");
  };
  if (pattern.contexts.empty()) return StrCat(delete_in(""), " ; ", delete_in("GRAPH ?g"));
  std::string text;
  for (const rdf::Term& context : pattern.contexts) {
    const bool unnamed = context.is_default_graph();
    const std::string graph = unnamed ? "" : StrCat("GRAPH ", TermText(context, blank_nodes));
    StrAppend(&text, text.empty() ? "" : " ; ");
    if (whole && !context.is_blank()) {
      StrAppend(&text, "CLEAR SILENT ", unnamed ? "DEFAULT" : graph);
    } else {
      text += delete_in(graph);
    }
  }
  return text;
}

StatusOr<sparql::Query> StatementsQuery(const StatementPattern& pattern, bool quads) {
  // As in GraphQuery: each template fits the solutions of one branch, since the other's variables
  // are unbound there.
  sparql::Bindings blank_nodes;
  std::string where;
  for (const std::string& branch : StatementBranches(pattern, &blank_nodes))
    StrAppend(&where, where.empty() ? "" : " UNION ", branch);
  QR_ASSIGN_OR_RETURN(
      sparql::Query query,
      sparql::ParseQuery(StrCat("CONSTRUCT { ?s ?p ?o . ?a ?b ?c } WHERE { ", where, " }"), {}));
  QR_RETURN_IF_ERROR(sparql::BindVariables(blank_nodes, &query));
  const auto graph = std::find(query.variables.begin(), query.variables.end(), "g");
  if (quads && graph != query.variables.end()) {
    query.construct.at(1).graph =
        sparql::Var{static_cast<uint32_t>(graph - query.variables.begin())};
  }
  return query;
}

std::string PrefixDeclarations(const std::map<std::string, std::string>& prefixes) {
  std::string text;
  for (const auto& [prefix, iri] : prefixes) {
    StrAppend(&text, "@prefix ", prefix, ": ");
    rdf::AppendNTerm(&text, rdf::Term::Iri(iri));
    text += " .\n";
  }
  return text;
}

}  // namespace quadraft::node

#include "sparql/protocol/protocol.h"

#include <charconv>
#include <utility>

#include "absl/strings/ascii.h"
#include "core/rdf/chars.h"
#include "core/rdf/iri.h"
#include "sparql/entailment/regimes.h"
#include "sparql/protocol/form.h"
#include "sparql/protocol/moment.h"
#include "sparql/protocol/multipart.h"
#include "sparql/protocol/parameters.h"

namespace quadraft::sparql {
namespace {

constexpr std::string_view kFormType = "application/x-www-form-urlencoded";
constexpr std::string_view kQueryType = "application/sparql-query";
constexpr std::string_view kUpdateType = "application/sparql-update";

constexpr std::pair<ExplainForm, std::string_view> kExplainForms[] = {
    {ExplainForm::kText, "text"}, {ExplainForm::kJson, "json"}, {ExplainForm::kSvg, "svg"}, {ExplainForm::kHtml, "html"}};

StatusOr<rdf::Term> GraphIri(std::string_view parameter, const std::string& value) {
  if (!rdf::IsAbsoluteIri(value) || rdf::FindForbiddenInIri(value) != std::string::npos) {
    return InvalidArgument("the parameter ", parameter, " is not an absolute IRI: '", value, "'");
  }
  return rdf::Term::Iri(value);
}

StatusOr<int64_t> DecodeMilliseconds(std::string_view name, const std::string& value) {
  int64_t ms = 0;
  const auto parsed = std::from_chars(value.data(), value.data() + value.size(), ms);
  if (parsed.ec != std::errc() || parsed.ptr != value.data() + value.size() || ms < 1 ||
      ms > kTimeoutMsMax) {
    return InvalidArgument("the parameter ", name, " is '", value,
                           "', expected milliseconds from 1 to ", kTimeoutMsMax);
  }
  return ms;
}

// As the fields come, before it is known whether they suit each other.
struct OwnFields {
  std::optional<int64_t> timeout_ms, max_staleness_ms;
  std::optional<Consistency> consistency;
  std::optional<ExplainForm> explain;
  std::optional<bool> union_default_graph;
  bool dry_run = false;
  bool estimate = false;
  bool strict = false;
  std::optional<Moment> at;
  std::optional<Timestamp> after;
  std::optional<Entailment> entailment;
  bool infers = true;
  std::optional<std::string> in_batches;
};

// Clients of RDF4J write `infer` as their language prints a boolean.
Status DecodeInference(std::string_view name, const std::string& value, OwnFields* fields) {
  const std::string word = absl::AsciiStrToLower(value);
  if (name == "infer") {
    const bool off = word == "false" || word == "no" || word == "off" || word == "0";
    const bool on = word.empty() || word == "true" || word == "yes" || word == "on" || word == "1";
    if (!on && !off) return InvalidArgument("the parameter infer is '", value, "', expected true or false");
    fields->infers = fields->infers && on;
    return OkStatus();
  }
  const std::optional<Entailment> regime = word == "simple" ? Entailment::kSimple : OnDemandRegimeNamed(word);
  if (!regime) return InvalidArgument("the parameter entailment is '", value, "', expected none, rdfs or owl2-rl");
  if (fields->entailment && fields->entailment != regime)
    return InvalidArgument("the parameter entailment has two different values, expected one");
  fields->entailment = regime;
  return OkStatus();
}

// True when the field was one of our own.
StatusOr<bool> DecodeOption(std::string_view name, const std::string& value, OwnFields* fields) {
  if (name == "timeout") {
    QR_ASSIGN_OR_RETURN(const std::optional<int64_t> timeout_ms, DecodeTimeout(value));
    if (timeout_ms) fields->timeout_ms = timeout_ms;
    return true;
  }
  if (name == "max-staleness") {
    QR_ASSIGN_OR_RETURN(fields->max_staleness_ms, DecodeMilliseconds(name, value));
    return true;
  }
  if ((name == "at" && fields->at) || (name == "after" && fields->after))
    return InvalidArgument("the parameter ", name, " is given twice, expected it once");
  if (name == "at") {
    QR_ASSIGN_OR_RETURN(fields->at, DecodeMoment(name, value));
    return true;
  }
  if (name == "after") {
    QR_ASSIGN_OR_RETURN(fields->after, DecodeTimestamp(name, value));
    return true;
  }
  if (name == "entailment" || name == "infer") {
    QR_RETURN_IF_ERROR(DecodeInference(name, value, fields));
    return true;
  }
  if (name == "explain") {
    for (const auto& [form, known] : kExplainForms) {
      if (value != known) continue;
      fields->explain = form;
      return true;
    }
    return InvalidArgument("the parameter explain is '", value, "', expected text, json, svg or html");
  }
  if (name == "union-default-graph" || name == "dry-run" || name == "estimate" || name == "strict") {
    if (value != "" && value != "true" && value != "false") {
      return InvalidArgument("the parameter ", name, " is '", value, "', expected true or false");
    }
    if (name == "dry-run") {
      fields->dry_run = value != "false";
    } else if (name == "estimate") {
      fields->estimate = value != "false";
    } else if (name == "strict") {
      fields->strict = value != "false";
    } else {
      fields->union_default_graph = value != "false";
    }
    return true;
  }
  if (name == "in-batches") fields->in_batches = value;
  if (name != "consistency") return name == "in-batches";
  if (value == "linearizable") {
    fields->consistency = Consistency::kLinearizable;
  } else if (value == "bounded") {
    fields->consistency = Consistency::kBounded;
  } else if (value == "local") {
    fields->consistency = Consistency::kLocal;
  } else {
    return InvalidArgument("the parameter consistency is '", value,
                           "', expected linearizable, bounded or local");
  }
  return true;
}

StatusOr<RequestOptions> Combine(const OwnFields& fields) {
  RequestOptions options{.timeout_ms = fields.timeout_ms, .explain = fields.explain, .dry_run = fields.dry_run, .union_default_graph = fields.union_default_graph};
  options.estimate = fields.estimate;
  options.strict = fields.strict;
  options.in_batches = fields.in_batches;
  options.entailment = fields.infers ? fields.entailment : Entailment::kSimple;
  if (options.estimate && !options.explain) options.explain = ExplainForm::kText;
  const Moment at = fields.at.value_or(Moment());
  if (fields.after && (at.timestamp || at.time))
    return InvalidArgument("the parameter at names the moment exactly: leave out after");
  options.at = at.timestamp;
  options.at_time = at.time;
  options.after = fields.after.value_or(Timestamp());
  const bool bounded = fields.max_staleness_ms.has_value();
  options.consistency =
      fields.consistency.value_or(bounded ? Consistency::kBounded : Consistency::kLinearizable);
  if (bounded != (options.consistency == Consistency::kBounded)) {
    return bounded ? InvalidArgument(
                         "max-staleness is for bounded reads: leave it out, or say "
                         "consistency=bounded")
                   : InvalidArgument(
                         "consistency=bounded needs max-staleness, the milliseconds that the "
                         "answer may be behind");
  }
  options.max_staleness_ms = fields.max_staleness_ms.value_or(0);
  return options;
}

// What the parameters name, before it is known whether they suit each other.
struct Parameters {
  OwnFields own;
  std::vector<std::string> names;
  std::vector<std::string> queries, updates;
  Dataset query_dataset, update_dataset;
  std::string output;
};

Status DecodeParameters(std::string_view encoded, Parameters* parameters) {
  QR_ASSIGN_OR_RETURN(FormFields fields, DecodeForm(encoded));
  for (auto& [name, value] : fields) {
    parameters->names.push_back(name);
    QR_ASSIGN_OR_RETURN(const bool own, DecodeOption(name, value, &parameters->own));
    if (own) continue;
    if (name == "query") {
      parameters->queries.push_back(std::move(value));
      continue;
    }
    if (name == "update") {
      parameters->updates.push_back(std::move(value));
      continue;
    }
    if ((name == "format" || name == "output") && parameters->output.empty())
      parameters->output = TypesOfOutput(value);
    const bool of_query = name == "default-graph-uri" || name == "named-graph-uri";
    if (!of_query && name != "using-graph-uri" && name != "using-named-graph-uri") continue;
    if (of_query && value.empty()) continue;  // Not said.
    Dataset& dataset = of_query ? parameters->query_dataset : parameters->update_dataset;
    const bool named = name == "named-graph-uri" || name == "using-named-graph-uri";
    dataset.set = true;
    QR_ASSIGN_OR_RETURN((named ? dataset.named_graphs : dataset.default_graphs).emplace_back(),
                        GraphIri(name, value));
  }
  return OkStatus();
}

Status CheckNames(RequestKind kind, const Parameters& parameters) {
  for (const std::string& name : parameters.names) QR_RETURN_IF_ERROR(CheckParameter(kind, name));
  return OkStatus();
}

Status TakeText(std::vector<std::string>* texts, std::string_view name, std::string* text) {
  if (texts->size() != 1) {
    return InvalidArgument("the request has ", texts->size(), " parameters '", name,
                           "', expected one");
  }
  *text = std::move(texts->front());
  return OkStatus();
}

Status TakeDataset(ProtocolRequest* decoded, Parameters* parameters) {
  const bool is_query = decoded->kind == ProtocolRequest::Kind::kQuery;
  if ((is_query ? parameters->update_dataset : parameters->query_dataset).set) {
    return InvalidArgument(
        is_query ? "using-graph-uri and using-named-graph-uri are for updates; a query takes "
                   "default-graph-uri and named-graph-uri"
                 : "default-graph-uri and named-graph-uri are for queries; an update takes "
                   "using-graph-uri and using-named-graph-uri");
  }
  decoded->dataset = std::move(is_query ? parameters->query_dataset : parameters->update_dataset);
  return OkStatus();
}

Status DecodePost(const http::Request& request, ProtocolRequest* decoded, Parameters* parameters) {
  const std::string_view content_type = http::Find(request.headers, "content-type");
  const std::string media_type = MediaTypeOf(content_type);
  if (media_type != kFormType && media_type != kQueryType && media_type != kUpdateType) {
    return UnsupportedMediaType(content_type,
                                StrCat(kFormType, ", ", kQueryType, ", ", kUpdateType));
  }
  if (!CharsetIsUtf8(content_type))
    return UnsupportedMediaType(content_type, StrCat(media_type, " in UTF-8"));
  if (media_type == kFormType) {
    QR_RETURN_IF_ERROR(DecodeParameters(request.body, parameters));
    if (!parameters->queries.empty() && !parameters->updates.empty()) {
      return InvalidArgument("the request has both a query and an update, expected one");
    }
    const bool is_update = !parameters->updates.empty();
    decoded->kind = is_update ? ProtocolRequest::Kind::kUpdate : ProtocolRequest::Kind::kQuery;
    QR_RETURN_IF_ERROR(CheckNames(is_update ? RequestKind::kUpdate : RequestKind::kQuery, *parameters));
    return is_update ? TakeText(&parameters->updates, "update", &decoded->text)
                     : TakeText(&parameters->queries, "query", &decoded->text);
  }
  if (!parameters->queries.empty() || !parameters->updates.empty()) {
    return InvalidArgument(
        "the request has a query or an update in its URL and another in its body, expected one");
  }
  decoded->kind =
      media_type == kUpdateType ? ProtocolRequest::Kind::kUpdate : ProtocolRequest::Kind::kQuery;
  decoded->text = request.body;
  return CheckNames(media_type == kUpdateType ? RequestKind::kUpdate : RequestKind::kQuery, *parameters);
}

StatusOr<GraphStoreRequest::Method> DecodeMethod(const std::string& method) {
  using Method = GraphStoreRequest::Method;
  if (method == "GET") return Method::kGet;
  if (method == "HEAD") return Method::kHead;
  if (method == "PUT") return Method::kPut;
  if (method == "POST") return Method::kPost;
  if (method == "DELETE") return Method::kDelete;
  return MethodNotAllowed(method, "GET, HEAD, PUT, POST, DELETE");
}

bool IsQuadSyntax(rdf::Syntax syntax) {
  return syntax == rdf::Syntax::kNQuads || syntax == rdf::Syntax::kTriG;
}

// A document in such a syntax may name graphs or not.
bool FitsAnyTarget(rdf::Syntax syntax) { return syntax == rdf::Syntax::kJsonLd || syntax == rdf::Syntax::kBinary; }

constexpr std::string_view kFormDataType = "multipart/form-data";

// The syntax of a body, or of a part of one, that is to go where `request` says.
StatusOr<rdf::Syntax> BodySyntax(const GraphStoreRequest& request, std::string_view content_type) {
  const auto syntax = rdf::SyntaxByMediaType(content_type);
  if (!syntax.has_value()) {
    return UnsupportedMediaType(
        content_type,
        "text/turtle, application/n-triples, application/n-quads, application/trig, application/rdf+xml, "
        "application/ld+json, application/x-binary-rdf, and by POST multipart/form-data with parts of these");
  }
  if (!CharsetIsUtf8(content_type)) return UnsupportedMediaType(content_type, "the same in UTF-8");
  if (request.rules.any_syntax || FitsAnyTarget(*syntax) || request.whole_dataset == IsQuadSyntax(*syntax)) return *syntax;
  if (request.whole_dataset) {
    return InvalidArgument(
        "triples need a graph to go to: add ?default or ?graph=IRI, or send N-Quads, TriG or JSON-LD");
  }
  return InvalidArgument(
      "N-Quads and TriG name their graphs themselves: leave out ?default and ?graph, or send Turtle, "
      "N-Triples or RDF/XML");
}

Status DecodeGraphStoreBody(const http::Request& request, GraphStoreRequest* decoded) {
  const std::string_view content_type = http::Find(request.headers, "content-type");
  const bool posted = decoded->method == GraphStoreRequest::Method::kPost;
  if (posted && MediaTypeOf(content_type) == kFormDataType) {
    decoded->boundary = MediaTypeParameter(content_type, "boundary").value_or("");
    if (decoded->boundary.empty()) return InvalidArgument("the Content-Type ", kFormDataType, " has no boundary");
    return OkStatus();
  }
  if (posted && !decoded->rules.any_syntax && MediaTypeOf(content_type) == kWriteSetMediaType) {
    decoded->write_set = true;
    if (decoded->whole_dataset) return OkStatus();
    return InvalidArgument("a write set names its graphs itself: POST it to ", kGraphStorePath, " without ?default and ?graph");
  }
  if (posted && decoded->whole_dataset && !decoded->rules.any_syntax) {
    const auto syntax = rdf::SyntaxByMediaType(content_type);
    decoded->new_graph = syntax.has_value() && !IsQuadSyntax(*syntax) && !FitsAnyTarget(*syntax);
    decoded->whole_dataset = !decoded->new_graph;
  }
  QR_ASSIGN_OR_RETURN(decoded->syntax, BodySyntax(*decoded, content_type));
  return OkStatus();
}

// Which graph, or all of them, and what else the parameters say.
Status DecodeTarget(const http::Request& request, GraphStoreRequest* decoded) {
  using Method = GraphStoreRequest::Method;
  const bool reads = decoded->method == Method::kGet || decoded->method == Method::kHead;
  QR_ASSIGN_OR_RETURN(const FormFields fields, DecodeForm(request.query));
  OwnFields own_fields;
  int targets = 0;
  bool all = false;
  for (const auto& [name, value] : fields) {
    QR_RETURN_IF_ERROR(CheckParameter(reads ? RequestKind::kGraphRead : RequestKind::kGraphWrite, name));
    QR_RETURN_IF_ERROR(DecodeOption(name, value, &own_fields).status());
    if ((name == "default" || name == "all") && !value.empty() && value != "true") {
      return InvalidArgument("the parameter ", name, " is '", value, "', expected it without a value");
    }
    targets += name == "default" || name == "graph" || name == "all" ? 1 : 0;
    all |= name == "all";
    if (name == "graph") {
      QR_ASSIGN_OR_RETURN(decoded->graph, GraphIri("graph", value));
    }
  }
  if (request.path.size() > kGraphStorePath.size() && request.path.starts_with(kGraphStorePath)) {
    ++targets;
    QR_ASSIGN_OR_RETURN(decoded->graph, GraphIri("graph (the request's URL)", RequestUrl(request)));
  }
  if (targets > 1) {
    return InvalidArgument("the request names ", targets,
                           " graphs, expected ?default, ?graph=IRI, ?all or a path below ", kGraphStorePath, "/ once");
  }
  const bool removes = decoded->method == Method::kPut || decoded->method == Method::kDelete;
  if (targets == 0 && removes) {
    return InvalidArgument("nothing was done: ", request.method, " of which graph? Add ?graph=IRI or ?default, or ?all to ",
                           decoded->method == Method::kPut ? "replace" : "delete", " the whole dataset");
  }
  decoded->whole_dataset = targets == 0 || all;
  QR_ASSIGN_OR_RETURN(decoded->options, Combine(own_fields));
  if (reads) decoded->options.coding = http::NegotiateCoding(request.headers);
  return OkStatus();
}

}  // namespace

StatusOr<std::optional<int64_t>> DecodeTimeout(const std::string& value) {
  std::optional<int64_t> timeout_ms;
  if (value.empty() || value == "0") return timeout_ms;
  QR_ASSIGN_OR_RETURN(timeout_ms, DecodeMilliseconds("timeout", value));
  return timeout_ms;
}

StatusOr<RequestOptions> DecodePatchOptions(const http::Request& request) {
  QR_ASSIGN_OR_RETURN(const FormFields fields, DecodeForm(request.query));
  OwnFields own_fields;
  for (const auto& [name, value] : fields) {
    if (name != "timeout" && name != "dry-run") {
      return InvalidArgument("nothing was done: a patch has no parameter '", name,
                             "'; it takes timeout and dry-run, and its rows name their graphs");
    }
    QR_RETURN_IF_ERROR(DecodeOption(name, value, &own_fields).status());
  }
  return Combine(own_fields);
}

std::string RequestUrl(const http::Request& request) {
  const std::string_view host = http::Find(request.headers, "host");
  if (host.empty() || rdf::FindForbiddenInIri(host) != std::string_view::npos) return {};
  return StrCat(request.secure ? "https://" : "http://", host, request.path);
}

bool AsksForDescription(const http::Request& request) {
  if (request.method != "GET" && request.method != "HEAD") return false;
  if (request.query.starts_with("query=")) return false;  // The usual query is then decoded only once.
  const auto fields = DecodeForm(request.query);
  if (!fields.ok()) return false;
  for (const auto& [name, value] : *fields) {
    if (name == "query" || name == "update" || !CheckParameter(RequestKind::kQuery, name).ok()) return false;
  }
  return true;
}

StatusOr<std::vector<Document>> DocumentsOf(const GraphStoreRequest& request, std::string_view body) {
  if (request.boundary.empty()) return std::vector<Document>{{request.syntax, body}};
  QR_ASSIGN_OR_RETURN(const auto parts, SplitMultipart(body, request.boundary));
  std::vector<Document> documents;
  for (const BodyPart& part : parts) {
    // Browsers send files whose type they do not know as application/octet-stream.
    const auto by_name = rdf::SyntaxByExtension(part.file_name);
    const bool unknown = !rdf::SyntaxByMediaType(part.content_type).has_value() && by_name.has_value();
    const std::string type(unknown ? rdf::MediaType(*by_name) : std::string_view(part.content_type));
    QR_ASSIGN_OR_RETURN(const rdf::Syntax syntax, BodySyntax(request, type));
    documents.push_back({syntax, part.body});
  }
  return documents;
}

StatusOr<ProtocolRequest> DecodeRequest(const http::Request& request) {
  ProtocolRequest decoded;
  decoded.accept = http::Find(request.headers, "accept");
  decoded.by = request.by;
  Parameters parameters;
  const bool is_post = request.method == "POST";
  if (!is_post && request.method != "GET" && request.method != "HEAD") {
    return MethodNotAllowed(request.method, "GET, HEAD, POST");
  }
  QR_RETURN_IF_ERROR(DecodeParameters(request.query, &parameters));
  if (is_post) {
    QR_RETURN_IF_ERROR(DecodePost(request, &decoded, &parameters));
  } else {
    if (!parameters.updates.empty())
      return InvalidArgument("an update must be sent with POST, not ", request.method);
    QR_RETURN_IF_ERROR(CheckNames(RequestKind::kQuery, parameters));
    QR_RETURN_IF_ERROR(TakeText(&parameters.queries, "query", &decoded.text));
  }
  if (rdf::FindInvalidUtf8(decoded.text) != std::string::npos)
    return InvalidArgument("the text is not UTF-8");
  QR_RETURN_IF_ERROR(TakeDataset(&decoded, &parameters));
  QR_ASSIGN_OR_RETURN(decoded.options, Combine(parameters.own));
  if (decoded.kind == ProtocolRequest::Kind::kUpdate) {
    QR_ASSIGN_OR_RETURN(decoded.conditions, DecodePreconditions(request));
  } else {
    decoded.options.coding = http::NegotiateCoding(request.headers);
    decoded.output = std::move(parameters.output);
  }
  return decoded;
}

StatusOr<GraphStoreRequest> DecodeGraphStoreRequest(const http::Request& request, const GraphStoreRules& rules) {
  GraphStoreRequest decoded;
  decoded.rules = rules;
  decoded.accept = http::Find(request.headers, "accept");
  decoded.by = request.by;
  decoded.client = request.client;
  QR_ASSIGN_OR_RETURN(decoded.method, DecodeMethod(request.method));
  QR_RETURN_IF_ERROR(DecodeTarget(request, &decoded));
  const bool has_body = request.method == "PUT" || request.method == "POST";
  const GraphUse use = has_body ? GraphUse::kInsert : request.method == "DELETE" ? GraphUse::kDelete : GraphUse::kRead;
  QR_RETURN_IF_ERROR(TranslateGraphName(rules.vendor, use, &decoded.graph).status());
  QR_ASSIGN_OR_RETURN(decoded.conditions, DecodePreconditions(request));
  if (has_body) {
    QR_RETURN_IF_ERROR(DecodeGraphStoreBody(request, &decoded));
  }
  return decoded;
}

}  // namespace quadraft::sparql

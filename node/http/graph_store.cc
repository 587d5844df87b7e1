#include "node/http/graph_store.h"

#include <algorithm>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "core/rdf/chars.h"
#include "core/rdf/portable_labels.h"
#include "core/rdf/syntax.h"
#include "core/txn/write_set_builder.h"
#include "node/shard/content_tag.h"
#include "sparql/own_limit.h"
#include "sparql/parser/parser.h"
#include "sparql/protocol/form.h"

namespace quadraft::node {
namespace {

constexpr size_t kBlankScopeBytesMax = 64;

// Takes `prefix` off the blank nodes that the document has labelled. Those that its reader has
// numbered (core/rdf/syntax.h) keep it, so that they are new nodes. A label is read as answers show it.
void RestoreBlankLabels(std::string_view prefix, rdf::Syntax syntax, rdf::Quad* quad) {
  constexpr std::string_view kNumbered = "anon";
  const bool numbers = syntax != rdf::Syntax::kNTriples && syntax != rdf::Syntax::kNQuads;
  for (rdf::Term* term : {&quad->subject, &quad->object, &quad->graph}) {
    rdf::RenameBlanks(term, [&](std::string_view label) {
      const std::string_view own = label.substr(prefix.size());
      const bool numbered = numbers && own.size() > kNumbered.size() && own.starts_with(kNumbered) && rdf::IsAsciiDigit(own[kNumbered.size()]);
      return numbered ? std::string(label) : rdf::StoredLabel(own);
    });
  }
}

}  // namespace

StatusOr<std::string> BlankScope(const http::Request& request) {
  QR_ASSIGN_OR_RETURN(const sparql::FormFields fields, sparql::DecodeForm(request.query));
  for (const auto& [name, value] : fields) {
    if (name != "blank-scope") continue;
    const bool plain = std::all_of(value.begin(), value.end(), [](char c) {
      return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
    });
    if (value.empty() || !plain || value.size() > kBlankScopeBytesMax) {
      return InvalidArgument("blank-scope: expected 1 to ", kBlankScopeBytesMax, " letters and digits");
    }
    return value;
  }
  return std::string();
}

StatusOr<sparql::Query> GraphQuery(const sparql::GraphStoreRequest& request) {
  if (request.whole_dataset) {
    // Each template fits the solutions of one branch only: a triple with an unbound variable is left out.
    QR_ASSIGN_OR_RETURN(sparql::Query query,
                        sparql::ParseQuery("CONSTRUCT { ?s ?p ?o . ?a ?b ?c } WHERE { { ?s ?p ?o } UNION { GRAPH ?g { ?a ?b ?c } } }", {}));
    const auto& names = query.variables;
    const auto graph = std::find(names.begin(), names.end(), "g") - names.begin();
    query.construct.at(1).graph = sparql::Var{static_cast<uint32_t>(graph)};
    return query;
  }
  std::string text = "CONSTRUCT { ?s ?p ?o } WHERE { ";
  if (!request.graph.is_default_graph()) {
    text += "GRAPH ";
    rdf::AppendNTerm(&text, request.graph);
  }
  text += " { ?s ?p ?o } }";
  return sparql::ParseQuery(text, {});
}

StatusOr<ParsedBody> ParseBody(const sparql::GraphStoreRequest& request, const std::string& blank_prefix,
                               std::string_view body, const rdf::ReadLimits& limits) {
  QR_ASSIGN_OR_RETURN(const auto documents, sparql::DocumentsOf(request, body));
  rdf::ReaderOptions options;
  if (!request.whole_dataset) options.graph = request.graph;
  if (request.graph.is_iri()) options.base = request.graph.value;
  if (!request.rules.base.empty()) options.base = request.rules.base;
  options.refuse_losses = true;
  options.check_interrupted = limits.check_interrupted;
  const bool puts = request.method == sparql::GraphStoreRequest::Method::kPut;
  txn::WriteSetBuilder writes;
  absl::flat_hash_set<txn::WriteSetBuilder::Numbers> different;
  TagOfQuads tag;
  rdf::ReadBudget budget(body.size(), limits);
  const auto insert = [&](const rdf::Quad& quad) {
    const txn::WriteSetBuilder::Numbers numbers = writes.AddTerms(quad);
    if (different.insert(numbers).second) {
      writes.Insert(numbers);
      if (puts) tag.Add(quad, rdf::QuadFingerprint(quad));
    }
    return budget.CountWritten(quad, different.size(), writes.term_count(), writes.memory_bytes() + different.capacity() * sizeof(numbers));
  };
  for (size_t i = 0; i < documents.size(); ++i) {
    // Labels of two documents are never the same node.
    options.blank_prefix = documents.size() == 1 ? blank_prefix : StrCat(blank_prefix, i, "x");
    auto reader = rdf::NewReader(documents[i].syntax, options);
    reader->OnQuad([&](rdf::Quad&& quad) -> Status {
      if (!request.whole_dataset && request.rules.any_syntax) quad.graph = request.graph;
      if (request.rules.keep_blank_labels) RestoreBlankLabels(options.blank_prefix, documents[i].syntax, &quad);
      for (const rdf::Term& context : request.rules.contexts) {
        quad.graph = context;
        QR_RETURN_IF_ERROR(insert(quad));
      }
      if (!request.rules.contexts.empty()) return OkStatus();
      QR_RETURN_IF_ERROR(sparql::TranslateGraphName(request.rules.vendor, sparql::GraphUse::kInsert, &quad.graph).status());
      if (!request.whole_dataset && quad.graph != request.graph) {
        return InvalidArgument("the body names a graph of its own; omit ?default and ?graph to write quads");
      }
      return insert(quad);
    });
    Status status = reader->Feed(documents[i].text);
    if (status.ok()) status = reader->Finish();
    if (!status.ok()) return sparql::AsOwnLimit(documents.size() == 1 ? status : Annotate(status, StrCat("part ", i + 1, " of the body")));
  }
  return ParsedBody{.write_set = writes.Encode(),
                    .quads = puts ? different.size() : 0,
                    .empty = different.empty(),
                    .tag = puts ? tag.Text(request.whole_dataset) : ""};
}

std::string ClearText(const sparql::GraphStoreRequest& request) {
  if (request.whole_dataset) return "CLEAR SILENT ALL";
  if (request.graph.is_default_graph()) return "CLEAR SILENT DEFAULT";
  std::string text = "CLEAR SILENT GRAPH ";
  rdf::AppendNTerm(&text, request.graph);
  return text;
}

int Success::StatusFor(const proto::MutationResponse& done) const {
  if (missing_when_unchanged && done.deleted() == 0) return 404;
  if (graph_was_missing && done.inserted() > 0) return 201;
  const bool created = put_quads && *put_quads > 0 && done.deleted() == 0 && done.inserted() == *put_quads;
  return created ? 201 : status;
}

}  // namespace quadraft::node

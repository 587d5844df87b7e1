#include "tools/cli/partition/workload.h"

#include <algorithm>
#include <cctype>
#include <iterator>
#include <nlohmann/json.hpp>
#include <vector>

#include "core/rdf/jsonld/json.h"
#include "core/rdf/text.h"
#include "sparql/algebra/walk.h"
#include "sparql/parser/parser.h"

namespace quadraft::cli {
namespace {

// Reduces the triples and paths of a query to edges with one predicate each.
class QueryEdges {
 public:
  struct Edge {
    sparql::VarOrTerm from;
    std::string predicate;
    sparql::VarOrTerm to;
  };

  explicit QueryEdges(const sparql::Query& query)
      : next_variable_(static_cast<uint32_t>(query.variables.size())) {
    if (query.pattern == nullptr) return;
    sparql::AnyPattern(*query.pattern, [this](const sparql::Pattern& pattern) {
      for (const sparql::TriplePattern& triple : pattern.triples) AddTriple(triple);
      return false;
    });
  }

  const std::vector<Edge>& edges() const { return edges_; }

 private:
  void AddTriple(const sparql::TriplePattern& triple) {
    if (triple.path != nullptr) return AddPath(triple.subject, *triple.path, triple.object);
    const auto* const predicate = std::get_if<rdf::Term>(&triple.predicate);
    edges_.push_back(
        {triple.subject, predicate == nullptr ? "" : rdf::EncodeTerm(*predicate), triple.object});
  }

  void AddPath(const sparql::VarOrTerm& subject, const sparql::Path& path,
               const sparql::VarOrTerm& object) {
    using sparql::PathKind;
    if (path.kind == PathKind::kLink)
      return edges_.push_back({subject, rdf::EncodeTerm(path.iri), object});
    const bool repeats = path.kind == PathKind::kOneOrMore || path.kind == PathKind::kZeroOrMore;
    sparql::VarOrTerm from = path.kind == PathKind::kInverse ? object : subject;
    const sparql::VarOrTerm& end = path.kind == PathKind::kInverse ? subject : object;
    for (const auto& step : path.args) {
      const bool goes_on = path.kind == PathKind::kSequence && step != path.args.back();
      const sparql::VarOrTerm to = goes_on ? sparql::Var{next_variable_++} : end;
      AddPath(from, *step, to);
      if (goes_on) from = to;
    }
    // A repetition reads the quads of the nodes that it reaches.
    if (repeats) edges_.push_back({object, "", sparql::Var{next_variable_++}});
  }

  uint32_t next_variable_;
  std::vector<Edge> edges_;
};

void AddLoggedQuery(const nlohmann::json& entry, Workload* workload) {
  for (const char* const field : {"query", "text"}) {
    if (entry.contains(field) && entry[field].is_string())
      return workload->AddQuery(entry[field].get<std::string>()).IgnoreError();
  }
  ++workload->skipped;
}

// Takes a byte order mark and white space from `in`. Returns what it has taken, without the mark.
std::string TakeLeadingSpace(std::istream& in) {
  std::string taken;
  for (const char byte : rdf::kByteOrderMark) {
    if (in.peek() != static_cast<unsigned char>(byte)) break;
    taken.push_back(static_cast<char>(in.get()));
  }
  if (taken == rdf::kByteOrderMark) taken.clear();
  while (std::isspace(in.peek()) != 0) taken.push_back(static_cast<char>(in.get()));
  return taken;
}

}  // namespace

Status Workload::Read(std::istream& in) {
  const auto parse = [](const std::string& json) {
    return nlohmann::json::parse(json, nullptr, /*allow_exceptions=*/false);
  };
  const uint64_t before = queries;
  std::string text = TakeLeadingSpace(in);
  const int first = in.peek();
  if (first == '{') {
    for (std::string line; std::getline(in >> std::ws, line);) AddLoggedQuery(parse(line), this);
  } else if (in.good()) {
    text.append(std::istreambuf_iterator<char>(in), {});
    if (first != '[') return AddQuery(text);
    const nlohmann::json entries = parse(text);
    // Only this second parser says where the syntax error is.
    if (entries.is_discarded()) QR_RETURN_IF_ERROR(rdf::jsonld::ParseJson(text).status());
    for (const nlohmann::json& entry : entries) AddLoggedQuery(entry, this);
  }
  if (queries > before) return OkStatus();
  return InvalidArgument(
      "found no query; expected a readable file with SPARQL, or with JSON objects that have SPARQL "
      "in \"query\" or \"text\"");
}

Status Workload::AddQuery(std::string_view text) {
  const StatusOr<sparql::Query> query = sparql::ParseQuery(text, {});
  ++(query.ok() ? queries : skipped);
  QR_RETURN_IF_ERROR(query.status());
  const QueryEdges found(*query);
  const auto& edges = found.edges();
  for (auto edge = edges.begin(); edge != edges.end(); ++edge) {
    if (edge->predicate.empty()) continue;
    const auto sibling =
        std::ranges::find(edge + 1, edges.end(), edge->from, &QueryEdges::Edge::from);
    if (sibling != edges.end() && !sibling->predicate.empty())
      ++stars[{edge->predicate, sibling->predicate}];
    const auto next = std::ranges::find(edges, edge->to, &QueryEdges::Edge::from);
    if (next == edges.end()) continue;
    Link& link = links[edge->predicate];
    ++link.uses;
    link.next = next->predicate.empty() ? edge->predicate : next->predicate;
  }
  return OkStatus();
}

double Workload::WeightOfLink(const std::string& predicate) const {
  if (queries == 0) return 1;
  const auto link = links.find(predicate);
  return link == links.end() ? 0 : link->second.uses;
}

}  // namespace quadraft::cli

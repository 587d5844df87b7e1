#include "tools/cli/partition/workload.h"

#include <algorithm>
#include <cctype>
#include <iterator>
#include <nlohmann/json.hpp>
#include <set>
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

void AddJoins(const sparql::Query& query, double uses, Workload* workload) {
  const QueryEdges found(query);
  const auto& edges = found.edges();
  for (auto edge = edges.begin(); edge != edges.end(); ++edge) {
    if (edge->predicate.empty()) continue;
    const auto sibling =
        std::ranges::find(edge + 1, edges.end(), edge->from, &QueryEdges::Edge::from);
    if (sibling != edges.end() && !sibling->predicate.empty())
      workload->stars[{edge->predicate, sibling->predicate}] += uses;
    const auto next = std::ranges::find(edges, edge->to, &QueryEdges::Edge::from);
    if (next == edges.end()) continue;
    Workload::Link& link = workload->links[edge->predicate];
    link.uses += uses;
    link.next = next->predicate.empty() ? edge->predicate : next->predicate;
  }
}

uint64_t CountOfShape(const nlohmann::json& shape, const char* name) {
  if (!shape.contains("counts") || !shape["counts"].contains(name)) return 0;
  const nlohmann::json& count = shape["counts"][name];
  return count.is_number_unsigned() ? count.get<uint64_t>() : 0;
}

// The patterns of a shape are SPARQL, except that `_` stands for a constant.
StatusOr<sparql::Query> QueryOfShape(const nlohmann::json& shape) {
  if (!shape.contains("patterns")) return InvalidArgument("no node has sent the shape");
  std::string text = "ASK {";
  for (const nlohmann::json& pattern : shape["patterns"]) {
    for (const char* const position : {"subject", "predicate", "object"}) {
      if (!pattern.contains(position) || !pattern[position].is_string())
        return InvalidArgument("a pattern has no ", position);
      StrAppend(&text, " ", pattern[position] == "_" ? "[]" : pattern[position].get<std::string>());
    }
    text += " .";
  }
  return sparql::ParseQuery(text + " }", {});
}

void AddLoggedQuery(const nlohmann::json& entry, Workload* workload) {
  if (entry.contains("shapes")) return workload->AddShapes(entry["shapes"]);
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
    for (std::string line; std::getline(in >> std::ws, line);) {
      // `queries shapes -o json` indents its one object.
      if (line == "{" || line == "{\r") line.append(std::istreambuf_iterator<char>(in), {});
      AddLoggedQuery(parse(line), this);
    }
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
  AddJoins(*query, 1, this);
  return OkStatus();
}

// Calls alone would miss a rare join that moves most bytes. Bytes alone would miss the joins that
// the present partitioner already keeps within shards.
void Workload::AddShapes(const nlohmann::json& shapes) {
  struct Joining {
    sparql::Query query;
    double calls = 0, bytes = 0;
  };
  std::set<std::string> ids;
  std::vector<Joining> joining;
  double all_calls = 0, all_bytes = 0;
  for (const nlohmann::json& shape : shapes) {
    if (!shape.contains("id") || !shape["id"].is_string()) continue;
    if (!ids.insert(shape["id"].get<std::string>()).second) continue;
    const uint64_t calls = CountOfShape(shape, "calls");
    StatusOr<sparql::Query> query = QueryOfShape(shape);
    if (!query.ok()) {
      skipped += calls;
      continue;
    }
    Workload joins;
    AddJoins(*query, 1, &joins);
    if (joins.stars.empty() && joins.links.empty()) continue;
    queries += calls;
    joining.push_back({*std::move(query), static_cast<double>(calls),
                       static_cast<double>(CountOfShape(shape, "moved_bytes"))});
    all_calls += joining.back().calls;
    all_bytes += joining.back().bytes;
  }
  for (const auto& [query, calls, bytes] : joining)
    AddJoins(query, all_bytes == 0 ? calls : (calls + all_calls * bytes / all_bytes) / 2, this);
}

double Workload::WeightOfLink(const std::string& predicate) const {
  if (queries == 0) return 1;
  const auto link = links.find(predicate);
  return link == links.end() ? 0 : link->second.uses;
}

}  // namespace quadraft::cli

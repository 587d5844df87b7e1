#include "sim/everything/model.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/rdf/dataset_graph.h"
#include "core/rdf/internal_graph.h"
#include "core/rdf/syntax.h"
#include "sparql/parser/parser.h"

namespace quadraft::sim::everything {

Standpoint::Standpoint(const Metadata& metadata, const Caller& caller) {
  const auto dataset = metadata.datasets.find(caller.dataset);
  if (dataset == metadata.datasets.end()) return;
  dataset_ = dataset->second;
  admitted_ = caller.token.empty();
  const auto token = metadata.tokens.find(caller.token);
  if (token == metadata.tokens.end() || !metadata.users.contains(token->second)) return;
  actions_.emplace();
  for (const auth::Grant& grant : metadata.users.at(token->second)) {
    if ((grant.dataset.empty() ? "ds" : grant.dataset) == caller.dataset &&
        (grant.purpose.empty() || grant.purpose == caller.purpose))
      (*actions_)[grant.iri] |= grant.actions;
  }
  admitted_ = !actions_->empty();
}

bool Standpoint::May(auth::Action action, const std::string& graph) const {
  return admitted_ &&
         (!actions_ || (actions_->contains(graph) && (actions_->at(graph) & action) != 0));
}

oracle::Dataset Standpoint::Visible(const oracle::Dataset& stored) const {
  oracle::Dataset visible;
  for (const auto& [name, graph] : stored.graphs()) {
    const rdf::Term own = rdf::OwnGraphName(name);
    if (rdf::DatasetOfGraph(name) == dataset_.id && May(auth::kRead, own.value))
      visible.Replace(own, graph);
  }
  return visible;
}

std::string Standpoint::MeaningOf(const Text& text) const {
  if (dataset_.infers && !text.inferred.empty()) return StrCat(kPrologue, text.inferred);
  return StrCat(kPrologue, text.plain.empty() ? text.sent : text.plain);
}

std::string Standpoint::Contradiction(const Text& query, const oracle::Dataset& stored,
                                      const oracle::Answer& answer) const {
  if (!admitted_) return "the caller had no access";
  const StatusOr<sparql::Query> parsed = sparql::ParseQuery(MeaningOf(query), {});
  QR_CHECK(parsed.ok()) << Message(parsed.status());
  const oracle::Judgement judged = oracle::JudgeAnswer(*parsed, Visible(stored), answer);
  QR_CHECK(judged.verdict != oracle::Judgement::kBeyond) << judged.why;
  return judged.verdict == oracle::Judgement::kRight ? "" : judged.why;
}

oracle::Dataset Standpoint::After(const Text& update, oracle::Dataset stored) const {
  const StatusOr<sparql::Update> parsed = sparql::ParseUpdate(MeaningOf(update), {});
  QR_CHECK(parsed.ok()) << Message(parsed.status());
  const oracle::Dataset before = Visible(stored);
  const StatusOr<oracle::Dataset> after = oracle::Apply(*parsed, before, "unused");
  QR_CHECK(after.ok()) << Message(after.status());
  for (const auto& [own, graph] : before.graphs()) stored.Clear(rdf::StoredGraph(dataset_.id, own));
  for (const auto& [own, graph] : after->graphs())
    stored.Replace(rdf::StoredGraph(dataset_.id, own), graph);
  return stored;
}

std::set<std::string> ViolationsIn(const oracle::Dataset& stored, const std::string& dataset_id) {
  std::set<std::string> violations;
  if (!stored.Has(rdf::StoredGraph(dataset_id, rdf::Term::Iri(kShapesGraph)))) return violations;
  // The objects by the local name of the predicate and by the subject, in the merge of all graphs.
  std::map<std::string, std::map<std::string, std::set<std::string>>> objects;
  for (const auto& [name, graph] : stored.graphs()) {
    if (rdf::DatasetOfGraph(name) != dataset_id || rdf::IsMergeableGraph(rdf::OwnGraphName(name)))
      continue;
    for (const auto& [s, p, o] : graph)
      objects[p.value.substr(p.value.find_last_of(":#") + 1)][s.value].insert(o.value);
  }
  for (const auto& [subject, values] : objects["value"]) {
    if (values.size() > 1) violations.insert(StrCat(subject, " has several values"));
  }
  const auto is_below_top = [&objects](const std::string& type) {
    return type == "urn:e:Top" || objects["subClassOf"][type].contains("urn:e:Top");
  };
  for (const auto& [subject, targets] : objects["link"]) {
    for (const std::string& target : targets) {
      if (std::ranges::none_of(objects["type"][target], is_below_top))
        violations.insert(StrCat(subject, " links to ", target, ", which is no :Top"));
    }
  }
  if (!objects["gone"].empty()) violations.insert("the SPARQL constraint fails");
  return violations;
}

std::vector<rdf::Quad> Without(const oracle::Dataset& a, const oracle::Dataset& b) {
  std::vector<rdf::Quad> quads;
  for (const auto& [name, graph] : a.graphs()) {
    const oracle::Graph& other = b.graph(name);
    for (const oracle::Triple& triple : graph) {
      if (!other.contains(triple))
        quads.push_back({triple.subject, triple.predicate, triple.object, name});
    }
  }
  return quads;
}

std::string DescribeChange(const oracle::Dataset& before, const oracle::Dataset& after) {
  constexpr size_t kShownBytesMax = 1000;
  std::string text;
  for (const bool added : {true, false}) {
    for (const rdf::Quad& quad : added ? Without(after, before) : Without(before, after)) {
      if (text.size() > kShownBytesMax) return text + "...";
      text += added ? "+" : "-";
      rdf::AppendNQuad(&text, quad);
      text.back() = ' ';
    }
  }
  return text.empty() ? "nothing" : text;
}

}  // namespace quadraft::sim::everything

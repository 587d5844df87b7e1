#include "tools/cli/partition/subject_graph.h"

#include <algorithm>
#include <cmath>
#include <compare>
#include <utility>

#include "core/shard/subject_table.h"

namespace quadraft::cli {
namespace {

// The planner chooses among twice as many subjects as it may place.
constexpr size_t kKeptPerPlacedSubject = 2, kLinksPerPlacedSubject = 12;
// The links of further predicates are left out.
constexpr size_t kLinkPredicatesMax = 100'000;
// A least hash is ignored if more than one in so many subjects share it, and not just a few.
constexpr size_t kSharedByOneInMin = 50, kSharedByFew = 100;

// Each round of mixing stands for another hash function.
void AddToMinHashes(uint64_t key, SubjectGraph::Subject* subject) {
  for (uint32_t& least : subject->min_hashes) {
    key = (key ^ (key >> 29)) * 0x9e3779b97f4a7c15u;
    least = std::min(least, static_cast<uint32_t>(key >> 32));
  }
}

}  // namespace

SubjectGraph::SubjectGraph(Options options) : options_(std::move(options)) {}

uint32_t SubjectGraph::VertexOf(uint64_t key) {
  if (const auto found = vertices_.find(key); found != vertices_.end()) return found->second;
  if (subjects_.size() >= kKeptPerPlacedSubject * options_.placed_max) {
    is_complete_ = false;
    return WeightedGraph::kNoVertex;
  }
  const auto vertex = static_cast<uint32_t>(subjects_.size());
  vertices_.emplace(key, vertex);
  subjects_.push_back({.key = key});
  subjects_.back().min_hashes.fill(UINT32_MAX);
  AddToMinHashes(key, &subjects_.back());
  return vertex;
}

void SubjectGraph::Add(const rdf::Quad& quad) {
  if (!quad.subject.is_iri()) return;
  const uint32_t vertex = VertexOf(SubjectTable::KeyOf(rdf::EncodeTerm(quad.subject)));
  if (vertex == WeightedGraph::kNoVertex) return;
  Subject& subject = subjects_[vertex];
  ++subject.quads;
  const uint64_t object = SubjectTable::KeyOf(rdf::EncodeTerm(quad.object));
  AddToMinHashes(object, &subject);
  if (!quad.object.is_iri()) return;
  AddLink(vertex, quad.predicate, object);
  if (quad.predicate.value != rdf::kRdfType) return;
  const auto chosen = std::ranges::find(options_.classes, quad.object.value);
  if (chosen == options_.classes.end()) return;
  subject.chosen_class =
      std::min(subject.chosen_class, static_cast<uint32_t>(chosen - options_.classes.begin()));
}

// This is reservoir sampling.
void SubjectGraph::AddLink(uint32_t subject, const rdf::Term& predicate, uint64_t object) {
  auto known = predicates_.find(predicate.value);
  if (known == predicates_.end()) {
    if (predicates_.size() >= kLinkPredicatesMax) return;
    known = predicates_.emplace(predicate.value, static_cast<uint32_t>(predicates_.size())).first;
  }
  const Link link{subject, known->second, object};
  if (++links_seen_ <= kLinksPerPlacedSubject * options_.placed_max) return links_.push_back(link);
  if (const uint64_t slot = random_.Below(links_seen_); slot < links_.size()) links_[slot] = link;
}

std::vector<uint64_t> SubjectGraph::Weights() const {
  std::vector<uint64_t> weights(subjects_.size());
  std::ranges::transform(subjects_, weights.begin(), &Subject::quads);
  return weights;
}

WeightedGraph SubjectGraph::Links(const Workload& workload) const {
  std::vector<float> uses(predicates_.size());
  for (const auto& [iri, number] : predicates_)
    uses[number] = static_cast<float>(workload.WeightOfLink(rdf::EncodeTerm(rdf::Term::Iri(iri))));
  std::vector<WeightedGraph::Edge> edges;
  for (const Link& link : links_) {
    const auto target = vertices_.find(link.object);
    if (target != vertices_.end() && uses[link.predicate] > 0)
      edges.push_back({link.subject, target->second, uses[link.predicate]});
  }
  return {Weights(), edges};
}

// The subjects that share a least hash form a chain, so the edges grow only with the subjects. The
// next hash orders the chain, which makes its neighbours more alike than its other members.
WeightedGraph SubjectGraph::Similarities() const {
  struct Member {
    uint32_t hash = 0, next_hash = 0, lot = 0, vertex = 0;
    auto operator<=>(const Member&) const = default;
  };
  std::vector<Member> members(subjects_.size());
  std::vector<WeightedGraph::Edge> edges;
  // An object that many subjects have, such as a class, says little about any two of them.
  std::vector<std::array<float, kMinHashes>> rarities(subjects_.size());
  Random random(1, "partition/chains");
  for (size_t i = 0; i < kMinHashes; ++i) {
    for (uint32_t vertex = 0; vertex < subjects_.size(); ++vertex) {
      const auto& hashes = subjects_[vertex].min_hashes;
      members[vertex] = {hashes[i], hashes[(i + 1) % kMinHashes],
                         static_cast<uint32_t>(random.Next()), vertex};
    }
    std::ranges::sort(members);
    for (size_t begin = 0, end = 0; begin < members.size(); begin = end) {
      while (end < members.size() && members[end].hash == members[begin].hash) ++end;
      if (end - begin > subjects_.size() / kSharedByOneInMin + kSharedByFew) continue;
      for (size_t at = begin; at < end; ++at) {
        rarities[members[at].vertex][i] = 1 / std::sqrt(static_cast<float>(end - begin));
        if (at > begin) edges.push_back({members[at - 1].vertex, members[at].vertex});
      }
    }
  }
  for (WeightedGraph::Edge& edge : edges) {
    for (size_t i = 0; i < kMinHashes; ++i) {
      if (subjects_[edge.from].min_hashes[i] == subjects_[edge.to].min_hashes[i])
        edge.weight += rarities[edge.from][i];
    }
  }
  return {Weights(), edges};
}

}  // namespace quadraft::cli

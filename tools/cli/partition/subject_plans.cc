#include "tools/cli/partition/subject_plans.h"

#include <algorithm>
#include <numeric>
#include <utility>
#include <vector>

#include "tools/cli/partition/communities.h"

namespace quadraft::cli {
namespace {

// A shard can be halved twice before a split divides a group.
constexpr uint32_t kGroupsOfShard = 4;

// Some subjects, and the graph among them. Its vertex i is the subject with the index members[i].
struct SubjectSubset {
  std::vector<uint32_t> members;
  WeightedGraph graph;
};

template <typename IsMember>
SubjectSubset SubsetOf(const WeightedGraph& graph, IsMember is_member) {
  std::vector<uint32_t> members, image(graph.size(), WeightedGraph::kNoVertex);
  for (uint32_t vertex = 0; vertex < graph.size(); ++vertex) {
    if (!is_member(vertex)) continue;
    image[vertex] = static_cast<uint32_t>(members.size());
    members.push_back(vertex);
  }
  WeightedGraph among = graph.Mapped(image, static_cast<uint32_t>(members.size()));
  return {std::move(members), std::move(among)};
}

Status CheckHasSubjects(const PlanningInput& input) {
  if (input.subjects != nullptr) return OkStatus();
  return FailedPrecondition(
      "it needs all subjects, and only a sample of them was read; raise --read-quads");
}

size_t TableCapacity(const PlanningInput& input) {
  return std::min(
      input.subjects->options().placed_max,
      SubjectTable::EntriesWithin(input.shards * kGroupsOfShard, PartitionPlan::kTableBytesMax));
}

// Divides the subjects among `shards` shards from `first_shard` on, and then among their groups.
Status PlaceSubset(const PlanningInput& input, const SubjectSubset& subset, uint32_t first_shard,
                   uint32_t shards, std::vector<SubjectTable::Entry>* entries) {
  QR_ASSIGN_OR_RETURN(const std::vector<uint32_t> shard_of,
                      DivideByCommunities(subset.graph, shards));
  for (uint32_t shard = 0; shard < shards; ++shard) {
    const SubjectSubset part =
        SubsetOf(subset.graph, [&](uint32_t vertex) { return shard_of[vertex] == shard; });
    QR_ASSIGN_OR_RETURN(const std::vector<uint32_t> group_of,
                        DivideByCommunities(part.graph, kGroupsOfShard));
    for (size_t i = 0; i < part.members.size(); ++i) {
      entries->push_back({input.subjects->subjects()[subset.members[part.members[i]]].key,
                          (first_shard + shard) * kGroupsOfShard + group_of[i]});
    }
  }
  return OkStatus();
}

StatusOr<PartitionPlan> PlanOfEntries(const PlanningInput& input,
                                      std::vector<SubjectTable::Entry> entries) {
  PartitionPlan plan{.kind = PartitionPlan::Kind::kSubjects};
  QR_ASSIGN_OR_RETURN(plan.subjects,
                      SubjectTable::Build(input.shards * kGroupsOfShard, std::move(entries)));
  return plan;
}

// A subject without edges needs no entry, since the table spreads unknown subjects evenly.
SubjectSubset MostConnected(const WeightedGraph& graph, size_t count_max) {
  std::vector<std::pair<double, uint32_t>> ranking;
  for (uint32_t vertex = 0; vertex < graph.size(); ++vertex) {
    double weight = 0;
    for (const WeightedGraph::Neighbour& neighbour : graph.NeighboursOf(vertex))
      weight += neighbour.weight;
    if (weight > 0) ranking.emplace_back(-weight, vertex);
  }
  std::ranges::sort(ranking);
  ranking.resize(std::min(ranking.size(), count_max));
  std::vector<bool> chosen(graph.size());
  for (const auto& [weight, vertex] : ranking) chosen[vertex] = true;
  return SubsetOf(graph, [&chosen](uint32_t vertex) -> bool { return chosen[vertex]; });
}

StatusOr<PartitionPlan> PlanOfConnected(const PlanningInput& input, const SubjectSubset& connected,
                                        std::string_view if_none) {
  if (connected.members.empty()) return FailedPrecondition(if_none);
  std::vector<SubjectTable::Entry> entries;
  QR_RETURN_IF_ERROR(PlaceSubset(input, connected, 0, input.shards, &entries));
  return PlanOfEntries(input, std::move(entries));
}

// Each set with quads gets one shard, and each further shard goes to the set with the fullest ones.
std::vector<uint32_t> ShardsOfSets(const std::vector<uint64_t>& quads, uint32_t shards) {
  std::vector<uint32_t> counts(quads.size());
  std::ranges::transform(quads, counts.begin(), [](uint64_t count) { return count > 0 ? 1 : 0; });
  for (uint32_t used = std::accumulate(counts.begin(), counts.end(), 0u); used < shards; ++used) {
    size_t fullest = 0;
    for (size_t i = 1; i < quads.size(); ++i) {
      if (quads[i] * counts[fullest] > quads[fullest] * counts[i]) fullest = i;
    }
    ++counts[fullest];
  }
  return counts;
}

}  // namespace

StatusOr<PartitionPlan> CommunitiesPlan(const PlanningInput& input) {
  QR_RETURN_IF_ERROR(CheckHasSubjects(input));
  const SubjectSubset linked =
      MostConnected(input.subjects->Links(input.workload), TableCapacity(input));
  return PlanOfConnected(input, linked,
                         input.workload.queries == 0 ? "no IRI links to another subject"
                                                     : "no query follows a link between two IRIs");
}

StatusOr<PartitionPlan> SimilarityPlan(const PlanningInput& input) {
  QR_RETURN_IF_ERROR(CheckHasSubjects(input));
  const SubjectSubset alike = MostConnected(input.subjects->Similarities(), TableCapacity(input));
  return PlanOfConnected(input, alike, "no two IRIs have an object in common");
}

StatusOr<PartitionPlan> ClassesPlan(const PlanningInput& input, std::string* notes) {
  QR_RETURN_IF_ERROR(CheckHasSubjects(input));
  const std::vector<std::string>& classes = input.subjects->options().classes;
  const std::vector<SubjectGraph::Subject>& subjects = input.subjects->subjects();
  if (classes.empty()) return FailedPrecondition("no class was chosen; name one with --class");
  if (!input.subjects->is_complete() || subjects.size() > TableCapacity(input)) {
    return FailedPrecondition("its table must have all subjects, and holds only ",
                              TableCapacity(input), "; raise --subjects, or choose another plan");
  }
  // The subjects of no chosen class form the last set.
  const auto set_of = [&](uint32_t vertex) {
    return std::min<size_t>(subjects[vertex].chosen_class, classes.size());
  };
  std::vector<uint64_t> quads(classes.size() + 1);
  for (uint32_t vertex = 0; vertex < subjects.size(); ++vertex)
    quads[set_of(vertex)] += subjects[vertex].quads;
  for (size_t set = 0; set < classes.size(); ++set) {
    if (quads[set] > 0) continue;
    return FailedPrecondition("no IRI has the rdf:type <", classes[set], ">",
                              set > 0 ? " and none of the earlier classes" : "", "; check --class");
  }
  if (const size_t sets = classes.size() + (quads.back() > 0 ? 1 : 0); sets > input.shards)
    return FailedPrecondition("it needs at least ", sets, " --shards");

  const WeightedGraph links = input.subjects->Links(input.workload);
  const std::vector<uint32_t> shards = ShardsOfSets(quads, input.shards);
  std::vector<SubjectTable::Entry> entries;
  for (uint32_t set = 0, first = 0; first < input.shards; first += shards[set++]) {
    const SubjectSubset members =
        SubsetOf(links, [&](uint32_t vertex) { return set_of(vertex) == set; });
    QR_RETURN_IF_ERROR(PlaceSubset(input, members, first, shards[set], &entries));
    if (set == classes.size()) break;
    StrAppend(notes, "The ", members.members.size(), " subjects of <", classes[set], "> get ",
              shards[set] == 1 ? "shard " : StrCat("shards ", first + 1, " to "),
              first + shards[set], ".\n");
  }
  return PlanOfEntries(input, std::move(entries));
}

}  // namespace quadraft::cli

// The subjects of a stream of quads and the links between them, in bounded memory. It keeps hashes
// in place of IRIs. It leaves out blank nodes, because a load gives them new labels.
#ifndef QUADRAFT_TOOLS_CLI_PARTITION_SUBJECT_GRAPH_H_
#define QUADRAFT_TOOLS_CLI_PARTITION_SUBJECT_GRAPH_H_

#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "core/env/random.h"
#include "core/rdf/term.h"
#include "tools/cli/partition/weighted_graph.h"
#include "tools/cli/partition/workload.h"

namespace quadraft::cli {

class SubjectGraph {
 public:
  static constexpr size_t kPlacedByDefault = 1'000'000;
  static constexpr size_t kMinHashes = 16;
  static constexpr uint32_t kNoClass = UINT32_MAX;

  struct Options {
    // A plan places at most this many subjects. The bounds on memory are multiples of it.
    size_t placed_max = kPlacedByDefault;
    // These are the IRIs of the classes whose members are noted.
    std::vector<std::string> classes;
  };

  struct Subject {
    // This is SubjectTable::KeyOf.
    uint64_t key = 0;
    uint64_t quads = 0;
    // This is the first of Options::classes that the subject has as an rdf:type.
    uint32_t chosen_class = kNoClass;
    // These are the least hashes of the subject itself and of its objects. Two subjects agree in
    // each with a probability that is the Jaccard similarity of those sets.
    std::array<uint32_t, kMinHashes> min_hashes{};
  };

  explicit SubjectGraph(Options options);

  void Add(const rdf::Quad& quad);

  const Options& options() const { return options_; }
  // The vertices of the two graphs below are the indexes into this list.
  const std::vector<Subject>& subjects() const { return subjects_; }
  // Returns false if subjects came after the list was full.
  bool is_complete() const { return is_complete_; }

  // Each link counts as often as the queries follow it.
  WeightedGraph Links(const Workload& workload) const;
  // Connects subjects that agree in a least hash, the stronger the more and the rarer those are.
  WeightedGraph Similarities() const;

 private:
  struct Link {
    uint32_t subject = 0, predicate = 0;
    uint64_t object = 0;
  };

  // Returns WeightedGraph::kNoVertex if the subject is new and the list is full.
  uint32_t VertexOf(uint64_t key);
  void AddLink(uint32_t subject, const rdf::Term& predicate, uint64_t object);
  std::vector<uint64_t> Weights() const;

  const Options options_;
  std::vector<Subject> subjects_;
  absl::flat_hash_map<uint64_t, uint32_t> vertices_;
  bool is_complete_ = true;
  // This is a uniform sample of the quads whose object is an IRI.
  std::vector<Link> links_;
  uint64_t links_seen_ = 0;
  Random random_{1, "partition/links"};
  absl::flat_hash_map<std::string, uint32_t> predicates_;
};

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_PARTITION_SUBJECT_GRAPH_H_

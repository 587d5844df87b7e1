// Internal quads, and a model of all versions of a dataset, for the tests of both.
#ifndef QUADRAFT_STORE_STATE_HISTORY_TESTING_H_
#define QUADRAFT_STORE_STATE_HISTORY_TESTING_H_

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "core/rdf/internal_graph.h"
#include "store/state/cut_testing.h"

namespace quadraft::store {

inline const txn::GraphClear kDropAll{.target = txn::GraphClear::Target::kAll, .graph = {}};

// Their objects are those of NumberedQuad, so the rows would interleave in a common run.
inline std::vector<Quad> InternalQuads(uint64_t first, uint64_t count) {
  std::vector<Quad> quads = NumberedQuads(first, count);
  for (uint64_t i = 0; i < count; ++i) {
    quads[i].subject = Term::Iri(StrCat(rdf::kInternalPrefix, "saga:", first + i));
    quads[i].graph = rdf::InternalGraph("saga");
  }
  return quads;
}

inline std::vector<Quad> JoinedQuads(std::vector<Quad> quads, const std::vector<Quad>& more) {
  quads.insert(quads.end(), more.begin(), more.end());
  return quads;
}

inline QuadSet UserQuadsOf(QuadSet quads) {
  std::erase_if(quads, [](const Quad& quad) { return rdf::IsInternalGraph(quad.graph); });
  return quads;
}

// Returns the first error of the state's own check, or of a comparison with `quads`.
inline Status CompareState(const GraphState& state, const QuadSet& quads) {
  QR_RETURN_IF_ERROR(state.CheckConsistency());
  const QuadSet of_users = UserQuadsOf(quads);
  for (int order = 0; order < kOrderCount; ++order) {
    const auto permutation = static_cast<Permutation>(order);
    if (!state.LatestView()->HasOrder(permutation)) continue;
    QR_ASSIGN_OR_RETURN(const QuadSet seen, ReadAll(*state.LatestView(), permutation));
    if (seen != of_users) return Internal("users see ", seen.size(), " of ", of_users.size());
  }
  QR_ASSIGN_OR_RETURN(const QuadSet whole, ReadAll(*state.WholeView()));
  if (whole != quads) return Internal("it has ", whole.size(), " quads of ", quads.size());
  if (state.quad_count() != of_users.size() || state.content_digest() != DigestOf(of_users) ||
      state.whole_content() != ContentSum{DigestOf(quads), quads.size()})
    return Internal("its counts or digests are wrong");
  return OkStatus();
}

// Entries may be added out of the order of their timestamps, unless they change the same quad.
class VersionModel {
 public:
  void Write(uint64_t at, txn::WriteSet writes) { writes_.emplace(at, std::move(writes)); }
  void Clear(uint64_t at, const txn::GraphClear& clear, txn::WriteSet writes = {}) {
    for (const Quad& quad : At(at)) {
      if (clear.Empties(quad.graph)) writes.deletes.push_back(quad);
    }
    Write(at, std::move(writes));
  }
  QuadSet At(uint64_t at) const {
    QuadSet quads;
    for (auto it = writes_.begin(); it != writes_.upper_bound(at); ++it) {
      for (const Quad& quad : it->second.deletes) quads.erase(quad);
      quads.insert(it->second.inserts.begin(), it->second.inserts.end());
    }
    return quads;
  }
  // Returns the timestamps of all writes, and those just before them.
  std::vector<uint64_t> Timestamps() const {
    std::vector<uint64_t> all;
    for (const auto& [at, writes] : writes_) all.insert(all.end(), {at - 1, at});
    return all;
  }

 private:
  std::multimap<uint64_t, txn::WriteSet> writes_;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_STATE_HISTORY_TESTING_H_

// Turns the patterns of a reader of changes into ids, and chooses the key ranges that can have
// their quads (range_reader.h).
//
//   QR_ASSIGN_OR_RETURN(QuadFilter filter, QuadFilter::For(patterns, dictionary, any_order));
//   for (each quad of filter.prefixes() in filter.order()) ask filter.Matches(quad, dictionary)
#ifndef QUADRAFT_STORE_STATE_QUAD_FILTER_H_
#define QUADRAFT_STORE_STATE_QUAD_FILTER_H_

#include <array>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "core/base/status.h"
#include "core/txn/write_set.h"
#include "store/dictionary/dictionary.h"
#include "store/runs/row.h"

namespace quadraft::store {

class QuadFilter {
 public:
  // Without `any_order` the filter chooses the order SPOG, whose blocks know their timestamps.
  static StatusOr<QuadFilter> For(std::span<const txn::ReadPattern> patterns,
                                  const Dictionary& dictionary, bool any_order);

  Permutation order() const { return order_; }
  // Every matching quad begins with exactly one of these in order().
  const std::vector<KeyPrefix>& prefixes() const { return prefixes_; }
  // An internal quad matches only a pattern that names its graph, or the family of that graph
  // (core/rdf/internal_graph.h). `dictionary` is the one that For has got.
  StatusOr<bool> Matches(const IdQuad& quad, const Dictionary& dictionary);
  // Returns false if no internal quad can match, or with `internal` false no user's quad.
  bool MayMatchKind(bool internal) const { return internal ? wants_internal_ : wants_users_; }

 private:
  // The patterns that name the same positions. An absent position has the id zero.
  struct Shape {
    std::array<bool, 4> named{};
    // If this is true, a key has a number from `families_` in the place of the graph.
    bool by_family = false;
    absl::flat_hash_set<KeyIds> keys;
  };
  struct Pattern {
    std::array<bool, 4> named{};
    KeyIds ids{};
  };

  void Add(Pattern pattern, uint64_t family, std::vector<Pattern>* known);
  StatusOr<uint64_t> FamilyOf(TermId graph, const Dictionary& dictionary);
  void ChooseRanges(const std::vector<Pattern>& patterns, bool any_order);

  std::vector<Shape> shapes_;
  // The families that the patterns name, numbered from 1.
  absl::flat_hash_map<std::string, uint64_t> families_;
  // Neighbouring quads often share their graph.
  TermId last_graph_;
  uint64_t last_family_ = 0;
  bool wants_internal_ = false, wants_users_ = false;
  Permutation order_ = Permutation::kSpog;
  std::vector<KeyPrefix> prefixes_;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_STATE_QUAD_FILTER_H_

// Turns the patterns of a reader of changes into ids, and chooses the key ranges that can have
// their quads (range_reader.h).
//
//   QR_ASSIGN_OR_RETURN(QuadFilter filter, QuadFilter::For(patterns, dictionary, any_order));
//   for (each quad of filter.prefixes() in filter.order()) if (filter.Matches(quad)) ...
#ifndef QUADRAFT_STORE_STATE_QUAD_FILTER_H_
#define QUADRAFT_STORE_STATE_QUAD_FILTER_H_

#include <array>
#include <cstdint>
#include <span>
#include <vector>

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
  // An internal quad matches only a pattern that names its graph.
  bool Matches(const IdQuad& quad) const;
  // Returns false if no internal quad can match, or with `internal` false no user's quad.
  bool MayMatchKind(bool internal) const { return internal ? wants_internal_ : wants_users_; }

 private:
  // The patterns that name the same positions. An absent position has the id zero.
  struct Shape {
    std::array<bool, 4> named{};
    absl::flat_hash_set<KeyIds> keys;
  };
  struct Pattern {
    std::array<bool, 4> named{};
    KeyIds ids{};
  };

  void ChooseRanges(const std::vector<Pattern>& patterns, bool any_order);

  std::vector<Shape> shapes_;
  bool wants_internal_ = false, wants_users_ = false;
  Permutation order_ = Permutation::kSpog;
  std::vector<KeyPrefix> prefixes_;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_STATE_QUAD_FILTER_H_

// The orders of a run whose rows all have one graph. A constant column does not affect the order,
// so such a run keeps only the four orders that begin with the graph. Its cursors derive the other
// four by moving the graph to the end of each row.
#ifndef QUADRAFT_STORE_RUNS_ORDERS_H_
#define QUADRAFT_STORE_RUNS_ORDERS_H_

#include <algorithm>
#include <array>
#include <cstddef>

#include "store/runs/row.h"

namespace quadraft::store {

inline constexpr std::array kGraphFirstOrders = {Permutation::kGspo, Permutation::kGpos,
                                                 Permutation::kGosp, Permutation::kGpso};
// These correspond to kGraphFirstOrders one by one.
inline constexpr std::array kGraphLastOrders = {Permutation::kSpog, Permutation::kPosg,
                                                Permutation::kOspg, Permutation::kPsog};

// Returns the index of `order` in whichever of the two lists has it.
constexpr size_t TripleOrderOf(Permutation order) {
  constexpr std::array<size_t, kOrderCount> kIndexes = {0, 1, 2, 0, 1, 2, 3, 3};
  return kIndexes[static_cast<size_t>(order)];
}
constexpr Permutation WithGraphFirst(Permutation order) {
  return kGraphFirstOrders[TripleOrderOf(order)];
}
constexpr bool IsGraphFirst(Permutation order) { return WithGraphFirst(order) == order; }

constexpr KeyIds GraphToEnd(const KeyIds& ids) { return {ids[1], ids[2], ids[3], ids[0]}; }

// These two are faster than the comparisons of std::array.
constexpr bool SameIds(const KeyIds& a, const KeyIds& b) {
  return ((a[0] ^ b[0]) | (a[1] ^ b[1]) | (a[2] ^ b[2]) | (a[3] ^ b[3])) == 0;
}
constexpr bool IdsBelow(const KeyIds& a, const KeyIds& b) {
  if (a[0] != b[0]) return a[0] < b[0];
  if (a[1] != b[1]) return a[1] < b[1];
  return a[2] != b[2] ? a[2] < b[2] : a[3] < b[3];
}

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_RUNS_ORDERS_H_

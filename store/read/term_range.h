// Restricts a column scan to the quads whose objects lie in a range of values
// (docs/adr/0032-value-indexes.md). The store knows nothing about datatypes, so the caller defines
// the order by a function from terms to keys.
//
//   const TermRange range{.order = &kByText, .low = "Bad", .high = "Bak"};
//   auto scan = view.ScanColumns(spec, {.objects = &range});
#ifndef QUADRAFT_STORE_READ_TERM_RANGE_H_
#define QUADRAFT_STORE_READ_TERM_RANGE_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "core/base/status.h"
#include "core/rdf/term_view.h"

namespace quadraft::store {

inline constexpr size_t kTermKeyBytesMax = 128;
inline constexpr uint8_t kTermOrdersMax = 3;

struct TermOrder {
  // This number, from 1 to kTermOrdersMax, names the order in the store's cache. All users of a
  // store must give the same number to the same function.
  uint8_t number = 0;
  // Appends at most kTermKeyBytesMax bytes that depend only on the term. Keys compare bytewise.
  void (*append_key)(const rdf::TermView& term, std::string* keys) = nullptr;
};

struct TermRange {
  const TermOrder* order = nullptr;
  // Both bounds are inclusive.
  std::string low;
  std::optional<std::string> high;
  // A scan may pass over many rows in one call. If this function is set, the scan calls it at
  // intervals and fails with its error.
  std::function<Status()> interrupted;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_READ_TERM_RANGE_H_

// How stored formats name and summarize side tables (side_table.h, store/FORMAT.md).
#ifndef QUADRAFT_STORE_STATE_SIDE_TABLE_ID_H_
#define QUADRAFT_STORE_STATE_SIDE_TABLE_ID_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/bytes.h"
#include "core/base/hash.h"

namespace quadraft::store {

// A number is never used for another table. Those of the core tables are their kinds of chunk.
using SideTableId = uint8_t;
inline constexpr SideTableId kSessionTableId = 3, kTransactionTableId = 7, kRecordTableId = 9;
inline constexpr SideTableId kKeyedTableIdMin = 16, kKeyedTableIdMax = 63;

constexpr bool IsKeyedTableId(SideTableId id) {
  return id >= kKeyedTableIdMin && id <= kKeyedTableIdMax;
}

// Summarizes all keyed tables of a state. Its size is fixed, because every write copies it. It is
// zero while they have no rows, and the state then has the formats that older programs know.
struct KeyedSummary {
  // Bit N is set if table N has rows.
  uint64_t tables = 0;
  uint64_t count = 0;
  // The sum of the fingerprints of all encoded rows.
  Hash128 digest;

  bool Has(SideTableId id) const { return (tables >> id & 1) != 0; }
  void Add(SideTableId id, uint64_t rows, const Hash128& their_digest) {
    if (rows > 0) tables |= uint64_t{1} << id;
    count += rows;
    digest.Add(their_digest);
  }
  friend bool operator==(const KeyedSummary&, const KeyedSummary&) = default;
};

inline void PutKeyedSummary(std::string* out, const KeyedSummary& summary) {
  for (const uint64_t number :
       {summary.tables, summary.count, summary.digest.high, summary.digest.low})
    PutFixed<uint64_t>(out, number);
}

inline bool GetKeyedSummary(std::string_view* in, KeyedSummary* summary) {
  return GetFixed(in, &summary->tables) && GetFixed(in, &summary->count) &&
         GetFixed(in, &summary->digest.high) && GetFixed(in, &summary->digest.low);
}

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_STATE_SIDE_TABLE_ID_H_

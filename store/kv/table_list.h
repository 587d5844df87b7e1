// Lists LevelDB's tables with their levels and key ranges. LevelDB has no call for that, so the
// list follows the records that LevelDB writes to its manifest.
#ifndef QUADRAFT_STORE_KV_TABLE_LIST_H_
#define QUADRAFT_STORE_KV_TABLE_LIST_H_

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"

namespace quadraft::store {

struct KvTable {
  uint64_t number = 0, level = 0, bytes = 0;
  std::string smallest, largest;  // Both keys belong to the table's range.
  // The earliest edit that added a table whose keys this one may hold.
  uint64_t oldest_edit = 0;
  // The merge that wrote the table, counted from 1. It is zero for a flushed memtable, and for a
  // table that the store was opened with.
  uint64_t merge = 0;
};

struct TableList {
  std::vector<std::shared_ptr<const KvTable>> tables;  // They are sorted by their smallest keys.
  uint64_t edits = 0, merges = 0;                      // These count since the store was opened.
  uint64_t manifest_bytes = 0;

  // Returns the list after LevelDB has written `bytes`, which are whole records, at `offset` of its
  // manifest. An offset of zero begins a new manifest.
  TableList After(uint64_t offset, std::string_view bytes) const;
  // Returns `manifest` with zeros in the place of all keys but the bounds of the listed tables. Its
  // length stays the same, so that LevelDB can go on appending to it. Unavailable: the bytes are
  // not those that LevelDB wrote.
  StatusOr<std::string> Scrub(std::string_view manifest) const;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_KV_TABLE_LIST_H_

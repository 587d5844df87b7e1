#include "store/kv/table_list.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "core/base/check.h"
#include "store/kv/torn_tail.h"

namespace quadraft::store {
namespace {

using TablePointer = std::shared_ptr<const KvTable>;

// LevelDB appends a sequence number and a type to each key.
constexpr size_t kKeyTrailerBytes = 8;

std::string_view WithoutTrailer(std::string_view key) {
  return key.substr(0, key.size() - std::min(key.size(), kKeyTrailerBytes));
}

void ApplyVersionEdit(const VersionEdit& edit, TableList* list) {
  ++list->edits;
  std::set<uint64_t> removed;
  for (const VersionEdit::Table& table : edit.removed) removed.insert(table.number);
  std::vector<TablePointer> inputs;
  std::erase_if(list->tables, [&](const TablePointer& table) {
    if (!removed.contains(table->number)) return false;
    inputs.push_back(table);
    return true;
  });
  // LevelDB moves a table down without rewriting it if the next level has nothing in its range.
  const bool moved =
      inputs.size() == 1 && edit.added.size() == 1 && edit.added[0].number == inputs[0]->number;
  const bool merged = !inputs.empty() && !moved;
  if (merged) ++list->merges;
  for (const VersionEdit::Table& added : edit.added) {
    KvTable table{.number = added.number,
                  .level = added.level,
                  .bytes = added.bytes,
                  .smallest = std::string(WithoutTrailer(added.smallest)),
                  .largest = std::string(WithoutTrailer(added.largest)),
                  .oldest_edit = list->edits,
                  .merge = merged ? list->merges : 0};
    if (moved) table.merge = inputs[0]->merge;
    for (const TablePointer& input : inputs) {
      if (input->smallest <= table.largest && table.smallest <= input->largest)
        table.oldest_edit = std::min(table.oldest_edit, input->oldest_edit);
    }
    list->tables.push_back(std::make_shared<const KvTable>(std::move(table)));
  }
}

}  // namespace

TableList TableList::After(uint64_t offset, std::string_view bytes) const {
  TableList list = offset == 0 ? TableList() : *this;
  list.manifest_bytes = offset + bytes.size();
  for (const std::string& record : LevelDbRecordsAt(bytes, offset)) {
    const std::optional<VersionEdit> edit = DecodeVersionEdit(record);
    QR_CHECK(edit.has_value()) << "LevelDB wrote a record of an unknown form to its manifest";
    if (edit) ApplyVersionEdit(*edit, &list);
  }
  std::stable_sort(
      list.tables.begin(), list.tables.end(),
      [](const TablePointer& a, const TablePointer& b) { return a->smallest < b->smallest; });
  return list;
}

StatusOr<std::string> TableList::Scrub(std::string_view manifest) const {
  std::vector<std::string> records;
  ScanLevelDbLog(manifest, &records);
  std::set<std::pair<uint64_t, uint64_t>> listed;
  for (const TablePointer& table : tables) listed.emplace(table->level, table->number);
  for (std::string& record : records) {
    const std::optional<VersionEdit> edit = DecodeVersionEdit(record);
    if (!edit) return Unavailable("state: the manifest has a malformed record");
    const auto blank = [&record](std::string_view key) {
      std::fill_n(record.begin() + (key.data() - record.data()), WithoutTrailer(key).size(), '\0');
    };
    for (const std::string_view key : edit->compact_pointers) blank(key);
    for (const VersionEdit::Table& table : edit->added) {
      if (listed.contains({table.level, table.number})) continue;
      blank(table.smallest);
      blank(table.largest);
    }
  }
  std::string scrubbed = EncodeLevelDbLog(records);
  if (scrubbed.size() == manifest_bytes) return scrubbed;
  return Unavailable("state: the manifest has ", scrubbed.size(), " readable bytes, but ",
                     manifest_bytes, " were written");
}

}  // namespace quadraft::store

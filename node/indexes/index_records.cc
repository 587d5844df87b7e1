#include "node/indexes/index_records.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/numbers.h"
#include "core/base/bytes.h"
#include "node/cluster/cluster_metadata.h"
#include "sparql/own_limit.h"

namespace quadraft::node {
namespace {

constexpr std::string_view kIndexDefinitionRecords = "index/named/";
constexpr std::string_view kLastIndexNumberRecord = "index/last";
static_assert(kIndexDefinitionRecords.starts_with(kIndexRecords) &&
              kLastIndexNumberRecord.starts_with(kIndexRecords));

std::optional<StoredIndex> DecodeStoredIndex(std::string_view name, std::string_view value) {
  uint64_t number = 0;
  if (!GetVarint(&value, &number)) return std::nullopt;
  StatusOr<search::IndexDefinition> definition = search::DecodeDefinition(value);
  if (!definition.ok() || definition->name != name) return std::nullopt;
  return StoredIndex{number, *std::move(definition)};
}

Status CheckIndexesApart(const search::IndexDefinition& added, const search::IndexDefinition& old) {
  if (added.kind != old.kind) return OkStatus();
  std::string covered = "all predicates";
  if (!old.predicates.empty()) {
    const auto shared = std::ranges::find_if(
        old.predicates, [&added](const std::string& iri) { return added.Covers(iri); });
    if (shared == old.predicates.end()) return OkStatus();
    covered = StrCat("<", *shared, ">");
  }
  return AlreadyExists("nothing was done: the ", NameOf(old.kind), " index ", old.name, " covers ",
                       covered, ", and a predicate has at most one index of each kind; ",
                       old.predicates.empty() ? "" : "name only other predicates, or ", "drop ",
                       old.name, " first");
}

}  // namespace

IndexRecords::IndexRecords(const txn::RecordTable& records)
    : last_number_fingerprint_(records.FingerprintOf(kLastIndexNumberRecord)) {
  const std::string* const last = records.Find(kLastIndexNumberRecord);
  if (last == nullptr || !absl::SimpleAtoi(*last, &last_number_)) last_number_ = 0;
  const txn::RecordTable::Records& all = records.records();
  for (auto record = all.lower_bound(kIndexDefinitionRecords);
       record != all.end() && record->first.starts_with(kIndexDefinitionRecords); ++record) {
    std::string name = record->first.substr(kIndexDefinitionRecords.size());
    if (std::optional<StoredIndex> index = DecodeStoredIndex(name, record->second)) {
      last_number_ = std::max(last_number_, index->number);
      indexes_.push_back(*std::move(index));
    } else {
      unreadable_.push_back(std::move(name));
    }
  }
  std::ranges::stable_sort(indexes_, {}, &StoredIndex::number);
}

const StoredIndex* IndexRecords::Find(std::string_view name) const {
  const auto found = std::ranges::find_if(
      indexes_, [name](const StoredIndex& index) { return index.definition.name == name; });
  return found == indexes_.end() ? nullptr : &*found;
}

Status IndexRecords::CheckExists(std::string_view name) const {
  if (Find(name) != nullptr || std::ranges::count(unreadable_, name) > 0) return OkStatus();
  return NotFound("there is no index ", name, "; `quadraft index list` shows the indexes");
}

Status IndexRecords::CheckRoomFor(const search::IndexDefinition& definition) const {
  if (CheckExists(definition.name).ok()) {
    return AlreadyExists("nothing was done: the index ", definition.name,
                         " exists with another definition; drop it first, or choose another name");
  }
  for (const StoredIndex& index : indexes_)
    QR_RETURN_IF_ERROR(CheckIndexesApart(definition, index.definition));
  if (indexes_.size() + unreadable_.size() < search::kIndexesMax) return OkStatus();
  return sparql::OverOwnLimit("nothing was done: a cluster has at most ", search::kIndexesMax,
                              " indexes; drop one first, or give one index several predicates");
}

std::vector<txn::RecordChange> IndexRecords::Creation(
    const search::IndexDefinition& definition) const {
  const uint64_t number = last_number_ + 1;
  std::string value;
  PutVarint(&value, number);
  value += search::EncodeDefinition(definition);
  return {{std::string(kLastIndexNumberRecord), StrCat(number), last_number_fingerprint_},
          {StrCat(kIndexDefinitionRecords, definition.name), std::move(value)}};
}

std::vector<txn::RecordChange> IndexRemoval(const txn::RecordTable& records,
                                            std::string_view name) {
  const std::string record = StrCat(kIndexDefinitionRecords, name);
  return {{record, std::nullopt, records.FingerprintOf(record)}};
}

}  // namespace quadraft::node

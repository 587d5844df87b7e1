#include "node/indexes/index_records.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/numbers.h"
#include "core/base/bytes.h"
#include "node/cluster/cluster_metadata.h"
#include "node/cluster/dataset_records.h"
#include "sparql/own_limit.h"

namespace quadraft::node {
namespace {

constexpr std::string_view kIndexDefinitionRecords = "index/named/";
constexpr std::string_view kLastIndexNumberRecord = "index/last";
static_assert(kIndexDefinitionRecords.starts_with(kIndexRecords) &&
              kLastIndexNumberRecord.starts_with(kIndexRecords));

std::string RecordOfIndex(std::string_view dataset, std::string_view name) {
  if (dataset.empty()) return StrCat(kIndexDefinitionRecords, name);
  return StrCat(kDatasetIndexRecords, dataset, "/", name);
}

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

IndexRecords::IndexRecords(const txn::RecordTable& records, std::string dataset)
    : dataset_(std::move(dataset)),
      last_number_fingerprint_(records.FingerprintOf(kLastIndexNumberRecord)) {
  const std::string* const last = records.Find(kLastIndexNumberRecord);
  if (last == nullptr || !absl::SimpleAtoi(*last, &last_number_)) last_number_ = 0;
  VisitRecords(records, kIndexDefinitionRecords,
               [this](std::string_view name, std::string_view value) { Add({}, name, value); });
  VisitRecords(records, kDatasetIndexRecords, [this](std::string_view key, std::string_view value) {
    const size_t slash = key.find('/');
    Add(key.substr(0, slash), key.substr(slash + 1), value);
  });
  std::ranges::stable_sort(indexes_, {}, &StoredIndex::number);
  std::ranges::stable_sort(all_, {}, &StoredIndex::number);
}

void IndexRecords::Add(std::string_view dataset, std::string_view name, std::string_view value) {
  std::optional<StoredIndex> index = DecodeStoredIndex(name, value);
  if (!index) {
    if (dataset == dataset_) unreadable_.emplace_back(name);
    return;
  }
  index->dataset = dataset;
  last_number_ = std::max(last_number_, index->number);
  if (dataset == dataset_) indexes_.push_back(*index);
  all_.push_back(*std::move(index));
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
  if (all_.size() + unreadable_.size() < search::kIndexesMax) return OkStatus();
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
          {RecordOfIndex(dataset_, definition.name), std::move(value)}};
}

std::vector<txn::RecordChange> IndexRemoval(const txn::RecordTable& records, std::string_view name,
                                            std::string_view dataset) {
  const std::string record = RecordOfIndex(dataset, name);
  return {{record, std::nullopt, records.FingerprintOf(record)}};
}

}  // namespace quadraft::node

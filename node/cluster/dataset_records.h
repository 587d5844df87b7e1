// The datasets of a cluster as records of its metadata (docs/adr/0055-datasets.md).
//
//   const std::optional<DatasetRecord> books = FindDataset(records, "books");
//
// The dataset `ds` has no record.
#ifndef QUADRAFT_NODE_CLUSTER_DATASET_RECORDS_H_
#define QUADRAFT_NODE_CLUSTER_DATASET_RECORDS_H_

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/strings.h"
#include "core/rdf/dataset_graph.h"
#include "core/txn/records.h"

namespace quadraft::node {

// This record exists from the creation of the first further dataset on.
inline constexpr std::string_view kHasDatasetsRecord = "datasets";
// The name of a dataset's record is this, followed by the dataset's name.
inline constexpr std::string_view kDatasetRecords = "dataset/named/";
// A record with this prefix and the id of a dropped dataset exists until its data is gone.
inline constexpr std::string_view kDroppedDatasetRecords = "dropped-dataset/";

// The records of a dataset's prefixes, indexes, named feeds and shapes begin with one of these, its
// id and a slash.
inline constexpr std::string_view kDatasetPrefixRecords = "dataset/prefix/";
inline constexpr std::string_view kDatasetIndexRecords = "index/of/";
inline constexpr std::string_view kDatasetFeedRecords = "feed/";
inline constexpr std::string_view kDatasetShapesRecords = "shapes/digest/";
// A digest of shapes that begins with this timestamp has yet to be compared with the stored shapes.
inline constexpr std::string_view kUnconfirmedDigest = "0 ";

struct DatasetRecord {
  std::string id;
  // This is a value of the setting `entailment`, or empty if the cluster's value applies.
  std::string entailment = {};

  std::string Encode() const { return StrCat(id, " ", entailment); }
  static std::optional<DatasetRecord> Decode(std::string_view value) {
    if (value.find(' ') != rdf::kDatasetIdBytes) return std::nullopt;
    return DatasetRecord{std::string(value.substr(0, rdf::kDatasetIdBytes)),
                         std::string(value.substr(rdf::kDatasetIdBytes + 1))};
  }
};

inline bool HasDatasets(const txn::RecordTable& records) {
  return records.Find(kHasDatasetsRecord) != nullptr;
}

inline std::optional<DatasetRecord> FindDataset(const txn::RecordTable& records,
                                                std::string_view name) {
  const std::string* const value = records.Find(StrCat(kDatasetRecords, name));
  return value == nullptr ? std::nullopt : DatasetRecord::Decode(*value);
}

// Calls `visit` with the rest of the name and the value of each record that begins with `prefix`.
template <typename Visit>
void VisitRecords(const txn::RecordTable& records, std::string_view prefix, Visit visit) {
  const txn::RecordTable::Records& all = records.records();
  for (auto it = all.lower_bound(prefix); it != all.end() && it->first.starts_with(prefix); ++it)
    visit(std::string_view(it->first).substr(prefix.size()), it->second);
}

// Returns the name of each dataset by its id, including `ds`.
inline std::map<std::string, std::string> DatasetNamesIn(const txn::RecordTable& records) {
  std::map<std::string, std::string> names = {{"", std::string(rdf::kFirstDataset)}};
  VisitRecords(records, kDatasetRecords, [&names](std::string_view name, const std::string& value) {
    if (const auto record = DatasetRecord::Decode(value)) names[record->id] = name;
  });
  return names;
}

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_CLUSTER_DATASET_RECORDS_H_

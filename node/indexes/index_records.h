// The definitions of indexes as records of the cluster metadata (core/txn/records.h).
//
//   const IndexRecords stored(records);
//   QR_RETURN_IF_ERROR(stored.CheckRoomFor(definition));
//   const Status done = co_await metadata.Change(stored.Creation(definition), deadline);
//
// Each index is one record, which holds its number and its definition. One more record holds the
// last number that was given. A creation replaces that record on condition that it is unchanged, so
// of two creations that were checked against the same indexes only one succeeds.
#ifndef QUADRAFT_NODE_INDEXES_INDEX_RECORDS_H_
#define QUADRAFT_NODE_INDEXES_INDEX_RECORDS_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/search/definition.h"
#include "core/txn/records.h"

namespace quadraft::node {

struct StoredIndex {
  // A later index has a higher number, even if it has the name of one that was dropped.
  uint64_t number = 0;
  search::IndexDefinition definition;
  // This is the id of the dataset, which is empty for `ds`.
  std::string dataset = {};
  friend bool operator==(const StoredIndex&, const StoredIndex&) = default;
};

// A copy of what the records said about indexes at one moment.
class IndexRecords {
 public:
  // All methods but in_all_datasets are about the dataset with that id.
  explicit IndexRecords(const txn::RecordTable& records, std::string dataset = {});

  const std::string& dataset() const { return dataset_; }
  const std::vector<StoredIndex>& in_all_datasets() const { return all_; }

  // The oldest index comes first.
  const std::vector<StoredIndex>& indexes() const { return indexes_; }
  // Returns the names of the indexes whose records this program cannot read. They can be dropped.
  const std::vector<std::string>& unreadable() const { return unreadable_; }
  // Returns null if there is no readable index of this name.
  const StoredIndex* Find(std::string_view name) const;
  // Returns NotFound unless an index has this name, be it readable or not.
  Status CheckExists(std::string_view name) const;

  // Returns AlreadyExists if the name is taken, or if a predicate has an index of this kind.
  // Returns ResourceExhausted if there are too many indexes.
  Status CheckRoomFor(const search::IndexDefinition& definition) const;
  // These changes get Aborted if another index was created since this copy was made.
  std::vector<txn::RecordChange> Creation(const search::IndexDefinition& definition) const;

 private:
  void Add(std::string_view dataset, std::string_view name, std::string_view value);

  std::string dataset_;
  std::vector<StoredIndex> indexes_, all_;
  std::vector<std::string> unreadable_;
  uint64_t last_number_ = 0;
  Hash128 last_number_fingerprint_;
};

// These changes get Aborted if the index was dropped, or created again, since `records`.
std::vector<txn::RecordChange> IndexRemoval(const txn::RecordTable& records, std::string_view name,
                                            std::string_view dataset = {});

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_INDEXES_INDEX_RECORDS_H_

// The decoded records with one prefix, as far as this node has applied the cluster metadata.
//
//   RecordCache<LedgerRecord> ledgers(records, "ledger/", &LedgerRecord::Decode);
//   QR_ASSIGN_OR_RETURN(const LedgerRecord* ledger, ledgers.Find(rdf::KeyInDataset(id, name)));
//
// A key is the rest of a record's name. A record that cannot be decoded stays in the cache as its
// error, so no caller can take it for a missing one. References and pointers are valid until the
// next wait. Use this on the event loop only.
#ifndef QUADRAFT_NODE_CLUSTER_RECORD_CACHE_H_
#define QUADRAFT_NODE_CLUSTER_RECORD_CACHE_H_

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/status.h"
#include "core/rdf/dataset_state.h"
#include "node/cluster/dataset_records.h"

namespace quadraft::node {

template <typename T>
class RecordCache {
 public:
  // Only a changed record is decoded again, so the result must not depend on other records.
  using Decode = std::function<StatusOr<T>(std::string_view key, std::string_view value)>;
  using Entries = std::map<std::string, StatusOr<T>, std::less<>>;

  // `records` must outlive this object, and `prefix` ends with a slash.
  RecordCache(const txn::RecordTable& records, std::string_view prefix, Decode decode)
      : records_(records), prefix_(prefix), decode_(std::move(decode)) {}

  std::string NameOf(std::string_view key) const { return StrCat(prefix_, key); }

  // Returns the records of all datasets. It costs one look-up while their folder is unchanged.
  const Entries& all() const {
    const txn::RecordSummary summary =
        records_.SummaryOf(std::string_view(prefix_).substr(0, prefix_.find('/') + 1));
    if (std::exchange(seen_, summary) != summary) Reload();
    return entries_;
  }

  // Returns null if there is no such record, and DataLoss if it cannot be decoded.
  StatusOr<const T*> Find(std::string_view key) const {
    const auto found = all().find(key);
    if (found == entries_.end()) return static_cast<const T*>(nullptr);
    QR_RETURN_IF_ERROR(found->second.status());
    return &*found->second;
  }

  // Returns copies of the records of the dataset with that id, or of all records, in the order of
  // their keys. Returns DataLoss if one of them cannot be decoded.
  StatusOr<std::vector<T>> List(std::optional<std::string_view> dataset = std::nullopt) const {
    std::vector<T> listed;
    for (const auto& [key, entry] : all()) {
      if (dataset && rdf::SplitDatasetKey(key).dataset != *dataset) continue;
      QR_RETURN_IF_ERROR(entry.status());
      listed.push_back(*entry);
    }
    return listed;
  }

 private:
  void Reload() const {
    const auto is_gone = [this](const auto& one) { return !records_.Find(NameOf(one.first)); };
    if (std::erase_if(fingerprints_, is_gone) > 0) std::erase_if(entries_, is_gone);
    VisitRecords(records_, prefix_, [this](std::string_view key, const std::string& value) {
      const Hash128 fingerprint = Fingerprint(value);
      if (std::exchange(fingerprints_[std::string(key)], fingerprint) == fingerprint) return;
      StatusOr<T> entry = decode_(key, value);
      if (!entry.ok())
        entry = DataLoss("the record ", NameOf(key), " cannot be read: ", entry.status().message());
      entries_.insert_or_assign(std::string(key), std::move(entry));
    });
  }

  const txn::RecordTable& records_;
  const std::string prefix_;
  const Decode decode_;
  mutable txn::RecordSummary seen_;
  mutable Entries entries_;
  mutable std::map<std::string, std::optional<Hash128>> fingerprints_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_CLUSTER_RECORD_CACHE_H_

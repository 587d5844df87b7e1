// A feature's records of one kind: their cache (node/cluster/record_cache.h), and their changes by
// compare-and-swap.
//
//   Catalog<Note> notes(context, "note/", &Note::Decode, &Note::Encode);
//   QR_CO_RETURN_IF_ERROR(co_await FreshenWithData(context, "notes"));
//   Catalog<Note>::Edit create = [&](std::optional<Note>* note) -> Status { ... };
//   QR_CO_RETURN_IF_ERROR(co_await notes.Change(rdf::KeyInDataset(id, name), std::move(create)));
//
// All changes here have the errors of ClusterMetadata::Change, and return Aborted if other requests
// have won every attempt. Use this on the event loop only.
#ifndef QUADRAFT_NODE_FEATURE_CATALOG_H_
#define QUADRAFT_NODE_FEATURE_CATALOG_H_

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/task.h"
#include "node/cluster/record_cache.h"
#include "node/cluster/record_changes.h"
#include "node/feature/context.h"

namespace quadraft::node {

// Like FeatureContext::Freshen, and also returns Unavailable while the cluster is being restored.
Task<Status> FreshenWithData(const FeatureContext& context, std::string_view feature);

// These two are ChangeByPlan and PlanOfEdit with the deadline of a feature's step.
Task<Status> ChangeRecords(const FeatureContext& context, RecordPlan plan);
Task<Status> ChangeRecord(const FeatureContext& context, std::string name, RecordEdit edit);

// Writes or removes a record whatever its value is.
Task<Status> SetRecord(const FeatureContext& context, std::string name,
                       std::optional<std::string> value);

// Gives the cluster an id if it has none. Without one, a restored copy would have the same epoch.
Task<Status> EnsureClusterId(const FeatureContext& context);

template <typename T>
class Catalog : public RecordCache<T> {
 public:
  using Encode = std::function<std::string(const T&)>;
  // An edit gets nullopt if there is no record, and leaves nullopt to remove it.
  using Edit = std::function<Status(std::optional<T>* record)>;

  Catalog(const FeatureContext& context, std::string_view prefix,
          typename RecordCache<T>::Decode decode, Encode encode)
      : RecordCache<T>(context.records(), prefix, std::move(decode)),
        context_(context),
        encode_(std::move(encode)) {}

  // Returns a change, for a RecordPlan, on condition that the record stays as it is now.
  txn::RecordChange Replacing(std::string_view key, const std::optional<T>& record) const {
    const std::string name = this->NameOf(key);
    txn::RecordChange change{name, std::nullopt, context_.records().FingerprintOf(name)};
    if (record) change.value = encode_(*record);
    return change;
  }

  // Replaces one record atomically, and may call `edit` several times. Returns DataLoss if the
  // record cannot be decoded. Replacing can still remove such a record.
  Task<Status> Change(std::string key, Edit edit) const {
    return ChangeRecords(
        context_,
        [this, key = std::move(key), edit = std::move(edit)]() -> StatusOr<RecordChanges> {
          QR_ASSIGN_OR_RETURN(const T* const found, this->Find(key));
          std::optional<T> record;
          if (found != nullptr) record = *found;
          QR_RETURN_IF_ERROR(edit(&record));
          return RecordChanges{Replacing(key, record)};
        });
  }

 private:
  const FeatureContext& context_;
  const Encode encode_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_FEATURE_CATALOG_H_

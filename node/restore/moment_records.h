// Gives a restored moment the records that its quads need: those of datasets, shapes, ledgers,
// mergeable graphs, erasures and expiry rules.
//
// The next increment usually has their versions (record_versions.h). In a gap of those, or in an
// older backup, the quads decide: a record is written before the first of its quads, so it existed
// if one of them does. Nothing then tells when a record without quads came or went, so the moment
// has the earlier state, and the operator gets a warning.
#ifndef QUADRAFT_NODE_RESTORE_MOMENT_RECORDS_H_
#define QUADRAFT_NODE_RESTORE_MOMENT_RECORDS_H_

#include <array>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "node/cluster/state_kinds.h"
#include "store/backup/chain_reader.h"

namespace quadraft::node {

class MomentRecords : public store::ChainReader::RecordChooser {
 public:
  explicit MomentRecords(Timestamp at, StateKinds kinds = {}) : at_(at), kinds_(std::move(kinds)) {}

  void NoteQuad(const std::array<std::string_view, 4>& terms) override;
  std::vector<txn::RecordChange> Choose(const txn::RecordTable& earlier,
                                        const txn::RecordTable& later) override;

  // Returns true if Choose has found the versions of the moment.
  bool exact() const { return exact_; }
  // After Choose, this names each dataset, setting or other state that may be stale.
  const std::set<std::string>& uncertain() const { return uncertain_; }

 private:
  bool HasInternalName(std::string_view part) const;
  bool IsNeeded(std::string_view name, std::string_view value) const;
  void ChooseDatasets(const txn::RecordTable& earlier, const txn::RecordTable& later);

  const Timestamp at_;
  const StateKinds kinds_;
  bool exact_ = false;
  // The ids of the datasets that have quads.
  std::set<std::string, std::less<>> datasets_;
  // The terms of internal quads that say which feature, ledger or mergeable graph they belong to.
  std::set<std::string, std::less<>> internal_names_;
  // The records that the expiry rules among the quads need.
  std::set<std::string, std::less<>> expiry_records_;
  // The new value of each record that changes.
  txn::RecordTable::Records chosen_;
  std::set<std::string> uncertain_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_RESTORE_MOMENT_RECORDS_H_

// Every state that the cluster metadata has had, as the committed log of the system group says.
//
// A request must be explained by one of the states between its start and its end, which makes the
// metadata linearizable. Only restores use its timestamps.
#ifndef QUADRAFT_SIM_EVERYTHING_METADATA_LOG_H_
#define QUADRAFT_SIM_EVERYTHING_METADATA_LOG_H_

#include <cstddef>
#include <deque>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/auth/grants.h"
#include "core/txn/records.h"
#include "node/cluster/state_kinds.h"
#include "sim/checkers/group_log.h"

namespace quadraft::sim::everything {

struct Metadata {
  struct Dataset {
    // This is empty for `ds`.
    std::string id;
    bool infers = false;
    friend bool operator==(const Dataset&, const Dataset&) = default;
  };

  std::map<std::string, Dataset> datasets = {{"ds", {}}};
  // The grants of each user.
  std::map<std::string, std::vector<auth::Grant>> users;
  // The user of each token. A token ends with its user, whatever the records say.
  std::map<std::string, std::string> tokens;
  // The stored namespaces, by the id of the dataset, a slash and the prefix.
  std::map<std::string, std::string> prefixes;
  // A trigger, a ledger or a named feed exists.
  bool follows_changes = false;
  // The datasets hold above this timestamp.
  Timestamp above = {};

  bool HasDatasetWithId(std::string_view id) const;
  friend bool operator==(const Metadata&, const Metadata&) = default;
};

// The positions of the first and the last state that a request may have seen.
struct Span {
  size_t first = 0, last = 0;
};

class MetadataLog : public GroupLog {
 public:
  explicit MetadataLog(RaftOf raft_of) : GroupLog(std::move(raft_of)) {}

  std::string_view name() const override { return "metadata"; }
  size_t newest() const { return states_.size() - 1; }
  const Metadata& at(size_t position) const { return states_[position]; }
  const Metadata& now() const { return states_.back(); }
  bool has_records() const { return !records_.records().empty(); }
  const node::StateKinds& kinds() const { return kinds_; }
  // Returns the name that a dataset has or had.
  std::string NameOf(std::string_view id) const;

  template <typename Predicate>
  bool Any(Span span, const Predicate& holds) const {
    for (size_t i = span.first; i <= span.last; ++i) {
      if (holds(states_[i])) return true;
    }
    return false;
  }

 private:
  Status Take(const raft::Entry& entry) override;

  const node::StateKinds kinds_;
  txn::RecordTable records_;
  std::deque<Metadata> states_ = std::deque<Metadata>(1);
};

}  // namespace quadraft::sim::everything

#endif  // QUADRAFT_SIM_EVERYTHING_METADATA_LOG_H_

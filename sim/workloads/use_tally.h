// The simulator's own record of who has read and changed which graph, to judge an audit report.
//
//   tally.Note({"urn:g", "alice", "billing", "read"}, /*certainly=*/true, /*possibly=*/true);
//   QR_RETURN_IF_ERROR(tally.Check("urn:g", report_json, /*doubts_allowed=*/false).status());
//
// A request whose outcome is unknown, or whose user's rights were just changing, counts as possible
// but not as certain. So the tally has a least and a greatest number for each row of a report.
#ifndef QUADRAFT_SIM_WORKLOADS_USE_TALLY_H_
#define QUADRAFT_SIM_WORKLOADS_USE_TALLY_H_

#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "core/base/status.h"

namespace quadraft::sim {

class UseTally {
 public:
  struct Key {
    // The action is "read" or "changed".
    std::string graph, user, purpose, action;
    friend auto operator<=>(const Key&, const Key&) = default;
  };

  void Note(const Key& key, bool certainly, bool possibly);

  // Compares the JSON of a report on `graph` with the tally, and returns the number of rows for
  // which the tally has one exact number above zero. Uses that the report calls uncertain are
  // errors unless `doubts_allowed`, and then they may stand in for certain ones.
  StatusOr<size_t> Check(std::string_view graph, std::string_view report,
                         bool doubts_allowed) const;

 private:
  struct Range {
    uint64_t least = 0, most = 0;
  };

  std::map<Key, Range> uses_;
};

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_WORKLOADS_USE_TALLY_H_

// Alerts and silences in the cluster's records: "alert/ID" and "silence/ID" (core/proto/alerts.proto).
#ifndef QUADRAFT_NODE_ALERTS_SAVED_H_
#define QUADRAFT_NODE_ALERTS_SAVED_H_

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/alerts/board.h"
#include "core/alerts/silence.h"
#include "core/txn/records.h"

namespace quadraft::alerts {

inline constexpr std::string_view kAlertRecords = "alert/", kSilenceRecords = "silence/";

// An alert that is pending for less than this is not worth an entry of the log.
inline constexpr int64_t kPendingUnsavedMs = 30'000;
inline constexpr size_t kSavedAtOnceBytes = 256u << 10;

// Leaves out the alerts of another cluster, which a restored backup brings along.
std::vector<Alert> SavedAlerts(const txn::RecordTable& records, std::string_view cluster);

// Reads the silences anew only when they have changed.
class SavedSilences {
 public:
  const Silences& In(const txn::RecordTable& records);

 private:
  txn::RecordSummary seen_;
  Silences silences_;
};

// The next step towards records that say what the board says, and hold no silence that has ended.
struct Saving {
  std::vector<txn::RecordChange> changes;
  std::map<std::string, uint64_t> revisions;  // For Board::NoteSaved, once the changes are made.
};
Saving NextSaving(const Board& board, const Silences& silences, const txn::RecordTable& records,
                  int64_t now_ms);

}  // namespace quadraft::alerts

#endif  // QUADRAFT_NODE_ALERTS_SAVED_H_

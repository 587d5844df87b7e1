// Stores alerts and silences in the cluster metadata, as "alert/ID" and "silence/ID"
// (core/proto/alerts.proto).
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

// An alert that has been pending for less than this is not worth a log entry.
inline constexpr int64_t kPendingUnsavedMs = 30'000;
inline constexpr size_t kSavedAtOnceBytes = 256u << 10;

// Returns the saved alerts. It omits those of another cluster, which a restored backup contains.
std::vector<Alert> SavedAlerts(const txn::RecordTable& records, std::string_view cluster);

// Caches the silences, and decodes them again only when they have changed.
class SavedSilences {
 public:
  const Silences& In(const txn::RecordTable& records);

 private:
  txn::RecordSummary seen_;
  Silences silences_;
};

// The next changes that bring the cluster metadata in line with the board and remove the silences
// that have ended.
struct Saving {
  std::vector<txn::RecordChange> changes;
  // The caller passes these to Board::NoteSaved once the changes are made.
  std::map<std::string, uint64_t> revisions;
};
Saving NextSaving(const Board& board, const Silences& silences, const txn::RecordTable& records,
                  int64_t now_ms);

}  // namespace quadraft::alerts

#endif  // QUADRAFT_NODE_ALERTS_SAVED_H_

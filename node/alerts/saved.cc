#include "node/alerts/saved.h"

#include <utility>

namespace quadraft::alerts {
namespace {

void EachRecord(const txn::RecordTable& table, std::string_view prefix,
                absl::FunctionRef<void(const std::string& id, const std::string& value)> visit) {
  const txn::RecordTable::Records& records = table.records();
  for (auto it = records.lower_bound(prefix); it != records.end() && it->first.starts_with(prefix);
       ++it)
    visit(it->first.substr(prefix.size()), it->second);
}

}  // namespace

std::vector<Alert> SavedAlerts(const txn::RecordTable& records, std::string_view cluster) {
  std::vector<Alert> alerts;
  EachRecord(records, kAlertRecords, [&](const std::string&, const std::string& value) {
    StatusOr<Alert> alert = Alert::Decode(value);
    if (alert.ok() && promql::ValueOf(alert->labels, "cluster") == cluster)
      alerts.push_back(*std::move(alert));
  });
  return alerts;
}

const Silences& SavedSilences::In(const txn::RecordTable& records) {
  if (std::exchange(seen_, records.summary()) == records.summary()) return silences_;
  Silences known = std::exchange(silences_, {});
  EachRecord(records, kSilenceRecords, [&](const std::string& id, const std::string& value) {
    // A silence never changes, and its patterns are dear to compile.
    if (silences_.insert(known.extract(id)).inserted) return;
    if (StatusOr<Silence> silence = Silence::Decode(value); silence.ok())
      silences_.emplace(id, *std::move(silence));
  });
  return silences_;
}

Saving NextSaving(const Board& board, const Silences& silences, const txn::RecordTable& records,
                  int64_t now_ms) {
  Saving saving;
  size_t bytes = 0;
  for (const auto& [id, alert] : board.alerts()) {
    if (alert.saved() || bytes >= kSavedAtOnceBytes) continue;
    if (alert.pending() && now_ms - alert.active_ms < kPendingUnsavedMs &&
        records.Find(StrCat(kAlertRecords, id)) == nullptr)
      continue;
    saving.changes.push_back({StrCat(kAlertRecords, id), alert.Encode()});
    saving.revisions[id] = alert.revision;
    bytes += saving.changes.back().value->size();
  }
  EachRecord(records, kAlertRecords, [&](const std::string& id, const std::string&) {
    if (!board.alerts().contains(id))
      saving.changes.push_back({StrCat(kAlertRecords, id), std::nullopt});
  });
  for (const auto& [id, silence] : silences) {
    if (silence.ends_ms <= now_ms)
      saving.changes.push_back({StrCat(kSilenceRecords, id), std::nullopt});
  }
  return saving;
}

}  // namespace quadraft::alerts

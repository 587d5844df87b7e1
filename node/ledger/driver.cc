#include "node/ledger/driver.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "node/cluster/live_settings.h"
#include "node/ledger/sweeper.h"
#include "node/shard/shards.h"

namespace quadraft::node {
namespace {

// The caller may itself run as an observer of the shard, whose list must not change meanwhile.
Task<void> ObserveLater(Env& env, Shard& shard, std::function<void()> observer) {
  co_await Sleep(env.executor(), Duration(0));
  shard.OnChange(observer);
  observer();
}

}  // namespace

bool LedgerDriver::Leads() const { return store_.parts().shards.system().leads(); }

// The services hear neither of marks nor of elections. A new leader applies an entry of its own
// term, so an observer of the system group sees both.
void LedgerDriver::Review() {
  if (observes_ || store_.all().empty()) return;
  observes_ = true;
  const LedgerParts& parts = store_.parts();
  parts.tasks.Spawn(ObserveLater(parts.env, parts.shards.system(), [this] {
    const Hash128 records = store_.records().summary().digest;
    if (std::exchange(seen_, records) != records) changed_.Notify();
    StartIfLeading();
  }));
}

void LedgerDriver::StartIfLeading() {
  if (!Leads()) {
    if (!running_.empty()) changed_.Notify();
    return;
  }
  for (const auto& [name, record] : store_.all()) {
    if (running_.try_emplace(name).second) store_.parts().tasks.Spawn(Run(name));
  }
}

Task<Status> LedgerDriver::Step(LedgerAppender* appender) {
  QR_CO_RETURN_IF_ERROR(co_await appender->Round());
  if (!appender->view().dropped()) co_return OkStatus();
  LedgerSweeper sweeper(store_);
  co_return co_await sweeper.Purge(appender->view().record);
}

Task<void> LedgerDriver::Run(std::string name) {
  Env& env = store_.parts().env;
  // The task begins while an entry is applied.
  co_await Sleep(env.executor(), Duration(0));
  const auto goes_on = [this, &name] {
    const auto record = store_.all().find(name);
    return Leads() && record != store_.all().end() && !record->second.dropping;
  };
  LedgerAppender appender(store_, name, counts_, {.goes_on = goes_on});
  Running& running = running_[name];
  running.appender = &appender;
  uint32_t failures = 0;
  Duration pause = kRetryPauseMin;
  while (Leads() && store_.all().contains(name)) {
    const uint64_t seen = changed_.count();
    const Status status = co_await Step(&appender);
    if (status.ok()) {
      failures = 0;
      pause = kRetryPauseMin;
      running.problem.clear();
      if (!appender.view().dropped())
        co_await changed_.After(seen, std::max(appender.renew_at(), store_.Now()));
      continue;
    }
    if (++failures == kFailuresBeforeStall)
      env.Log(LogLevel::kWarning, StrCat("the ledger '", name, "' is stalled: ", Message(status)));
    if (failures >= kFailuresBeforeStall) running.problem = Message(status);
    co_await Sleep(env.executor(), pause);
    pause = std::min(2 * pause, kRetryPauseMax);
  }
  running_.erase(name);
}

// The node asks again after each mark, so a hold that has ended needs no timer.
std::optional<Timestamp> LedgerDriver::HeldFrom() {
  if (store_.all().empty()) return std::nullopt;
  // This may make the node ask for the holds, so it comes before the loop.
  const Duration length = seconds(store_.parts().settings.Number("feed-hold"));
  const std::string epoch = store_.Epoch();
  std::map<std::string, Renewal> renewals;
  std::optional<Timestamp> oldest;
  for (const auto& [name, record] : store_.all()) {
    const auto known = renewals_.find(record.id);
    const bool same = known != renewals_.end() && known->second.number == record.renewals;
    const Renewal renewal = same ? known->second : Renewal{record.renewals, store_.Now()};
    renewals[record.id] = renewal;
    if (!record.dropping && record.epoch == epoch && store_.Now() - renewal.seen < length)
      oldest = std::min(record.hold, oldest.value_or(record.hold));
  }
  renewals_ = std::move(renewals);
  return oldest;
}

}  // namespace quadraft::node

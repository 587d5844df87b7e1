#include "node/indexes/local_indexes.h"

#include <algorithm>
#include <set>
#include <utility>

#include "core/search/kinds.h"
#include "node/base/signal.h"
#include "node/shard/shard.h"
#include "node/shard/storage.h"

namespace quadraft::node {

// The keeper shares this, because it may call back after the service is gone.
struct LocalIndexes::Job {
  explicit Job(Env& env) : ended(env) {}

  void Finish(const StatusOr<store::CompanionReport>& report) {
    result.set_running(false);
    ended.Notify();
    if (!report.ok()) {
      result.add_problems(StrCat("the verification did not finish: ", Message(report.status())));
      return;
    }
    result.set_companions(report->companions);
    result.set_damaged(report->wrong);
    result.set_unchecked_rows(report->rows_unchecked);
    for (const std::string& problem : report->problems) result.add_problems(problem);
  }

  proto::IndexVerification result;
  Signal ended;
};

LocalIndexes::LocalIndexes(const FeatureContext& context)
    : context_(context),
      keeper_(context.storage.is_witness() ? nullptr
                                           : store::CompanionKeeper::Of(context.storage.kv())),
      replays_until_(context.replicas.last_index(kSystemGroup)) {}

void LocalIndexes::Start() {
  if (keeper_ == nullptr) return;
  context_.system.OnChange([this] { TellKeeperAfterReplay(); });
  TellKeeperAfterReplay();
}

void LocalIndexes::Use(const std::vector<StoredIndex>& indexes) {
  std::vector<Entry> entries;
  entries.reserve(indexes.size());
  for (const StoredIndex& index : indexes)
    entries.push_back({index.number, search::NewIndexer(index.definition),
                       QualifiedIndexName(index.dataset, index.definition.name)});
  entries_ = std::move(entries);
  if (!replays_until_) TellKeeper();
}

void LocalIndexes::TellKeeperAfterReplay() {
  if (!replays_until_) return;
  // A new leader may have cut off the end of the log.
  const LogIndex needed = std::min(*replays_until_, context_.replicas.last_index(kSystemGroup));
  if (context_.system.state().applied_index() < needed) return;
  replays_until_.reset();
  TellKeeper();
}

void LocalIndexes::TellKeeper() {
  std::vector<std::shared_ptr<const search::Indexer>> indexers;
  indexers.reserve(entries_.size());
  // Equal indexes of several datasets share their companions.
  std::set<Hash128> seen;
  for (const Entry& entry : entries_) {
    if (seen.insert(entry.indexer->fingerprint()).second) indexers.push_back(entry.indexer);
  }
  keeper_->SetIndexers(std::move(indexers));
}

std::vector<proto::IndexFigures> LocalIndexes::Figures() const {
  std::vector<proto::IndexFigures> all;
  for (const Entry& entry : entries_) {
    proto::IndexFigures& figures = all.emplace_back();
    figures.set_number(entry.number);
    if (replays_until_) {
      figures.set_rows(1);
      figures.set_problem("it is still applying its log");
      continue;
    }
    store::CompanionProgress progress = keeper_->ProgressOf(entry.indexer->fingerprint());
    figures.set_rows(progress.rows);
    figures.set_indexed_rows(progress.rows_covered);
    figures.set_bytes(progress.stored_bytes);
    figures.set_problem(std::move(progress.obstacle));
  }
  return all;
}

StatusOr<std::shared_ptr<LocalIndexes::Job>> LocalIndexes::BeginJob(const std::string& name) {
  const auto entry = std::ranges::find_if(
      entries_, [&name](const Entry& one) { return one.qualified_name == name; });
  if (entry == entries_.end()) return NotFound("it does not have this index");
  if (replays_until_) return Unavailable("it is still applying its log");
  if (jobs_.size() == kJobsMax) {
    const auto ended =
        std::ranges::find_if(jobs_, [](const auto& job) { return !job->result.running(); });
    if (ended == jobs_.end())
      return ResourceExhausted("it is running ", kJobsMax, " verifications already");
    jobs_.erase(ended);
  }
  auto job = jobs_.emplace_back(std::make_shared<Job>(context_.env));
  // The id is random, so that it names no other job after a restart. Zero asks for a new job.
  job->result.set_job(context_.env.random("indexes/job").Next() | 1);
  job->result.set_running(true);
  keeper_->Verify(entry->indexer->fingerprint(),
                  [job](const StatusOr<store::CompanionReport>& report) { job->Finish(report); });
  return job;
}

StatusOr<std::shared_ptr<LocalIndexes::Job>> LocalIndexes::FindJob(uint64_t id) const {
  const auto found =
      std::ranges::find_if(jobs_, [id](const auto& job) { return job->result.job() == id; });
  if (found == jobs_.end()) return Unavailable("it was restarted during the verification");
  return *found;
}

Task<StatusOr<proto::IndexVerification>> LocalIndexes::Verify(std::string name, uint64_t job) {
  QR_CO_ASSIGN_OR_RETURN(const std::shared_ptr<Job> found,
                         job == 0 ? BeginJob(name) : FindJob(job));
  if (found->result.running())
    co_await found->ended.After(found->ended.count(), context_.Now() + kVerificationWait);
  co_return found->result;
}

}  // namespace quadraft::node

#include "store/kv/run_table_set.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "core/base/sim_points.h"

namespace quadraft::store {
namespace {

// A table is asked only for keys that it has, so it needs no filter.
RunTablePlace WithoutFilter(RunTablePlace place) {
  place.options.filter_policy = nullptr;
  return place;
}

const std::string& KeyOfTable(const std::shared_ptr<const RunTable>& table) { return table->key(); }

}  // namespace

// The system frees a removed file when it is closed, which takes a part of a second for each
// gigabyte. So a worker destroys the tables, whichever thread was their last reader.
class RunTableSet::Closer : public std::enable_shared_from_this<Closer> {
 public:
  explicit Closer(Executor& executor) : executor_(executor) {}

  void Add(const RunTable* table) {
    const std::lock_guard lock(waiting_mutex_);
    waiting_.emplace_back(table);
    if (waiting_.size() == 1 && !stopped_)
      executor_.OffloadUrgent([self = shared_from_this()] { self->CloseWaiting(); });
  }
  void Stop() {
    const std::lock_guard lock(waiting_mutex_);
    stopped_ = true;
  }
  // Also waits for a worker that is closing tables.
  void CloseWaiting() {
    const std::lock_guard closing(closing_mutex_);
    std::vector<std::unique_ptr<const RunTable>> tables;
    const std::lock_guard lock(waiting_mutex_);
    tables.swap(waiting_);
  }

 private:
  Executor& executor_;
  std::mutex closing_mutex_;
  // It guards the remaining members.
  std::mutex waiting_mutex_;
  std::vector<std::unique_ptr<const RunTable>> waiting_;
  bool stopped_ = false;
};

RunTableSet::RunTableSet(Executor& executor, RunTablePlace place)
    : place_(WithoutFilter(std::move(place))), closer_(std::make_shared<Closer>(executor)) {}

RunTableSet::~RunTableSet() {
  closer_->Stop();
  tables_.reset();
  closer_->CloseWaiting();
}

std::shared_ptr<const RunTable> RunTableSet::Share(std::unique_ptr<RunTable> table) const {
  return {table.release(), [closer = closer_](const RunTable* last) { closer->Add(last); }};
}

Status RunTableSet::Open(const KvStore& kv) {
  std::vector<std::string> names;
  QR_RETURN_IF_ERROR(place_.to_status(place_.options.env->GetChildren(place_.directory, &names)));
  std::map<std::string, std::set<std::string>> files_by_key;
  for (const std::string& name : names) {
    if (const std::optional<std::string> key = RunTableKeyOfFile(name))
      files_by_key[*key].insert(StrCat(place_.directory, "/", name));
  }
  RunTables tables;
  std::vector<std::string> unlisted;
  for (auto& [key, files] : files_by_key) {
    std::string list;
    QR_ASSIGN_OR_RETURN(const bool found, kv.GetUncached(key, &list));
    if (found) {
      QR_ASSIGN_OR_RETURN(auto table, RunTable::Open(place_, key, list));
      for (const RunTable::Part& part : table->parts()) files.erase(part.path);
      tables.push_back(Share(std::move(table)));
    }
    unlisted.insert(unlisted.end(), files.begin(), files.end());
  }
  allowed_ = !tables.empty();
  tables_ = std::make_shared<const RunTables>(std::move(tables));
  SIM_SOMETIMES(!unlisted.empty(), "run-table-left-by-crash");
  for (const std::string& path : unlisted)
    QR_RETURN_IF_ERROR(place_.to_status(place_.options.env->RemoveFile(path)));
  return OkStatus();
}

std::shared_ptr<const RunTables> RunTableSet::current() const {
  const std::lock_guard lock(mutex_);
  return tables_;
}

std::shared_ptr<RunTableWriter> RunTableSet::NewWriter(std::string key) const {
  return allowed_ ? std::make_shared<RunTableWriter>(place_, std::move(key)) : nullptr;
}

StatusOr<RunTableChange> RunTableSet::Prepare(
    std::span<const std::shared_ptr<RunTableWriter>> added, std::span<const std::string> deleted,
    KvBatch* batch) const {
  RunTableChange change;
  for (const auto& writer : added) {
    QR_ASSIGN_OR_RETURN(auto table, writer->Take());
    batch->Put(table->key(), table->EncodeList());
    change.added.push_back(Share(std::move(table)));
  }
  if (deleted.empty()) return change;
  const std::set<std::string_view> keys(deleted.begin(), deleted.end());
  for (const auto& table : *tables_) {
    if (keys.contains(table->key())) change.removed.push_back(table);
  }
  return change;
}

Status RunTableSet::Commit(RunTableChange change) {
  if (change.added.empty() && change.removed.empty()) return OkStatus();
  RunTables kept;
  std::ranges::set_difference(*tables_, change.removed, std::back_inserter(kept), {}, KeyOfTable,
                              KeyOfTable);
  for (auto& table : change.added)
    kept.insert(std::ranges::lower_bound(kept, table->key(), {}, KeyOfTable), table);
  auto next = std::make_shared<const RunTables>(std::move(kept));
  {
    const std::lock_guard lock(mutex_);
    tables_.swap(next);
  }
  for (const auto& table : change.removed) {
    SIM_SOMETIMES(true, "run-table-removed");
    for (const RunTable::Part& part : table->parts())
      QR_RETURN_IF_ERROR(place_.to_status(place_.options.env->RemoveFile(part.path)));
  }
  return OkStatus();
}

}  // namespace quadraft::store

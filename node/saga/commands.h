// What clients and operators do with single sagas, on any node: start, show, list, cancel, retry
// and skip. A user sees and changes the sagas that the user has started, and an operator all of
// them.
#ifndef QUADRAFT_NODE_SAGA_COMMANDS_H_
#define QUADRAFT_NODE_SAGA_COMMANDS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "node/saga/saga_store.h"

namespace quadraft::node::saga {

inline constexpr size_t kPageDefault = 100, kPageMax = 1000;

struct ListRequest {
  // An empty name stands for all definitions, and no phases for all phases.
  std::string name;
  std::vector<Phase> phases;
  // The page has the sagas whose NAME/ID comes after this in the order of bytes.
  std::string after;
  size_t limit = kPageDefault;
};

struct Page {
  // These have neither parameters nor errors.
  std::vector<SagaState> sagas;
  // The value of `after` for the next page, or empty after the last.
  std::string next;
  // Resuming affects all datasets. So during a pause, an operator's first page names the others
  // that have unfinished sagas or triggers.
  std::set<std::string> other_datasets = {};
};

class Commands {
 public:
  // A command that races with the saga's own transitions is tried this often.
  static constexpr int kAttemptsMax = 100;
  // A request that waits for a saga's end reads it again after a pause, which doubles up to this.
  static constexpr Duration kPollPauseMax = milliseconds(500);

  Commands(const FeatureContext& context, Catalog& catalog, SagaStore& store)
      : context_(context), catalog_(catalog), store_(store) {}

  // Starts the saga unless it exists, and sets `*created` if it did. Returns AlreadyExists if the
  // saga has other parameters or another owner.
  Task<StatusOr<SagaState>> Start(std::string name, std::string id, std::string json, User by,
                                  bool* created);
  Task<StatusOr<SagaState>> Show(std::string name, std::string id, User by);
  // Returns the saga once it has ended or is stuck, or as it is when `gives_up` returns true.
  Task<SagaState> Await(SagaState state, MonotonicTime until, std::function<bool()> gives_up);
  Task<StatusOr<Page>> List(ListRequest request, User by);

  // Applies a command of transitions.h.
  using Edit = std::function<Status(SagaState*)>;
  Task<StatusOr<SagaState>> Change(std::string name, std::string id, User by, Edit edit);
  // Applies EraseTexts, without a check of rights.
  Task<Status> Strip(SagaRef ref);

 private:
  Task<StatusOr<std::set<std::string>>> OtherDatasetsWithWork(std::string own);
  // Checks the name and the id of a saga in the dataset of `by`.
  StatusOr<SagaRef> RefOf(std::string_view name, std::string_view id, const User& by,
                          bool to_start = false) const;
  Task<StatusOr<SagaState>> Change(SagaRef ref, Edit edit);

  const FeatureContext& context_;
  Catalog& catalog_;
  SagaStore& store_;
};

}  // namespace quadraft::node::saga

#endif  // QUADRAFT_NODE_SAGA_COMMANDS_H_

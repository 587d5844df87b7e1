// What the quads of a run were, version by version, by the plain definition (sim/oracle/dataset.h):
// answers and effects are held against it.
//
//   const oracle::Dataset before = history.DataAt(history.Before(index));
//   history.at(index).inserted                       // What that version changed.
//
// A version is an entry of the log (committed_log.h), or with several shards a transaction at its
// timestamp (shard_history.h). Updates may carry a mark: a deletion of <urn:mark:ID> <urn:mark>
// <urn:mark>, which changes nothing and tells which request a version is of. The subject may also
// be any other, if the object has the id.
#ifndef QUADRAFT_SIM_CHECKERS_HISTORY_H_
#define QUADRAFT_SIM_CHECKERS_HISTORY_H_

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/hash.h"
#include "core/txn/records.h"
#include "core/txn/session.h"
#include "core/txn/write_set.h"
#include "sim/oracle/dataset.h"

namespace quadraft::sim {

class History {
 public:
  struct Entry {
    std::vector<rdf::Quad> inserted, erased;  // That were not, and were, there.
    // The same for internal graphs, which are in neither those two nor `digest`.
    std::vector<rdf::Quad> internal_inserted, internal_erased;
    Hash128 internal_digest;
    std::vector<uint64_t> marks;
    std::vector<txn::RecordChange> records;  // Of a log only: what was asked for.
    Hash128 digest;                // Of all quads after it; of a log only, as the next one.
    txn::SessionSummary sessions;  // After it.
  };
  virtual ~History() = default;

  virtual LogIndex start() const { return {}; }  // All versions come after this one.
  virtual LogIndex commit() const = 0;           // The latest version.
  virtual const Entry& at(LogIndex index) const = 0;
  virtual LogIndex Before(LogIndex index) const = 0;
  const oracle::Dataset& data() const { return data_; }  // All that was ever done.
  oracle::Dataset DataAt(LogIndex index) const;
  // Those two have only the quads of users. These have the internal ones, and then both.
  const oracle::Dataset& internal_data() const { return internal_; }
  oracle::Dataset WholeDataAt(LogIndex index) const;
  void UndoWhole(LogIndex index, oracle::Dataset* data) const;
  // Takes back what the version at `index` did; *data is as it was just after it.
  void Undo(LogIndex index, oracle::Dataset* data) const;
  // What is wrong about an answer that names a place and these numbers of quads, by its row in
  // invariants.h; empty: nothing.
  virtual std::string Contradiction(uint64_t place, uint64_t inserted, uint64_t deleted) const = 0;

  // For each version with marks, once data() has it. Not OK: a violation.
  using Listener = std::function<Status(LogIndex index, const Entry& entry)>;
  void Listen(Listener listener) { listeners_.push_back(std::move(listener)); }
  // `watcher` is called for every version as it is committed, also for those without marks.
  void Watch(std::function<void(LogIndex)> watcher) { watchers_.push_back(std::move(watcher)); }
  // Makes this history, which is still empty, that of a new cluster that begins with `data`, which
  // may have internal quads. It takes over the listeners of the old cluster's history.
  void Succeed(const History& old, oracle::Dataset data);

  static std::string MarkText(uint64_t id);  // An update operation.

 protected:
  // With what emptying graphs comes to in data().
  StatusOr<txn::WriteSet> Decode(std::string_view encoded) const;
  void Do(const txn::WriteSet& writes, Entry* done);
  Status Tell(LogIndex index, const Entry& entry) const;

 private:
  oracle::Dataset data_, internal_;
  std::vector<Listener> listeners_;
  std::vector<std::function<void(LogIndex)>> watchers_;
};

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_CHECKERS_HISTORY_H_

// Holds what the clients of `everything` saw against the model.
//
// A read is judged when it ends. The versions are judged after the run, in the order of their
// timestamps, which is not always the order of their commits:
//
// 1. A version with marks equals its updates in some order, each with its rights and counts. The
//    reads of a transaction still hold just before it.
// 2. No update undoes another in the same version while something follows the changes.
// 3. Any other version is a step of a saga, an erasure, an expiry, or sweeps a dropped dataset.
// 4. Only a forced erasure adds a violation of shapes, and only a violation is refused.
//
// Every error is a violation of an invariant.
#ifndef QUADRAFT_SIM_EVERYTHING_JUDGE_H_
#define QUADRAFT_SIM_EVERYTHING_JUDGE_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/privacy/erasure_list.h"
#include "sim/checkers/history.h"
#include "sim/everything/requests.h"

namespace quadraft::sim::everything {

// What was certain when a request began.
struct Outset {
  Caller caller;
  // The oldest state of the metadata that the request may see.
  size_t metadata = 0;
  // The highest timestamp of a write that had been acknowledged.
  Timestamp acknowledged;
};

// An update or a transaction.
struct Write {
  uint64_t id = 0;
  Outset start;
  std::vector<Update> updates;
  // The queries that a transaction has asked before its updates.
  std::vector<std::pair<Text, oracle::Answer>> reads = {};
  // The queries that it has asked after them.
  std::vector<std::pair<Text, oracle::Answer>> late_reads = {};
  // The oldest state of the metadata that may decide on the right to commit.
  size_t commit_metadata = start.metadata;
  // The client was told that nothing was done.
  bool refused = false;
  // If the shapes have refused it, these are the newest version and metadata at that time.
  std::optional<std::pair<LogIndex, size_t>> violated_by = std::nullopt;
  // The numbers of inserted and deleted quads, if the client was told them.
  std::optional<std::pair<uint64_t, uint64_t>> counts = std::nullopt;
  std::optional<LogIndex> version = std::nullopt;

  bool IsAllowed(const Standpoint& standpoint) const;
  std::string Describe() const;
};

struct ErasureWish {
  std::string iri;
  // This is empty for all datasets.
  std::string dataset;
  auto operator<=>(const ErasureWish&) const = default;
};

// A batched update (batched.cc).
struct BatchedCopy {
  Outset start;
  std::string graph;
  // The cluster has reported its end, and so many insertions.
  bool done = false;
  uint64_t insertions = 0;
  // This was the newest version when its removal was acknowledged.
  std::optional<LogIndex> ended_by = std::nullopt;
};

class Judge {
 public:
  // `fail` gets the violations that a commit shows.
  Judge(History& history, const MetadataLog& metadata, std::function<void(const Status&)> fail);

  Timestamp acknowledged() const { return acknowledged_; }
  uint64_t next_id() const { return writes_.size(); }
  // The reference stays valid.
  Write& Add(Outset start, std::vector<Update> updates);
  Status Acknowledge(const Write& write, Timestamp at);
  Status Refuse(Write& write, bool by_shapes);
  // The admin is about to ask for these.
  void AllowErasure(const ErasureWish& wish, bool forced) { wishes_[wish] |= forced; }
  void AllowExpiry(const ErasureWish& graph) { expiring_.insert(graph); }
  void ExpectTriggerIn(const std::string& dataset_id) { trigger_dataset_ = dataset_id; }

  // `contradiction` returns what is wrong with a read from that standpoint, or an empty text.
  Status CheckRead(const Outset& start,
                   const std::function<std::string(const Standpoint&)>& contradiction) const;
  Status CheckAnswer(const Outset& start, const Text& query, Timestamp at,
                     const oracle::Answer& answer) const;
  // A request got 401, 403 or 404. `write` is null for a read.
  Status CheckDenial(const Outset& start, const Write* write) const;
  Status CheckErased(const ErasureWish& wish, Timestamp at, bool may_omit_dataset) const;
  Status CheckVersions() const;

  oracle::Dataset StoredAt(Timestamp at) const;
  // These return states of the metadata that are certainly no newer, and no older, than `at`.
  size_t MetadataBefore(Timestamp at) const;
  size_t MetadataAfter(Timestamp at) const;
  privacy::ErasureList ErasureList() const;
  // Returns true if a restore to `at` must leave out this quad of the dataset with that name.
  bool IsErasedAfter(Timestamp at, const rdf::Quad& stored, const std::string& dataset) const;
  // These count the inserts that the trigger matches, and the steps of its sagas.
  uint64_t triggering_inserts() const { return triggering_inserts_; }
  std::vector<BatchedCopy>& copies() { return copies_; }
  uint64_t saga_steps() const { return saga_steps_; }
  uint64_t shared_versions() const { return shared_versions_; }
  uint64_t expired_graphs() const { return expired_graphs_; }

 private:
  struct Step;
  struct CommittedErasure {
    ErasureWish wish;
    privacy::Erasure entry;

    bool Covers(const rdf::Quad& stored) const;
  };

  Timestamp TimestampOf(LogIndex version) const;
  Status OnVersion(LogIndex version);
  Status NoteErasure(LogIndex version, std::string_view line);
  bool IsExpiry(const History::Entry& entry) const;
  // Returns true if the `members` lead from `state` to the step's result in some order. `changes`
  // counts the quads that earlier members have changed.
  bool Explains(Step& step, const std::vector<const Write*>& members, const oracle::Dataset& state,
                size_t changes) const;
  Status CheckUpdates(Step& step, const oracle::Dataset& before) const;
  Status CheckCopy(size_t number) const;
  Status CheckBackgroundWork(const Step& step, const oracle::Dataset& before) const;
  bool WouldViolate(const Write& write, size_t last_metadata, const oracle::Dataset& state) const;

  const History& history_;
  const MetadataLog& metadata_;
  std::deque<Write> writes_;
  // Each version with an effect or a mark, and the newest metadata when it was committed.
  std::map<LogIndex, size_t> versions_;
  // What may be erased, and whether by force.
  std::map<ErasureWish, bool> wishes_;
  std::map<LogIndex, CommittedErasure> erasures_;
  std::set<ErasureWish> expiring_;
  std::string trigger_dataset_;
  Timestamp acknowledged_;
  std::vector<BatchedCopy> copies_;
  uint64_t triggering_inserts_ = 0, saga_steps_ = 0, shared_versions_ = 0, expired_graphs_ = 0;
};

}  // namespace quadraft::sim::everything

#endif  // QUADRAFT_SIM_EVERYTHING_JUDGE_H_

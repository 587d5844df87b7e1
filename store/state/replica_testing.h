// A machine with one store for tests of states that grow, move or keep versions, and the entries
// that those tests apply.
#ifndef QUADRAFT_STORE_STATE_REPLICA_TESTING_H_
#define QUADRAFT_STORE_STATE_REPLICA_TESTING_H_

#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/txn/stamp.h"
#include "store/state/graph_state_testing.h"

namespace quadraft::store {

inline Quad NumberedQuad(uint64_t subject, uint64_t value = 0) {
  return {Term::Iri(StrCat("http://example/s", subject)), Term::Iri("http://example/p"),
          Term::Literal(StrCat(value), rdf::kXsdInteger), Term::DefaultGraph()};
}

inline std::vector<Quad> NumberedQuads(uint64_t first, uint64_t count) {
  std::vector<Quad> quads;
  quads.reserve(count);
  for (uint64_t i = 0; i < count; ++i) quads.push_back(NumberedQuad(first + i));
  return quads;
}

inline txn::Prepare PreparedWrite(uint64_t number, Timestamp at, const txn::WriteSet& writes) {
  constexpr BucketRange kAll{0, kShardBucketCount};
  txn::Prepare prepare;
  prepare.head = {
      {Timestamp{number}, Timestamp{number}, 1, number}, txn::CommitMode::kParallel, kAll, {kAll}};
  prepare.range = kAll;
  prepare.timestamp = at;
  prepare.writes = txn::EncodeWriteSet(writes);
  EXPECT_TRUE(prepare.SetLocks().ok());
  return prepare;
}

inline std::string RegistrationWithKey(uint64_t key) {
  return txn::EncodeSessionCommand(
      {.time_ms = 1, .session = {{}, key}, .timeout_ms = 1000, .sessions_max = 9});
}

// The log of one group.
struct TestLog {
  void Add(std::string payload, raft::EntryKind kind = raft::EntryKind::kNormal) {
    entries.push_back({RaftTerm{1}, LogIndex{entries.size() + 1}, kind,
                       std::make_shared<const std::string>(std::move(payload))});
  }
  void Write(const txn::WriteSet& writes) { Add(txn::EncodeWriteSet(writes)); }
  void WriteAt(uint64_t at, const txn::WriteSet& writes) {
    Add(txn::EncodeStamped(Timestamp(at), txn::EncodeWriteSet(writes)));
  }
  LogIndex last() const { return LogIndex(entries.size()); }
  // Applies all that `state` lacks in one call.
  StatusOr<std::vector<StatusOr<std::string>>> ApplyTo(GraphState& state) const {
    if (state.applied_index() == last()) return std::vector<StatusOr<std::string>>();
    return state.Apply(std::span(entries).subspan(state.applied_index().value()));
  }
  // Applies all that `state` lacks, and returns the result of the last entry.
  StatusOr<std::string> Result(GraphState& state) const {
    QR_ASSIGN_OR_RETURN(auto results, ApplyTo(state));
    return results.back();
  }

  std::vector<raft::Entry> entries;
};

struct TestMachine {
  explicit TestMachine(const GraphState::Options& with) : options(with) { Start(); }
  void Stop() {
    others.clear();
    state.reset();
    kv.reset();
  }
  void Start() {
    Stop();
    kv = *KvStore::Open(env, "state", Tiny());
    state = *GraphState::Open(*kv, kGroup, options);
    state->AllowTimestampedSnapshots(true);
  }
  GraphState& OpenStamped(GroupId group) {
    GraphState::Options stamped = options;
    stamped.stamped = true;
    return *(others[group] = *GraphState::Open(*kv, group, stamped));
  }
  // Counts the keys that begin with `prefix`.
  size_t Keys(const std::string& prefix) const {
    size_t keys = 0;
    const auto it = kv->NewIterator();
    for (it->Seek(prefix); it->Valid() && it->key().starts_with(prefix); it->Next()) ++keys;
    return keys;
  }
  // Counts the keys of quads, sessions, transactions and records in a space.
  size_t KeysIn(SpaceId space) const {
    size_t keys = 0;
    for (const char kind : {kBlockKind, kFilterKind, kFencesKind, kRunKind, kStagedRunKind,
                            kSessionKind, kTransactionKind, kRecordKind})
      keys += Keys(SpacePrefix(kind, space));
    return keys;
  }

  GraphState::Options options;
  MemoryEnv env;
  std::unique_ptr<KvStore> kv;
  std::unique_ptr<GraphState> state;
  std::map<GroupId, std::unique_ptr<GraphState>> others;
};

// Sends chunks until `bytes_max` have gone, and adds their size to `sent`. Returns whether the
// snapshot was installed.
inline StatusOr<bool> SendSnapshot(GraphState& from, GraphState& to, size_t* sent,
                                   size_t bytes_max = SIZE_MAX) {
  QR_ASSIGN_OR_RETURN(const std::string base, to.SnapshotBase());
  QR_ASSIGN_OR_RETURN(auto reader, from.OpenSnapshot(base));
  QR_ASSIGN_OR_RETURN(auto writer, to.BeginSnapshot(reader->index(), reader->term(), {}));
  for (size_t bytes = 0; bytes < bytes_max;) {
    QR_ASSIGN_OR_RETURN(const std::string chunk, reader->NextChunk(300));
    if (chunk.empty()) {
      QR_RETURN_IF_ERROR(writer->Commit());
      return true;
    }
    bytes += chunk.size();
    *sent += chunk.size();
    QR_RETURN_IF_ERROR(writer->AddChunk(chunk));
  }
  return false;
}

inline QuadSet CheckedQuads(const GraphState& state) {
  const Status status = state.CheckConsistency();
  EXPECT_TRUE(status.ok()) << ToString(status);
  return *ReadAll(*state.LatestView());
}

inline QuadSet SetOfQuads(const std::vector<Quad>& quads) { return {quads.begin(), quads.end()}; }

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_STATE_REPLICA_TESTING_H_

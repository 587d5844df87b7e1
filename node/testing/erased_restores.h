// Takes backups of a simulated elastic cluster, and restores them with an erasure list as `quadraft
// backup restore` does.
#ifndef QUADRAFT_NODE_TESTING_ERASED_RESTORES_H_
#define QUADRAFT_NODE_TESTING_ERASED_RESTORES_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/rdf/internal_graph.h"
#include "core/rdf/syntax.h"
#include "node/backup/reshard.h"
#include "node/backup/restore_batches.h"
#include "node/restore/streamed_erasures.h"
#include "node/testing/backup_chain.h"
#include "node/testing/privacy_bed.h"
#include "sim/world/scratch_env.h"
#include "store/backup/view_snapshot.h"

namespace quadraft::node {

using ErasedChain = std::vector<ReceivedIncrement>;

// Adds a full backup to an empty chain, and otherwise an increment.
inline Status ExtendChain(PrivacyBed& bed, ErasedChain* chain) {
  store::IncrementMaker::Options start;
  if (!chain->empty()) {
    start.cluster = chain->back().progress.stream.cluster;
    start.since = Timestamp(chain->back().progress.stream.index.value());
  }
  store::IncrementMaker maker(start);
  QR_RETURN_IF_ERROR(maker.Feed(bed.Ask("GET", StrCat("/backup/ranges?", maker.Query())).body));
  chain->emplace_back();
  while (const auto piece = maker.Take()) chain->back().Add(*piece);
  return maker.complete() ? OkStatus() : Internal("the backup is not complete");
}

template <typename T>
Task<void> KeepRestoreResult(Task<T> task, std::optional<T>* result) {
  *result = co_await std::move(task);
}

// The task may wait on either environment.
template <typename T>
T RunRestoreTask(Task<T> task, sim::ScratchEnv& first, sim::ScratchEnv& second) {
  std::optional<T> result;
  Spawn(KeepRestoreResult(std::move(task), &result));
  while (!result && (first.RunOne() || second.RunOne())) continue;
  return std::move(result).value_or(T(Internal("the task has not ended")));
}

// The quads that a sequence of snapshot chunks leads to.
struct RestoredContents {
  Status Add(std::string_view chunk) {
    QR_ASSIGN_OR_RETURN(const std::optional<store::QuadChunk> parsed, store::ParseQuadChunk(chunk));
    if (!parsed) {
      sent += chunk;
      return OkStatus();
    }
    QR_ASSIGN_OR_RETURN(const txn::WriteSet writes, txn::DecodeWriteSet(parsed->writes));
    for (const rdf::Quad& quad : writes.deletes) quads.erase(quad);
    quads.insert(writes.inserts.begin(), writes.inserts.end());
    sent += parsed->writes;
    return OkStatus();
  }
  // Returns the quads of users, or the internal ones.
  QuadLines Lines(bool internal = false) const {
    std::string text;
    for (const rdf::Quad& quad : quads) {
      if (rdf::IsInternalGraph(quad.graph) == internal) rdf::AppendNQuad(&text, quad);
    }
    return QuadLinesOf(text);
  }
  Status CheckAgainst(const Restored& restored) const {
    Hash128 digest;
    for (const rdf::Quad& quad : quads) digest.Add(rdf::QuadFingerprint(quad));
    if (restored.quads == quads.size() && restored.digest == digest) return OkStatus();
    return DataLoss("the restore has announced other quads than it has");
  }

  std::set<rdf::Quad> quads;
  // These are all bytes that the chunks have held.
  std::string sent;
};

// Restores into the folder of `target`, and reads that folder back.
inline StatusOr<RestoredContents> RestoreErasedFolder(sim::ScratchEnv& target,
                                                      const ErasedChain& chain, uint64_t at,
                                                      const RestoreErasureOptions& options,
                                                      uint32_t shards = 1) {
  sim::ScratchEnv scratch(at);
  const store::KvOptions kv = store::KvOptions::Small();
  QR_ASSIGN_OR_RETURN(const auto restore, RestoreBackupChain(scratch, chain, at));
  QR_ASSIGN_OR_RETURN(Restored restored,
                      RunRestoreTask(ApplyErasures(scratch, *restore, options), scratch, target));
  Task<Status> fill = shards == 1 ? CopyRestored(target, {.kv = kv}, restore->state(), &restored)
                                  : Reshard(target, {.shards = shards, .kv = kv, .cluster = "new"},
                                            restore->state());
  QR_RETURN_IF_ERROR(RunRestoreTask(std::move(fill), target, scratch));
  const NodeId id{1};
  QR_ASSIGN_OR_RETURN(
      const auto storage,
      Storage::Open(target, {.id = id, .shards = shards, .voters = {id}, .kv = kv}));
  RestoredContents contents;
  for (const auto& shard : storage->shards()) {
    const store::GraphState& state = storage->state(shard.group);
    const auto reader = store::ReadViewAsSnapshot(
        state.WholeView(), store::SnapshotEncoder(Timestamp(UINT32_MAX), state.tables()));
    while (true) {
      QR_ASSIGN_OR_RETURN(const std::string chunk, reader->NextChunk(SIZE_MAX));
      if (chunk.empty()) break;
      QR_RETURN_IF_ERROR(contents.Add(chunk));
    }
  }
  QR_RETURN_IF_ERROR(contents.CheckAgainst(restored));
  return contents;
}

inline Task<Status> RestoreStepResult(Status status) { co_return status; }

inline Task<Status> PassRestoredChunks(const std::vector<std::string>& chunks, ChunkSink sink) {
  for (const std::string& chunk : chunks) QR_CO_RETURN_IF_ERROR(co_await sink.add(chunk));
  co_return OkStatus();
}

// Returns what a restore into a running cluster would send to it.
inline StatusOr<RestoredContents> RestoreErasedStream(const ErasedChain& chain, uint64_t at,
                                                      const RestoreErasureOptions& options) {
  QR_ASSIGN_OR_RETURN(const ChainSnapshot snapshot, ReadBackupChain(chain, at));
  const ChunkSource backup = [&snapshot](ChunkSink sink) {
    return PassRestoredChunks(snapshot.chunks, std::move(sink));
  };
  sim::ScratchEnv scratch(at);
  StreamedErasures streamed(scratch, options);
  QR_ASSIGN_OR_RETURN(const Restored restored,
                      RunRestoreTask(streamed.Prepare({.kv = store::KvOptions::Small()}, backup),
                                     scratch, scratch));
  RestoredContents contents;
  RestoreBatches batches(std::vector<uint32_t>{0});
  const auto add = [&](std::string_view chunk) {
    const Status added = contents.Add(chunk);
    return RestoreStepResult(added.ok() ? batches.Add(chunk) : added);
  };
  const auto flush = [&] {
    batches.EndStream();
    return RestoreStepResult(OkStatus());
  };
  QR_RETURN_IF_ERROR(RunRestoreTask(streamed.Send(backup, {add, flush}), scratch, scratch));
  if (!batches.tables()) return DataLoss("the stream has no tables");
  QR_RETURN_IF_ERROR(contents.CheckAgainst(restored));
  return contents;
}

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TESTING_ERASED_RESTORES_H_

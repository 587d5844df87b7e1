#include "node/backup/backup_source.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "sparql/gather/quad_stream.h"
#include "store/backup/view_snapshot.h"

namespace quadraft::node {
namespace {

// In both classes the worker shares what it uses, because it may outlive the coroutine.
class LocalBackupSource : public BackupSource {
 public:
  LocalBackupSource(Executor& executor, std::shared_ptr<replica::SnapshotReader> reader)
      : executor_(executor), reader_(std::move(reader)) {}

  LogIndex index() const override { return reader_->index(); }
  RaftTerm term() const override { return reader_->term(); }
  double share_read() const override { return reader_->share_read(); }

  Task<StatusOr<std::string>> NextChunk(size_t bytes) override {
    for (Duration pause = reader_->Pause(); pause > Duration(0); pause = reader_->Pause())
      co_await Sleep(executor_, pause);
    const auto chunk = std::make_shared<StatusOr<std::string>>(std::string());
    Closure read = [reader = reader_, chunk, bytes] { *chunk = reader->NextChunk(bytes); };
    co_await RunOffloaded(executor_, std::move(read));
    co_return std::move(*chunk);
  }

 private:
  Executor& executor_;
  const std::shared_ptr<replica::SnapshotReader> reader_;
};

// Each page of the stream becomes one chunk.
class GatheredBackupSource : public BackupSource {
 public:
  GatheredBackupSource(Executor& executor, const DatasetView& dataset,
                       store::SnapshotEncoder encoder)
      : executor_(executor),
        quads_expected_(dataset.quads),
        stream_({.executor = &executor, .shards = dataset.shards}, sparql::QuadSelection()),
        encoder_(std::make_shared<store::SnapshotEncoder>(std::move(encoder))) {}

  LogIndex index() const override { return LogIndex(encoder_->at().value()); }
  RaftTerm term() const override { return RaftTerm{1}; }
  double share_read() const override {
    return static_cast<double>(encoder_->quads()) /
           static_cast<double>(std::max({quads_expected_, encoder_->quads(), uint64_t{1}}));
  }

  Task<StatusOr<std::string>> NextChunk(size_t /*bytes*/) override {
    std::vector<rdf::Quad> quads;
    if (!stream_ended_) {
      QR_CO_ASSIGN_OR_RETURN(quads, co_await stream_.Next());
      stream_ended_ = quads.empty();
    }
    const auto chunk = std::make_shared<StatusOr<std::string>>(std::string());
    Closure encode = [encoder = encoder_, chunk, quads = std::move(quads)]() mutable {
      *chunk = quads.empty() ? encoder->NextTailChunk() : encoder->EncodeQuads(std::move(quads));
    };
    co_await RunOffloaded(executor_, std::move(encode));
    co_return std::move(*chunk);
  }

 private:
  Executor& executor_;
  const uint64_t quads_expected_;
  sparql::QuadStream stream_;
  bool stream_ended_ = false;
  const std::shared_ptr<store::SnapshotEncoder> encoder_;
};

}  // namespace

std::unique_ptr<BackupSource> BackupSource::Of(Executor& executor,
                                               std::shared_ptr<replica::SnapshotReader> reader) {
  return std::make_unique<LocalBackupSource>(executor, std::move(reader));
}

std::unique_ptr<BackupSource> BackupSource::Of(Executor& executor, const ReadSnapshot& snapshot,
                                               txn::SessionTable sessions,
                                               txn::RecordTable records) {
  return Of(executor, snapshot, store::SideTables(std::move(sessions), std::move(records)));
}

std::unique_ptr<BackupSource> BackupSource::Of(Executor& executor, const ReadSnapshot& snapshot,
                                               store::SideTables tables) {
  const DatasetView& dataset = snapshot.dataset;
  std::optional<store::ContentSum> expected;
  if (dataset.exact) expected = {.digest = dataset.digest, .quads = dataset.quads};
  store::SnapshotEncoder encoder(snapshot.at, std::move(tables), expected);
  if (dataset.shards == nullptr)
    return Of(executor, store::ReadViewAsSnapshot(dataset.view, std::move(encoder)));
  return std::make_unique<GatheredBackupSource>(executor, dataset, std::move(encoder));
}

}  // namespace quadraft::node

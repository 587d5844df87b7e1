// The state machine of the group that keeps a cluster's map (meta_data.h): small enough to be
// written whole, to one file.
//
//   QR_ASSIGN_OR_RETURN(auto state, MetaState::Open(env.disk(), "log", "log/meta"));
//   replicas.AddGroup(MetaData::kMetaGroup, voters, state.get());
//
// The file: CRC-32C (4 bytes) of what follows; "QRMETA"; the mark (core/replica/witness_state.h)
// and the data, each with its length before it. It is replaced whole, durably, before the log
// behind it goes; what was applied after that is applied again after a restart.
#ifndef QUADRAFT_CORE_META_META_STATE_H_
#define QUADRAFT_CORE_META_META_STATE_H_

#include <memory>
#include <string>
#include <vector>

#include "core/env/disk.h"
#include "core/meta/meta_data.h"
#include "core/replica/witness_state.h"

namespace quadraft::meta {

class MetaState : public replica::StateMachine {
 public:
  // Begins a file when there is none. `directory`: that `path` lies in; it exists. DataLoss: the
  // file is damaged, by two readings of it.
  static StatusOr<std::unique_ptr<MetaState>> Open(Disk& disk, std::string directory,
                                                   std::string path);

  const MetaData& data() const { return state_.data; }  // As of applied_index().

  LogIndex applied_index() const override { return state_.mark.index; }
  RaftTerm applied_term() const override { return state_.mark.term; }
  raft::AppliedConfiguration configuration() const override { return state_.mark.configuration; }
  StatusOr<std::vector<StatusOr<std::string>>> Apply(std::span<const raft::Entry> entries) override;
  Status MakeDurable(LogIndex index) override;
  StatusOr<std::unique_ptr<replica::SnapshotReader>> OpenSnapshot(std::string_view base) override;
  StatusOr<std::unique_ptr<replica::SnapshotWriter>> BeginSnapshot(
      LogIndex index, RaftTerm term, raft::AppliedConfiguration configuration) override;

 private:
  class Writer;
  struct State {
    replica::WitnessMark mark;  // How far it is in the log, and who belongs to the group there.
    MetaData data;
    std::string Encode() const;
    static StatusOr<State> Decode(std::string_view bytes);  // DataLoss.
  };
  MetaState(Disk& disk, std::string directory, std::string path)
      : disk_(disk), directory_(std::move(directory)), path_(std::move(path)) {}
  Status Save(const State& state);

  Disk& disk_;
  const std::string directory_, path_;
  State state_;
  LogIndex durable_;
};

}  // namespace quadraft::meta

#endif  // QUADRAFT_CORE_META_META_STATE_H_

// What a node has on its disk, opened together: one log for all of its Raft groups, one LevelDB, and in LevelDB the state of each group.
//
//   QR_ASSIGN_OR_RETURN(auto storage, Storage::Open(env, {.id = self, .shards = 7, .voters = voters, .log = ..., ...}));
//   for (const GroupId group : storage->groups()) replicas.AddGroup(group, voters, &storage->Machine(group));
//
// Damage. The log holds what this node has promised to others, the states only what the log and the other nodes have, too. So where the
// others can elect a leader without this node, a damaged state is moved aside and fetched from them. LevelDB is shared: damage of one
// state is damage of all. Errors say which file, why, and what to do; DataLoss that is returned needs an operator.
#ifndef QUADRAFT_NODE_SHARD_STORAGE_H_
#define QUADRAFT_NODE_SHARD_STORAGE_H_

#include <map>
#include <memory>
#include <string_view>
#include <vector>

#include "core/base/ids.h"
#include "core/env/env.h"
#include "core/meta/meta_state.h"
#include "core/replica/witness_state.h"
#include "store/kv/kv_store.h"
#include "store/log/write_ahead_log.h"
#include "store/state/graph_state.h"

namespace quadraft::node {

class Storage {
 public:
  // Its loss is the loss of the log, so the identity is kept there (core/replica/options.h). The name says whether there are several
  // shards, lest a folder that has lost what says their number be taken for one with one.
  std::string_view identity_file() const {
    return has_several() ? kIdentityOfSeveral : kIdentityFile;
  }

  struct Options {
    NodeId id;
    // Of the cluster, as its founders say it; 0: as the folder says, and one when it is empty.
    uint32_t shards = 0;
    std::vector<NodeId> voters;  // Who founds the cluster; none: others add this node.
    bool witness = false;        // Keeps the log and no state, for good. With an empty folder.
    store::WriteAheadLog::Options log;
    store::KvOptions kv;
    store::GraphState::Options state;
    bool alone =
        false;  // There are no other nodes to bring back what is damaged: nothing is moved aside for them.
  };
  static StatusOr<std::unique_ptr<Storage>> Open(Env& env, Options options);

  // Returns whether the folder leaves the number of shards open, as an empty one does.
  static bool IsNew(Disk& disk);

  // Where each shard's quads are, and which group decides on them.
  const std::vector<meta::ShardRow>& shards() const { return map_.shards(); }
  bool has_several() const { return shards().size() > 1; }
  // Of the group that keeps that map and gives timestamps; only a cluster with several shards has it.
  const meta::MetaState& meta() const { return *meta_; }

  store::WriteAheadLog& log() { return *log_; }
  store::KvStore& kv() { return *kv_; }
  store::GraphState& state(GroupId group) {
    return *states_.at(group);
  }  // A witness has empty ones for ever.
  const store::GraphState& state(GroupId group) const { return *states_.at(group); }
  bool is_witness() const { return !witnesses_.empty(); }
  const std::vector<GroupId>& groups() const { return groups_; }
  // Why a state cannot go on, when that is damage of its disk.
  Status DamageOfStates() const;
  // Something in a state was found to be damaged while the node ran: the next start reads all of it, and if that is so has the others bring
  // back the states. False: there are too few of them, and all stays as it is.
  StatusOr<bool> SuspectStates(const Status& damage);
  // What the group's entries are applied to.
  replica::StateMachine& Machine(GroupId group);

 private:
  Storage(Env& env, Options options) : env_(env), options_(std::move(options)) {}

  static constexpr std::string_view kIdentityFile = "log/identity",
                                    kIdentityOfSeveral = "log/identity-shards";
  Status FindShards();
  StatusOr<uint32_t> ReadShards() const;
  Status OpenOrReplace();
  Status OpenSound(bool suspected);
  Status OpenAll();
  Status OpenStates();
  Status FindOpenPieces() const;
  Status OpenLog();
  Status OpenWitnesses();
  Status ReplaceStates(const Status& damage);
  void CloseStates();
  Status EndSuspicion();
  bool OthersSuffice(const raft::AppliedConfiguration& applied) const;

  Env& env_;
  Options options_;
  meta::MetaData map_;
  std::vector<GroupId> groups_;  // Of the shards, and of the map when there is one.
  // In the order of dependence.
  std::unique_ptr<store::WriteAheadLog> log_;
  std::unique_ptr<store::KvStore> kv_;
  std::map<GroupId, std::unique_ptr<store::GraphState>> states_;
  std::unique_ptr<meta::MetaState> meta_;
  std::map<GroupId, std::unique_ptr<replica::WitnessState>>
      witnesses_;  // Of a witness, in place of states.
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_SHARD_STORAGE_H_

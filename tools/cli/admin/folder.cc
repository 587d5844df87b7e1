// quadraft fsck, quadraft recover: the folder of a stopped node.
#include <filesystem>
#include <iostream>
#include <optional>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "core/env/overlay_env.h"
#include "core/env/replace_file.h"
#include "core/rdf/syntax.h"
#include "core/replica/admission.h"
#include "net/env/epoll_env.h"
#include "node/cluster/cluster_metadata.h"
#include "node/keys/sealed_env.h"
#include "node/recovery/misplaced_quads.h"
#include "node/recovery/quorum_loss_recovery.h"
#include "tools/cli/admin/survivors.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/common/control_group.h"
#include "tools/cli/common/table.h"
#include "tools/cli/common/world.h"
#include "tools/cli/keys/providers.h"

namespace quadraft::cli {
namespace {

using node::QuorumLossRecovery;

constexpr size_t kNameDigits = 8;  // Of a number drawn for the new cluster, in its name.

uint64_t EntriesBehind(const QuorumLossRecovery& survivor) {
  uint64_t entries = 0;
  for (const QuorumLossRecovery::Group& group : survivor.groups())
    entries += group.last.value() - group.applied.value();
  return entries;
}

using FolderFlow = absl::AnyInvocable<Task<int>(Env&)>;

// A world on that folder, for one flow; the folder must be there, and no node may run with it.
int RunOnFolder(const std::string& data, FolderFlow flow) {
  std::error_code error;
  if (!std::filesystem::is_directory(data, error))
    return Complain(InvalidArgument(data, " is not a folder")), 2;
  net::EpollOptions options;
  options.data_dir = data;
  options.log_level = LogLevel::kError;
  const auto env = net::EpollEnv::Create(std::move(options));
  if (!env.ok()) return Complain(env.status());
  std::optional<int> code;
  TaskScope tasks;
  tasks.Spawn([](net::EpollEnv& env, absl::AnyInvocable<Task<int>(Env&)>& flow,
                 std::optional<int>& code) -> Task<void> {
    code = co_await flow(env);
    env.Stop();
  }(**env, flow, code));
  if (!code) (*env)->Run();
  (*env)->loop().Shutdown();
  tasks.DestroyAll();
  return code.value_or(1);
}

Task<int> UnlockAndRun(node::SealedEnv& env, const FolderOptions& options, FolderFlow& flow) {
  using Start = node::SealedEnv::Start;
  const Start start = options.yes ? Start::kAsItIs : Start::kReadOnly;
  const Status unlocked = co_await env.Unlock(start, seal::kCommandPatience);
  if (!unlocked.ok()) co_return Complain(Annotate(unlocked, options.data));
  co_return co_await flow(env);
}

// Gives the flow a disk that decrypts, if the options have a master key.
int RunOnUnlockedFolder(const FolderOptions& options, FolderFlow flow) {
  if (options.master_key.empty()) return RunOnFolder(options.data, std::move(flow));
  auto master = MakeKeyProvider(options.master_key, options.data);
  if (!master.ok()) return Complain(Annotate(master.status(), "--master-key")), 2;
  const node::MasterKeys keys{.master = *std::move(master), .old_master = nullptr};
  // It must outlive the workers of the world, and holds no file by then.
  std::optional<node::SealedEnv> sealed;
  return RunOnFolder(options.data, [&](Env& env) {
    return UnlockAndRun(sealed.emplace(env, keys), options, flow);
  });
}

void PrintHeldShards(const QuorumLossRecovery& survivor) {
  const node::FolderShards& shards = survivor.shards();
  std::cout << "The cluster is elastic. This node has replicas of " << shards.held.size()
            << " of its " << shards.directory.shards.size() << " shards";
  for (const meta::ShardRow& row : shards.held)
    std::cout << (&row == &shards.held.front() ? ": " : ", ") << row.id << " (group " << row.group
              << ")";
  std::cout << ".\n";
}

void PrintGroups(const QuorumLossRecovery& survivor) {
  std::vector<std::vector<std::string>> rows = {
      {"GROUP", "STATE AT", "LOG ENDS AT", "KNOWN AS COMMITTED", "TERM", "VOTERS"}};
  for (const QuorumLossRecovery::Group& group : survivor.groups()) {
    std::string voters;
    for (const NodeId node : group.members.voters())
      StrAppend(&voters, voters.empty() ? "" : " ", node);
    rows.push_back({StrCat(group.id), StrCat(group.applied), StrCat(group.last),
                    StrCat(group.committed), StrCat(group.term),
                    voters.empty() ? "as founded" : voters});
  }
  PrintTable(std::cout, rows);
  if (survivor.is_elastic()) PrintHeldShards(survivor);
}

// Returns the exit code: 1 if a quad lies in the wrong shard.
int ReportPlacement(Env& env, NodeId id, const std::string& data) {
  const StatusOr<node::Placement> placement = node::CheckPlacement(env, id);
  if (!placement.ok()) return Complain(Annotate(placement.status(), data));
  if (placement->misplaced == 0) return 0;
  std::vector<std::vector<std::string>> rows = {{"SUBJECT", "LIES IN SHARD", "BELONGS TO SHARD"}};
  for (const node::MisplacedSubject& example : placement->examples) {
    std::string subject;
    rdf::AppendNTerm(&subject, example.subject);
    rows.push_back({std::move(subject), StrCat(example.found_in), StrCat(example.belongs_to)});
  }
  PrintTable(std::cout, rows);
  std::cerr << "quadraft: " << data << ": " << placement->misplaced
            << (placement->misplaced == 1 ? " quad lies" : " quads lie")
            << " in the wrong shard, where look-ups by subject and deletions miss them; the table "
               "shows up to "
            << node::Placement::kExamplesMax << " of their subjects\n"
            << "quadraft: next: all nodes have the same fault. Run `quadraft backup create`, then "
               "`quadraft backup restore --shards "
            << placement->shards << "` into a new cluster (docs/upgrading.md)\n";
  return 1;
}

Task<int> Check(Env& env, const FolderOptions& options) {
  OverlayEnv looking(env);
  const auto survivor = QuorumLossRecovery::Open(looking, NodeId{options.node},
                                                 {.block_cache_bytes = OfflineCacheBytes()});
  if (!survivor.ok()) co_return Complain(Annotate(survivor.status(), options.data));
  PrintGroups(**survivor);
  if (!(*survivor)->is_witness()) {
    std::cout << "The store has the " << ((*survivor)->is_dense() ? "dense" : "bucketed")
              << " layout.\n";
  }
  if (const Status sound = (*survivor)->Check(); !sound.ok()) {
    Complain(Annotate(sound, options.data));
    std::cerr << "quadraft: next: if the other nodes are running, start this one: it fetches the "
                 "damaged data from them; otherwise restore a backup\n";
    co_return 1;
  }
  if (const int code = ReportPlacement(env, (*survivor)->id(), options.data); code != 0)
    co_return code;
  if (env.disk().Exists(StrCat("log/", replica::kOutdatedFile))) {
    std::cerr << "quadraft: " << options.data
              << ": its files are intact, but the other nodes have found that it is an older copy, "
                 "so the node does not start on it\n"
              << "quadraft: next: put the node's own folder back, or run `quadraft member replace "
              << (*survivor)->id() << " NEW HOST:PORT`\n";
    co_return 1;
  }
  std::cout << options.data << " is sound: the folder of node " << (*survivor)->id() << ", "
            << (*survivor)->quads() << " quads in its state, and " << EntriesBehind(**survivor)
            << " entries of the log behind it\n";
  co_return 0;
}

void PrintTransactionDamage(const node::TransactionDamage& damage) {
  const auto joined = [](const auto& items) {
    std::string text;
    for (const auto& item : items) StrAppend(&text, text.empty() ? "" : " ", item);
    return text;
  };
  std::cout << "Each shard's log ends at a point of its own, so an update of several shards may be "
               "there in part.\nEvery update with a log_index below "
            << damage.whole_below << " is whole. ";
  if (damage.torn.empty()) {
    std::cout << "As far back as the logs reach, no later one is torn.\n";
    return;
  }
  std::cout << "As far back as the logs reach, these are torn:\n";
  std::vector<std::vector<std::string>> rows = {
      {"LOG_INDEX", "IN SHARDS", "MISSING IN SHARDS", "SOME SUBJECTS THAT IT CHANGED"}};
  for (const node::TornTransaction& torn : damage.torn) {
    rows.push_back({StrCat(torn.committed_at), joined(torn.present), joined(torn.missing),
                    joined(torn.subjects)});
  }
  PrintTable(std::cout, rows);
  std::cout << "Correct their data in the new cluster, or restore a backup instead.\n";
}

Task<int> Recover(Env& env, const FolderOptions& options) {
  std::optional<OverlayEnv> looking;
  if (!options.yes) looking.emplace(env);
  auto survivor = QuorumLossRecovery::Open(looking ? *looking : env, NodeId{options.node});
  if (!survivor.ok()) co_return Complain(Annotate(survivor.status(), options.data));
  if (!options.report.empty()) co_return WriteSurvivorReport(**survivor, options);
  if (!options.with.empty()) co_return co_await RecoverWithOthers(env, **survivor, options);
  PrintGroups(**survivor);
  if ((*survivor)->is_elastic()) {
    if (const Status whole = (*survivor)->CheckRecoverable(); !whole.ok())
      co_return Complain(whole);
  }
  const NodeId id = (*survivor)->id();
  std::cout << "Node " << id << " has " << (*survivor)->quads() << " quads in its state, and "
            << EntriesBehind(**survivor) << " entries of the log behind it.\n"
            << "Updates that the other nodes had acknowledged without this one are missing: it "
               "cannot know of them. They may include erasures, revoked rights and logouts.\n";
  if ((*survivor)->has_several_shards() && !(*survivor)->is_witness())
    PrintTransactionDamage((*survivor)->transaction_damage());
  if (!options.yes) {
    std::cout << "Nothing was changed. Add --yes to make it a new cluster by itself; the other "
                 "nodes must not be started again with their old folders for its clients.\n";
    co_return 0;
  }
  if (const Status done = co_await (*survivor)->FoundCluster(); !done.ok())
    co_return Complain(done);
  std::string name = options.cluster_name;
  if (name.empty()) name = StrCat("recovered-", node::NewClusterId(env).substr(0, kNameDigits));
  if (const auto written = ReplaceFile(env.disk(), "", std::string(net::kClusterNameFile), name);
      !written.ok())
    co_return Complain(written.status());
  std::cout << "It is a cluster by itself now, with the name " << name
            << ": the nodes of the old one are refused. Start it, then add more nodes:\n"
            << "  quadraft start --node " << id << " --data " << options.data << " ...\n"
            << "  quadraft start --node NEW --join --cluster-name " << name << " ...\n";
  co_return 0;
}

}  // namespace

int RunFsck(const FolderOptions& options) {
  return RunOnUnlockedFolder(options, [&options](Env& env) { return Check(env, options); });
}

int RunRecover(const FolderOptions& options) {
  return RunOnUnlockedFolder(options, [&options](Env& env) { return Recover(env, options); });
}

}  // namespace quadraft::cli

#include "node/cluster/upgrade.h"

#include <algorithm>
#include <utility>

#include "core/base/build_info.h"
#include "core/replica/codec.h"
#include "node/base/json_text.h"
#include "node/base/service.h"
#include "node/cluster/live_settings.h"
#include "node/shard/format_guard.h"

namespace quadraft::node {
namespace {

constexpr Duration kPollInterval = milliseconds(200);
// A script may use a new cluster as soon as it is ready, so a node that has just started looks
// often.
constexpr Duration kFoundingTime = seconds(5);
constexpr Duration kFoundingPollInterval = milliseconds(5);
// A new node is ready without the finalization after this time, because a founder may be missing.
constexpr Duration kFinalizationWait = seconds(1);
// Of a cluster that has just been founded: leaders' own, and changes of members.
constexpr LogIndex kFoundingEntriesMax{64};
// A request to a member that has just restarted may be lost with the old connection.
constexpr int kRollCallsMax = 2;

// A program that knows the dense layout either converts a bucketed store or says why it does not.
bool KnowsOnlyBucketedLayout(const MemberLayout& layout) {
  return layout.kind == MemberLayout::Kind::kBucketed && !layout.converts &&
         layout.obstacle.empty();
}

// What was last heard of a member is not enough, because it may have been stopped for a rollback.
Status CheckAllRunThisProgram(const MemberLayouts::Answers& layouts) {
  for (const auto& [node, layout] : layouts) {
    if (layout.kind == MemberLayout::Kind::kUnknown) {
      return FailedPrecondition("node ", node,
                                " does not answer, so it may return with the older program: start "
                                "it with the new one, or remove it by `quadraft member remove ",
                                node, "`, and finalize again");
    }
    if (layout.speaks < replica::kWireVersion) {
      return FailedPrecondition("node ", node,
                                " runs an older program: upgrade it, and finalize again");
    }
  }
  return OkStatus();
}

std::vector<txn::RecordChange> FinalizingChanges(Env& env, const store::GraphState& system) {
  std::vector<txn::RecordChange> changes;
  changes.push_back({std::string(kFormatsRecord), StrCat(replica::kWireVersion)});
  if (system.records().Find(kClusterRecord) == nullptr)
    changes.push_back({std::string(kClusterRecord), NewClusterId(env)});
  return changes;
}

void AddLayout(const MemberLayout& layout, bool finalized, Json* row) {
  using Kind = MemberLayout::Kind;
  if (layout.kind == Kind::kUnknown) return;
  const char* const stored = layout.kind == Kind::kDense ? "dense" : "bucketed";
  (*row)["layout"] = layout.kind == Kind::kNone ? "none" : stored;
  (*row)["needs_restart"] = finalized && layout.converts;
  if (!layout.obstacle.empty()) (*row)["obstacle"] = layout.obstacle;
  if (finalized && KnowsOnlyBucketedLayout(layout))
    (*row)["obstacle"] = "it runs an older program, which must be replaced at once";
}

}  // namespace

Upgrade::Upgrade(Env& env, NodeId self, Shards& shards, replica::ReplicaHost& replicas,
                 ClusterMetadata& records, uint32_t before)
    : env_(env),
      self_(self),
      shards_(shards),
      shard_(shards.system()),
      replicas_(replicas),
      records_(records),
      before_(before) {}

uint32_t Upgrade::FormatsIn(const store::GraphState& system, uint32_t before) {
  return RecordedFormats(system.records()).value_or(before);
}

void Upgrade::Follow() {
  constexpr uint32_t kFormatsWithDatatypeFilter = 17;
  replicas_.AllowFormats(FormatsIn(shard_.state(), before_));
  if (replicas_.formats() >= kFormatsWithDatatypeFilter) shard_.state().AllowDatatypeFilter();
  // The record may be in the log alone, which the next start reads only after it has converted.
  if (layouts_ != nullptr && replicas_.formats() >= kFormatsWithDenseLayout)
    layouts_->NoteFinalized();
  // A node that is configured with these formats from the start has neither a record nor a guard.
  if (!Said() && replicas_.formats() >= kFormatsWithRunTables) shard_.state().AllowRunTables();
  if (!Said() || replicas_.formats() <= guarded_) return;
  // A node with a full disk must keep running, so it tries again at the next change of a record.
  const Status guarded = GuardFormats(env_.disk(), replicas_.formats());
  if (guarded.ok()) guarded_ = replicas_.formats();
  if (guarded_ >= kFormatsWithRunTables) shard_.state().AllowRunTables();
  if (guarded.ok() || std::exchange(has_warned_, true)) return;
  env_.Log(LogLevel::kWarning,
           StrCat("the folder could not be marked as finalized, so take care not to start an older "
                  "program on it: ",
                  Message(guarded)));
}

Task<void> Upgrade::FinalizeIfNew() {
  const MonotonicTime started = env_.clock().Now();
  bool first_leader = false;
  MonotonicTime leaderless_at = started;
  while (!Said()) {
    if (!shard_.leader()) leaderless_at = env_.clock().Now();
    founding_ = env_.clock().Now() < leaderless_at + kFinalizationWait;
    first_leader = first_leader || LeadsSinceFirstEntry();
    if (!IsEmpty() && (!first_leader || HasOlderMember())) break;
    // A restarted node looks empty until it has replayed its logs.
    if (shard_.leads() && (first_leader || HasCaughtUp(shards_, replicas_)) &&
        replicas_.MembersSpeak(shard_.group(), replica::kWireVersion)) {
      std::vector<txn::RecordChange> changes = FinalizingChanges(env_, shard_.state());
      const Status done =
          co_await records_.Change(std::move(changes), env_.clock().Now() + seconds(1));
      if (done.ok()) break;
    }
    const bool founding = env_.clock().Now() < started + kFoundingTime;
    const Duration pause = founding ? kFoundingPollInterval : kPollInterval;
    co_await Sleep(env_.executor(), pause);
  }
  founding_ = false;
}

bool Upgrade::IsEmpty() const {
  const store::GraphState& state = shard_.state();
  return shards_.quad_count() == 0 && state.sessions().summary() == txn::SessionSummary{} &&
         state.applied_index() <= kFoundingEntriesMax;
}

bool Upgrade::LeadsSinceFirstEntry() const {
  if (!shard_.leads()) return false;
  const raft::Raft& raft = replicas_.raft(shard_.group());
  return raft.log().term_at(LogIndex{1}) == raft.term();
}

bool Upgrade::HasOlderMember() const {
  const raft::NodeSet members = replicas_.raft(shard_.group()).configuration().Members();
  return std::any_of(members.begin(), members.end(), [this](NodeId node) {
    const uint32_t version = replicas_.Speaks(node);
    return node != self_ && version != 0 && version < replica::kWireVersion;
  });
}

Task<std::string> Upgrade::Report() const {
  const MemberLayouts::Answers layouts = co_await layouts_->Ask();
  co_return JsonWith(layouts);
}

std::string Upgrade::JsonWith(const MemberLayouts::Answers& layouts) const {
  const uint32_t formats = replicas_.formats();
  node::Json out = {{"program", ThisBuild().version},
                    {"commit", ThisBuild().commit},
                    {"formats", formats},
                    {"newest", replica::kWireVersion},
                    {"finalized", formats >= replica::kWireVersion}};
  node::Json::array_t rows;
  const raft::NodeSet members = replicas_.raft(shard_.group()).configuration().Members();
  for (const NodeId node : members) {
    node::Json row = {{"node", node}};
    uint32_t speaks = node == self_ ? replica::kWireVersion : replicas_.Speaks(node);
    const auto answer = layouts.find(node);
    const MemberLayout layout = answer == layouts.end() ? MemberLayout() : answer->second;
    // Zero means that nothing was heard yet. Followers do not hear each other, so what this node
    // last heard may be stale. The member's answer corrects it, and so does the finalization, for
    // which every member knew these formats.
    if (layout.speaks != 0) {
      speaks = static_cast<uint32_t>(layout.speaks);
    } else if (KnowsOnlyBucketedLayout(layout)) {
      if (speaks >= kFormatsWithDenseLayout) speaks = 0;
    } else if (speaks != 0 && Said()) {
      speaks = std::max(speaks, formats);
    }
    row["speaks"] = speaks;
    AddLayout(layout, formats >= kFormatsWithDenseLayout, &row);
    rows.push_back(std::move(row));
  }
  out["members"] = rows;
  return JsonText(out);
}

Task<Status> Upgrade::CheckFinalize() {
  if (layouts_ != nullptr && FormatsIn(shard_.state(), before_) < replica::kWireVersion) {
    for (int call = 1;; ++call) {
      const MemberLayouts::Answers layouts = co_await layouts_->Ask();
      const Status ready = CheckAllRunThisProgram(layouts);
      if (ready.ok()) break;
      if (call == kRollCallsMax) co_return ready;
    }
  }
  co_return OkStatus();
}

Task<Status> Upgrade::Finalize(MonotonicTime deadline) {
  QR_CO_RETURN_IF_ERROR(co_await CheckFinalize());
  std::vector<txn::RecordChange> changes = FinalizingChanges(env_, shard_.state());
  // With one shard, earlier releases gave each update its own index, and clients may rely on that.
  const std::string batching = StrCat(kSettingRecords, "batch-updates");
  const bool logs_all_updates = std::ranges::all_of(
      shards_.all(), [this](const Shards::Part& part) { return part.shard.get() == &shard_; });
  if (logs_all_updates && FormatsIn(shard_.state(), before_) < kFormatsWithApplications &&
      !IsEmpty() && shard_.state().records().Find(batching) == nullptr)
    changes.push_back({batching, EncodeSettingValue({"false"})});
  co_return co_await records_.Change(std::move(changes), deadline);
}

}  // namespace quadraft::node

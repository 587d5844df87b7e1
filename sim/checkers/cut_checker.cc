#include "sim/checkers/cut_checker.h"

#include <algorithm>

#include "core/placement/partitioner_records.h"
#include "node/placement/repartitioner.h"
#include "sim/checkers/inheritance.h"

namespace quadraft::sim {
namespace {

// The old versions that are compared lie so many versions of the history before the cut.
constexpr int kVersionsBeforeCut[] = {1, 8, 64};
// With this setting of `history`, no version expires during a run.
constexpr uint64_t kHistoryOutlastsRunS = 300;

Hash128 DigestIn(const oracle::Dataset& data, const node::ShardMap& map, BucketRange buckets,
                 uint64_t* quads = nullptr) {
  Hash128 digest;
  for (const rdf::Quad& quad : data.Quads()) {
    if (!buckets.Contains(map.BucketOf(quad))) continue;
    digest.Add(rdf::QuadFingerprint(quad));
    if (quads != nullptr) ++*quads;
  }
  return digest;
}

std::map<Timestamp, Hash128> OldDigestsIn(const ShardHistory& history, const node::ShardMap& map,
                                          BucketRange buckets) {
  std::map<Timestamp, Hash128> digests;
  LogIndex version = history.commit();
  int back = 0;
  for (const int wanted : kVersionsBeforeCut) {
    for (; back < wanted; ++back) version = history.Before(version);
    if (version == LogIndex{}) break;
    const Timestamp at = ShardHistory::TimestampOf(version);
    digests[at] = DigestIn(history.DataAsOf(at), map, buckets);
  }
  return digests;
}

}  // namespace

Status CutChecker::AfterEvent(const EventRecord& event) {
  if (cluster_.RaftOf(event.node, node::kSystemGroup) == nullptr) return OkStatus();
  node::Node& node = *cluster_.node(event.node);
  QR_RETURN_IF_ERROR(FollowDirectory(node));
  for (const GroupId id : node.replicas().groups()) {
    const auto group = groups_.find(id);
    if (group == groups_.end()) continue;
    const store::GraphState& state = *cluster_.StateOf(event.node, id);
    if (state.failed().ok()) QR_RETURN_IF_ERROR(Look(event.node, group->second, state));
  }
  std::erase_if(awaiting_, [this](GroupId id) { return groups_.at(id).awaited.empty(); });
  for (const GroupId id : awaiting_) {
    Group& target = groups_.at(id);
    if (target.estate) QR_RETURN_IF_ERROR(CheckAwaited(event.node, target, *target.estate));
  }
  return OkStatus();
}

Status CutChecker::FollowDirectory(node::Node& node) {
  const store::GraphState& system = node.state();
  const std::optional<store::Growth> growth = system.growth();
  if (!growth || system.applied_index() <= directory_index_ || !system.failed().ok())
    return OkStatus();
  directory_index_ = system.applied_index();
  if (std::exchange(directory_records_, system.records().summary()) == system.records().summary())
    return OkStatus();
  grown_at_ = growth->index;
  const StatusOr<placement::Directory> directory = placement::ReadDirectory(system.records());
  QR_RETURN_IF_ERROR(Annotate(directory.status(), "ranges"));

  repartition_ = directory->repartition;
  if (repartition_ && repartition_->error.starts_with(node::kCopyDiffers))
    return Internal("inheritance: ", repartition_->error);
  std::vector<GroupId> retired;
  for (auto& [id, group] : groups_) {
    const auto row = std::ranges::find(directory->shards, id, &placement::ShardRow::group);
    if (row == directory->shards.end()) {
      if (group.retired) continue;
      QR_RETURN_IF_ERROR(Retire(group, *directory));
      retired.push_back(id);
    } else if (group.retired || row->buckets != group.row.buckets || row->id != group.row.id) {
      return Internal("ranges: group ", id, " is used again, for shard ", row->id);
    } else {
      group.row = *row;
      std::erase_if(group.founders, [&](NodeId founder) { return !row->HasVoter(founder); });
      std::erase_if(group.awaited, [&](const auto& entry) { return !row->HasVoter(entry.first); });
    }
  }
  const bool first = groups_.empty();
  for (const placement::ShardRow& row : directory->shards) {
    if (first) groups_[row.group].row = row;
    if (groups_.contains(row.group)) continue;
    if (row.filled_at == LogIndex()) {
      QR_RETURN_IF_ERROR(Found(row, retired, node.shards().map()));
      continue;
    }
    // The node may not have adopted the new partitioner yet.
    QR_ASSIGN_OR_RETURN(const Partitioner plan, placement::ReadPartitioner(system.records()));
    const node::ShardMap map({0}, plan.WithFingerprint(cluster_.term_fingerprint()));
    QR_RETURN_IF_ERROR(Activate(row, retired, map));
  }
  return OkStatus();
}

// The rows of a directory cover every bucket once, so no two groups that may serve overlap as long
// as every retired group is frozen.
Status CutChecker::Retire(Group& source, const placement::Directory& directory) {
  source.retired = true;
  source.awaited.clear();
  if (!source.frozen) {
    return Internal("ranges: group ", source.row.group,
                    " is not frozen, and the directory gives its buckets to another group");
  }
  const auto heir = std::ranges::find(directory.shards, source.row.id, &placement::ShardRow::id);
  if (heir == directory.shards.end() || heir->epoch > source.row.epoch) return OkStatus();
  return Internal("ranges: shard ", heir->id, " has a new range and keeps epoch ", heir->epoch);
}

Status CutChecker::Found(const placement::ShardRow& row, const std::vector<GroupId>& retired,
                         const node::ShardMap& map) {
  Estate estate{.voters = row.voters, .versions = OldDigestsIn(history_, map, row.buckets)};
  estate.digest = DigestIn(history_.data(), map, row.buckets, &estate.quads);
  estate.internal_digest = DigestIn(history_.internal_data(), map, row.buckets);
  for (const GroupId id : retired) {
    const Group& source = groups_.at(id);
    if (!source.frozen || !source.row.buckets.Overlaps(row.buckets)) continue;
    if (source.members.joint() || source.members.voters() != row.voters) {
      return Internal("decisions: group ", row.group, " is founded on other nodes than its source ",
                      id, ", which has ", raft::Describe(source.members));
    }
    if (!estate.sources.empty() && estate.attempt != source.frozen->attempt)
      return Internal("decisions: the sources of group ", row.group, " froze for two attempts");
    estate.attempt = source.frozen->attempt;
    estate.sources.push_back(id);
    estate.sessions.push_back(source.frozen->sessions);
    estate.transactions.push_back(source.frozen->transactions);
  }
  Group& target = groups_[row.group];
  target.row = row;
  target.members = raft::Configuration(row.voters);
  for (const NodeId voter : row.voters) {
    target.founders.insert(voter);
    target.awaited.try_emplace(voter);
    QR_RETURN_IF_ERROR(CheckAwaited(voter, target, estate));
  }
  target.estate = std::move(estate);
  awaiting_.insert(row.group);
  return OkStatus();
}

// No node has known the decision before this event, so no target has served a client.
Status CutChecker::Activate(const placement::ShardRow& row, const std::vector<GroupId>& retired,
                            const node::ShardMap& map) {
  Estate estate{.versions = OldDigestsIn(history_, map, row.buckets)};
  estate.digest = DigestIn(history_.data(), map, row.buckets, &estate.quads);
  estate.internal_digest = DigestIn(history_.internal_data(), map, row.buckets);
  // A target has rows and sessions of all sources, and the outcomes of those with its buckets.
  txn::TransactionTable times;
  times.Wrote(Timestamp(1));
  for (const GroupId id : retired) {
    const Group& source = groups_.at(id);
    if (!source.frozen) continue;
    times.Wrote(source.frozen->transactions.summary().last);
    estate.sessions.push_back(source.frozen->sessions);
    if (!source.row.buckets.Overlaps(row.buckets)) continue;
    estate.transactions.push_back(source.frozen->transactions);
  }
  estate.transactions.push_back(std::move(times));
  Group& target = groups_[row.group];
  target.row = row;
  target.members = raft::Configuration(row.voters);
  for (const NodeId voter : row.voters) {
    const store::GraphState* const state = cluster_.StateOf(voter, row.group);
    if (state == nullptr || !state->failed().ok() || state->applied_index() < row.filled_at)
      continue;
    QR_RETURN_IF_ERROR(Annotate(CheckEstate(voter, target, estate, *state),
                                StrCat("inheritance: group ", row.group, " on node ", voter)));
  }
  return OkStatus();
}

Status CutChecker::Look(NodeId node, Group& group, const store::GraphState& state) {
  const LogIndex applied = state.applied_index();
  const std::pair now{cluster_.process(node).incarnation(), applied};
  if (std::exchange(group.looked_at[node], now) == now) return OkStatus();
  if (group.estate && applied == LogIndex{1})
    QR_RETURN_IF_ERROR(CheckInheritance(node, group, *group.estate, state));
  const bool first_time = group.awaited.erase(node) > 0;
  if (applied == LogIndex{} && group.founders.contains(node) && !IsHarmed(node)) {
    return Internal(first_time ? "decisions" : "durable targets", ": node ", node,
                    " is one of the first voters of group ", group.row.group,
                    " and has a sound disk, but opens that group empty");
  }

  const std::optional<store::Frozen>& frozen = state.frozen();
  if (frozen) {
    ReplicaContent content = ContentOf(state);
    content.records = {};
    if (group.contents.try_emplace(frozen->attempt, content).first->second != content) {
      return Internal("frozen states: group ", group.row.group, " is frozen for attempt ",
                      frozen->attempt, " and has changed at index ", applied, " on node ", node);
    }
  }
  if (applied <= group.applied) return OkStatus();
  group.applied = applied;
  for (const auto& [index, members] : cluster_.RaftOf(node, group.row.group)->configurations()) {
    if (index <= applied) group.members = members;
  }
  if (group.frozen && frozen && group.frozen->attempt == frozen->attempt) return OkStatus();
  if (group.frozen) QR_RETURN_IF_ERROR(CheckThaw(node, group, group.frozen->attempt));
  group.frozen.reset();
  if (frozen) group.frozen = {frozen->attempt, state.sessions(), state.transactions()};
  return OkStatus();
}

Status CutChecker::CheckThaw(NodeId node, const Group& group, uint64_t attempt) const {
  const std::optional<placement::Cut>& cut = group.row.cut;
  const auto is_open = [attempt](const auto& change) {
    return change && change->attempt == attempt && !change->thawing;
  };
  if (!group.retired && !is_open(cut) && !is_open(repartition_)) return OkStatus();
  return Internal("thaws: group ", group.row.group, " thaws on node ", node, ", and attempt ",
                  attempt, group.retired ? " was decided" : " may still be decided");
}

// A voter holds the frozen sources from the decision until it holds the target, also after a crash.
Status CutChecker::CheckAwaited(NodeId node, Group& target, const Estate& estate) {
  const auto awaited = target.awaited.find(node);
  if (awaited == target.awaited.end() || IsHarmed(node) ||
      cluster_.RaftOf(node, node::kSystemGroup) == nullptr)
    return OkStatus();
  const node::Storage& storage = cluster_.node(node)->storage();
  if (storage.Holds(target.row.group)) {
    // A full disk makes the target drop its old versions while it waits to be opened.
    const SimDisk& disk = cluster_.process(node).disk();
    if (disk.capacity_bytes() < SimDiskOptions().capacity_bytes) awaited->second.versions.clear();
    return OkStatus();
  }
  Offer offer{.incarnation = cluster_.process(node).incarnation()};
  for (const auto& [at, digest] : estate.versions) offer.versions.insert(at);
  for (const GroupId source : estate.sources) {
    const store::GraphState* const state = cluster_.StateOf(node, source);
    const bool frozen = state == nullptr
                            ? storage.Holds(source)
                            : state->frozen().value_or(store::Frozen{}).attempt == estate.attempt;
    if (!frozen) {
      return Internal("decisions: group ", target.row.group, " is founded, and its voter ", node,
                      " holds neither it nor the frozen state of group ", source);
    }
    std::erase_if(offer.versions,
                  [state](Timestamp at) { return state == nullptr || !state->ViewAt(at).ok(); });
  }
  awaited->second = std::move(offer);
  return OkStatus();
}

Status CutChecker::CheckInheritance(NodeId node, const Group& target, const Estate& estate,
                                    const store::GraphState& state) const {
  const auto check = [&]() -> Status {
    const auto& [index, members] = cluster_.RaftOf(node, target.row.group)->configurations()[0];
    // A replica that a move has added waits for its first configuration.
    const bool waits = members.voters().empty();
    if (!waits && (members.voters() != estate.voters || !members.state().learners.empty()))
      return Internal("it begins with ", raft::Describe(members), ", which its sources lacked");
    return CheckEstate(node, target, estate, state);
  };
  return Annotate(check(), StrCat("inheritance: group ", target.row.group, " on node ", node));
}

Status CutChecker::CheckEstate(NodeId node, const Group& target, const Estate& estate,
                               const store::GraphState& state) const {
  if (state.quad_count() != estate.quads || state.content_digest() != estate.digest) {
    return Internal("its ", state.quad_count(), " quads are not the ", estate.quads,
                    " that the committed entries leave in its range");
  }
  if (state.internal_content().digest != estate.internal_digest)
    return Internal("its internal quads are not those that the committed entries leave there");
  const BucketRange buckets = target.row.buckets;
  QR_RETURN_IF_ERROR(CheckInheritedSessions(state.sessions(), buckets, estate.sessions, grown_at_));
  QR_RETURN_IF_ERROR(CheckInheritedEnrolledSessions(state.sessions(), buckets, estate.sessions,
                                                    target.row.filled_at == LogIndex()));
  QR_RETURN_IF_ERROR(
      CheckInheritedTransactions(state.transactions(), buckets, estate.transactions));
  return CheckVersions(node, target, estate, state);
}

// A version that a disk fault hides is passed over.
Status CutChecker::CheckVersions(NodeId node, const Group& target, const Estate& estate,
                                 const store::GraphState& state) const {
  if (IsHarmed(node)) return OkStatus();
  const auto awaited = target.awaited.find(node);
  const bool has_offer = awaited != target.awaited.end() &&
                         awaited->second.incarnation == cluster_.process(node).incarnation() &&
                         cluster_.elastic_options().history_s >= kHistoryOutlastsRunS;
  std::map<Timestamp, Hash128> versions = estate.versions;
  versions[Timestamp(UINT64_MAX)] = estate.digest;
  for (const auto& [at, expected] : versions) {
    const auto view = at.value() == UINT64_MAX ? state.LatestView() : state.ViewAt(at);
    if (!view.ok() && has_offer && awaited->second.versions.contains(at))
      return Internal("it lacks the version at ", at,
                      ", which its sources had: ", Message(view.status()));
    const StatusOr<Hash128> digest = view.ok() ? DigestOf(**view) : view.status();
    if (digest.ok() && *digest != expected && !IsHarmed(node))
      return Internal("the quads of its version at ", at, " are not those of the history");
  }
  return OkStatus();
}

bool CutChecker::IsHarmed(NodeId node) const {
  Process& process = cluster_.process(node);
  return process.broken() || process.disk().lies() > 0;
}

}  // namespace quadraft::sim

#include "node/backup/cluster_restore.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "core/auth/account.h"
#include "core/base/bytes.h"
#include "core/txn/session_table.h"
#include "node/backup/whole_content.h"
#include "node/base/service.h"
#include "node/cluster/dataset_records.h"
#include "node/shard/restore_mark.h"
#include "node/shard/side_table_proposal.h"
#include "node/txn/changes.h"
#include "node/txn/marks.h"
#include "node/txn/oracle.h"
#include "node/txn/schema_guard.h"

namespace quadraft::node {
namespace {

// This record names the last finished restore, so that a repeated Finish succeeds.
constexpr std::string_view kRestoredRecord = "placement/restored";
constexpr std::string_view kVerifiedSuffix = ", verified";
constexpr std::string_view kHowToCancel =
    "DELETE /restore cancels it, and DROP ALL then removes its quads (docs/backups.md)";
// The oracle reserves timestamps for many requests at once, so it seldom wins twice in a row.
constexpr int kRaiseAttemptsMax = 8;

Status ChangedMeanwhile() {
  return Unavailable("the cluster's metadata has changed during this step; repeat it");
}

std::string MarkOf(const RestoredContent& content) {
  return StrCat(content.quads, " quads with digest ", content.digest, " at index ", content.index);
}

Status Malformed(const Status& cause) { return InvalidArgument("the body: ", cause.message()); }

// Returns the id of a session in the form of SessionTable::Encode, which begins with it.
StatusOr<txn::SessionId> IdOfEncoded(std::string_view encoded) {
  txn::SessionTable table;
  QR_RETURN_IF_ERROR(table.Restore(encoded));
  uint64_t number = 0, key = 0;
  if (!GetVarint(&encoded, &number) || !GetFixed(&encoded, &key) ||
      number > ClusterRestore::kIndexMax)
    return DataLoss("session ", number, ": the number is too high");
  return txn::SessionId{LogIndex(number), key};
}

bool IsImport(std::string_view payload) {
  if (txn::IsSessionImport(payload)) return true;
  const StatusOr<store::TableEntry> entry = store::DecodeTableEntry(payload);
  return entry.ok() && entry->kind == store::TableEntry::Kind::kImport;
}

// A backup that has indexes replaces those of the cluster, because the two sets may overlap.
void RemoveReplacedIndexes(const txn::RecordTable& own, std::vector<txn::RecordChange>* changes) {
  const auto is_of_index = [](const auto& change) {
    return change.name.starts_with(kIndexRecords);
  };
  if (std::ranges::none_of(*changes, is_of_index)) return;
  for (const auto& [name, value] : own.records()) {
    if (name.starts_with(kIndexRecords)) changes->insert(changes->begin(), {name, std::nullopt});
  }
}

// The restored user of a name may be another person. An admin's token gains no right by staying,
// and the restore itself may be using it.
void RemoveTokensOfReplacedUsers(const txn::RecordTable& records,
                                 std::vector<txn::RecordChange>* changes) {
  std::set<std::string> restored;
  for (const txn::RecordChange& change : *changes) restored.insert(change.name);
  VisitRecords(records, auth::kTokenRecords, [&](std::string_view name, const std::string& text) {
    const std::string token = StrCat(auth::kTokenRecords, name);
    const std::string user =
        StrCat(auth::kUserRecords, auth::Account::Decode(text).value_or(auth::Account()).user);
    const std::string* const account = records.Find(user);
    const bool of_admin = account != nullptr &&
                          auth::Account::Decode(*account).value_or(auth::Account()).role == "admin";
    if (restored.contains(user) && !restored.contains(token) && !of_admin)
      changes->push_back({token, std::nullopt});
  });
}

}  // namespace

ClusterRestore::ClusterRestore(Parts parts)
    : parts_(parts), calls_(parts.env, parts.rpc, parts.tasks) {
  parts_.rpc.Handle(RpcMethod::kImportSessions,
                    [this](NodeId, std::string_view request, RpcEndpoint::Reply reply) {
                      parts_.tasks.Spawn(AnswerImport(std::string(request), std::move(reply)));
                    });
}

Task<StatusOr<ClusterRestore::Phase>> ClusterRestore::PhaseOf(RestoredContent content) {
  Shards& shards = parts_.shards;
  if (!shards.system().is_witness())
    QR_CO_RETURN_IF_ERROR(co_await shards.system().Freshen(Deadline()));
  if (shards.awaits_directory())
    co_return Unavailable("this node does not know yet where the shards lie");
  if (!shards.elastic()) {
    co_return FailedPrecondition(
        "only an elastic cluster can be filled while it runs: start the new cluster with "
        "--replicas, or restore into a folder with --data");
  }
  const std::string own = MarkOf(content);
  const std::string* const mark = records().Find(kRestoringRecord);
  if (mark == nullptr) {
    const std::string* const last = records().Find(kRestoredRecord);
    co_return last != nullptr && *last == own ? Phase::kFinished : Phase::kNone;
  }
  if (*mark == own) co_return Phase::kLoading;
  if (*mark == StrCat(own, kVerifiedSuffix)) co_return Phase::kVerified;
  co_return FailedPrecondition("the restore of another backup (", *mark,
                               ") is unfinished in this cluster: run that one again, or ",
                               kHowToCancel);
}

Task<Status> ClusterRestore::Expect(RestoredContent content, Phase expected) {
  QR_CO_ASSIGN_OR_RETURN(const Phase phase, co_await PhaseOf(std::move(content)));
  if (phase == expected) co_return OkStatus();
  constexpr std::string_view kStates[] = {"has not begun, or was cancelled",
                                          "has not verified its quads yet",
                                          "has verified its quads already", "is finished"};
  co_return FailedPrecondition("the restore of this backup ", kStates[static_cast<size_t>(phase)]);
}

Task<StatusOr<ReadSnapshot>> ClusterRestore::ReadDataset() {
  ReadRequest read{
      .read_set = WholeDataset(), .deadline = Deadline(), .opens_all = true, .restores = true};
  co_return co_await parts_.snapshots.Take(std::move(read));
}

Task<StatusOr<store::ContentSum>> ClusterRestore::WholeContentOf(const ReadSnapshot& snapshot) {
  if (parts_.ranges == nullptr || parts_.shards.system().formats() < kFormatsWithApplications)
    co_return store::ContentSum{snapshot.dataset.digest, snapshot.dataset.quads};
  co_return co_await WholeContentAt(*parts_.ranges, snapshot.at);
}

Task<StatusOr<std::vector<rdf::Quad>>> ClusterRestore::LeftoverQuads(RestoredContent content) {
  std::vector<rdf::Quad> quads;
  QR_CO_ASSIGN_OR_RETURN(const Phase phase, co_await PhaseOf(std::move(content)));
  if (phase == Phase::kLoading || phase == Phase::kVerified) co_return quads;
  QR_CO_ASSIGN_OR_RETURN(const ReadSnapshot snapshot, co_await ReadDataset());
  if (snapshot.dataset.quads != 0) co_return quads;
  QR_CO_ASSIGN_OR_RETURN(const store::ContentSum whole, co_await WholeContentOf(snapshot));
  if (whole.quads == 0) co_return quads;
  ChangesRequest request{.until = snapshot.at, .from_nothing = true};
  request.patterns.assign(1, SchemaVersionPattern());
  QR_CO_ASSIGN_OR_RETURN(auto versions,
                         co_await parts_.changes->ReadAll(std::move(request), whole.quads));
  if (versions.size() != whole.quads) co_return quads;
  quads.reserve(versions.size());
  for (Toggle& version : versions) quads.push_back(std::move(version.quad));
  co_return quads;
}

// Names one internal graph that has a quad.
Task<StatusOr<std::string>> ClusterRestore::DescribeInternalState(Timestamp at) {
  const StateKinds& kinds = parts_.metadata.kinds();
  std::map<std::string, std::string> names = DatasetNamesIn(records());
  ChangesRequest request{.until = at, .from_nothing = true, .patterns = {}};
  for (const StateKind& row : kinds.rows()) {
    const rdf::Term graph = rdf::InternalGraph(row.name);
    if (row.is_graph && row.owner == StateKind::kCluster && graph != SchemaFence().graph)
      request.patterns.emplace_back().graph = graph;
  }
  for (const auto& [id, name] : names) {
    for (const rdf::Term& graph : kinds.GraphsOf(id, records()))
      request.patterns.emplace_back().graph = graph;
  }
  const auto stream = parts_.changes->Read(std::move(request));
  QR_CO_ASSIGN_OR_RETURN(const std::vector<Toggle> found, co_await stream->Next());
  // A dropped dataset or an abandoned restore has graphs that no record leads to.
  if (found.empty()) co_return std::string("the state of sagas, ledgers or another feature");
  const rdf::NameInDataset graph = rdf::SplitInternalGraph(found.front().quad.graph);
  std::string state =
      StrCat("the internal state '", graph.name.substr(0, graph.name.find('/')), "'");
  if (!graph.dataset.empty())
    StrAppend(&state, " in the dataset ", names[std::string(graph.dataset)]);
  co_return state;
}

Task<Status> ClusterRestore::CheckEmpty() {
  QR_CO_ASSIGN_OR_RETURN(const ReadSnapshot snapshot, co_await ReadDataset());
  const DatasetView& dataset = snapshot.dataset;
  if (dataset.quads == 0 && dataset.exact) {
    QR_CO_ASSIGN_OR_RETURN(const store::ContentSum whole, co_await WholeContentOf(snapshot));
    if (whole.quads == 0) co_return OkStatus();
    QR_CO_ASSIGN_OR_RETURN(const std::string state, co_await DescribeInternalState(snapshot.at));
    co_return FailedPrecondition("this cluster has ", state,
                                 ", which DROP ALL does not remove, and a backup is restored only "
                                 "into an empty one: start a new cluster");
  }
  if (dataset.quads == 0) co_return Unavailable("clients are writing to this cluster");
  co_return FailedPrecondition("this cluster has ", dataset.quads,
                               dataset.quads == 1 ? " quad" : " quads",
                               ", and a backup is restored only into an empty one: start a new "
                               "cluster, or empty this one with DROP ALL");
}

txn::RecordChange ClusterRestore::MarkAs(std::optional<std::string> value) const {
  return {std::string(kRestoringRecord), std::move(value),
          records().FingerprintOf(kRestoringRecord)};
}

Task<Status> ClusterRestore::Change(std::vector<txn::RecordChange> changes) {
  const Status changed = co_await parts_.metadata.Change(std::move(changes), Deadline());
  co_return absl::IsAborted(changed) ? ChangedMeanwhile() : changed;
}

// The oracle writes the same record, and the step's own read may have made it do so. This node may
// not have applied that entry yet, and then catches up and tries again.
Task<Status> ClusterRestore::ChangeAndRaiseTimestamps(std::vector<txn::RecordChange> changes,
                                                      uint64_t floor) {
  const MonotonicTime deadline = Deadline();
  changes.emplace_back();
  for (int attempt = 0; attempt < kRaiseAttemptsMax; ++attempt) {
    // The new value always differs, so that the oracle gives up the window that it has.
    const uint64_t reserved = std::max(floor, ReservedTimestampIn(records()).value()) + 1;
    const auto replaced = records().FingerprintOf(kTimestampsRecord);
    changes.back() = {std::string(kTimestampsRecord), StrCat(reserved), replaced};
    const Status changed = co_await parts_.metadata.Change(changes, deadline);
    if (!absl::IsAborted(changed)) co_return changed;
    QR_CO_RETURN_IF_ERROR(co_await parts_.shards.system().Freshen(deadline));
    if (records().FingerprintOf(kTimestampsRecord) == replaced) break;
  }
  co_return ChangedMeanwhile();
}

// The first check keeps a cluster that is in use from being closed even for a moment. The second
// sees what clients wrote before the mark. Its read also moves the timestamps of every shard above
// the mark, which ReadSnapshots relies on, so a repeated Begin reads as well.
Task<StatusOr<bool>> ClusterRestore::Begin(RestoredContent content) {
  QR_CO_ASSIGN_OR_RETURN(const Phase phase, co_await PhaseOf(content));
  if (phase == Phase::kVerified) co_return true;
  if (phase == Phase::kLoading) {
    QR_CO_ASSIGN_OR_RETURN(const ReadSnapshot partial, co_await ReadDataset());
    co_return false;
  }
  // This is made before any wait, so that it cannot replace the mark of a concurrent restore.
  std::vector<txn::RecordChange> changes = {MarkAs(MarkOf(content))};
  Status empty = co_await CheckEmpty();
  if (absl::IsFailedPrecondition(empty) && phase == Phase::kFinished)
    co_return Annotate(empty, "this backup has been restored here already");
  QR_CO_RETURN_IF_ERROR(empty);
  changes.push_back({std::string(kRestoredRecord), std::nullopt});
  QR_CO_RETURN_IF_ERROR(co_await ChangeAndRaiseTimestamps(std::move(changes), content.index));
  empty = co_await CheckEmpty();
  if (absl::IsFailedPrecondition(empty)) QR_CO_RETURN_IF_ERROR(co_await Cancel());
  QR_CO_RETURN_IF_ERROR(empty);
  co_return false;
}

Task<Status> ClusterRestore::CheckTakesQuads(RestoredContent content) {
  return Expect(std::move(content), Phase::kLoading);
}

Task<Status> ClusterRestore::Verify(RestoredContent content) {
  QR_CO_ASSIGN_OR_RETURN(const Phase phase, co_await PhaseOf(content));
  if (phase == Phase::kVerified) co_return OkStatus();
  QR_CO_RETURN_IF_ERROR(co_await Expect(content, Phase::kLoading));
  std::vector<txn::RecordChange> changes = {MarkAs(StrCat(MarkOf(content), kVerifiedSuffix))};
  QR_CO_ASSIGN_OR_RETURN(const ReadSnapshot snapshot, co_await ReadDataset());
  if (!snapshot.dataset.exact) co_return Unavailable("quads are still being written");
  QR_CO_ASSIGN_OR_RETURN(const store::ContentSum dataset, co_await WholeContentOf(snapshot));
  if (dataset.quads != content.quads || dataset.digest.ToHex() != content.digest) {
    co_return FailedPrecondition("the cluster has ", dataset.quads, " quads with digest ",
                                 dataset.digest.ToHex(), ", and the backup has ", content.quads,
                                 " with ", content.digest, ", so the cluster stays closed: run ",
                                 "the restore again, or ", kHowToCancel);
  }
  co_return co_await Change(std::move(changes));
}

Task<Status> ClusterRestore::ImportSessions(RestoredContent content, std::string sessions) {
  QR_CO_RETURN_IF_ERROR(co_await Expect(std::move(content), Phase::kVerified));
  if (store::IsTableEntry(sessions)) co_return co_await ImportKeyedRows(std::move(sessions));
  const StatusOr<txn::SessionImport> decoded = txn::DecodeSessionImport(sessions);
  if (!decoded.ok()) co_return Malformed(decoded.status());
  const Shards& shards = parts_.shards;
  std::map<ShardRef, std::vector<std::string>> by_home;
  LogIndex highest;
  for (const std::string_view encoded : decoded->encoded) {
    const StatusOr<txn::SessionId> id = IdOfEncoded(encoded);
    if (!id.ok()) co_return Malformed(id.status());
    highest = std::max(highest, id->index);
    by_home[shards.HomeOf(*id).ref()].emplace_back(encoded);
  }
  // New sessions take timestamps as their numbers.
  std::vector<txn::RecordChange> no_others;
  QR_CO_RETURN_IF_ERROR(co_await ChangeAndRaiseTimestamps(std::move(no_others), highest.value()));
  for (const auto& [home, some] : by_home) {
    std::string payload = txn::EncodeSessionImport(some, decoded->source_clock_ms);
    QR_CO_RETURN_IF_ERROR(co_await SendImport(home, std::move(payload)));
  }
  co_return OkStatus();
}

Task<Status> ClusterRestore::ImportKeyedRows(std::string body) {
  const StatusOr<store::TableEntry> entry = store::DecodeTableEntry(body);
  if (!entry.ok()) co_return Malformed(entry.status());
  if (entry->kind != store::TableEntry::Kind::kImport)
    co_return InvalidArgument("the body: it is not an import of rows");
  std::map<ShardRef, std::vector<std::string>> by_home;
  for (const store::KeyedRow& row : entry->rows) {
    by_home[parts_.shards.OfBucket(row.id.bucket).ref()].push_back(
        store::EncodeKeyedRow(entry->table, row.id, row.value));
  }
  for (const auto& [home, some] : by_home) {
    std::string payload = store::EncodeTableImport(entry->table, some);
    QR_CO_RETURN_IF_ERROR(co_await SendImport(home, std::move(payload)));
  }
  co_return OkStatus();
}

// If the shard has been cut meanwhile, the client repeats the step, which finds the new homes.
Task<Status> ClusterRestore::SendImport(ShardRef ref, std::string payload) {
  QR_CO_ASSIGN_OR_RETURN(Shard* const found, parts_.shards.Find(ref));
  Shard& shard = *found;
  if (shard.leader_is_hint()) co_await shard.ConfirmLeader();
  if (shard.leads()) co_return co_await ProposeImport(ref, std::move(payload));
  const std::optional<NodeId> leader = shard.leader();
  if (!leader) co_return Unavailable("shard ", ref.id, " has no leader now");
  std::string request;
  PutVarint(&request, ref.id.value());
  PutVarint(&request, ref.epoch);
  request += payload;
  const auto answer = co_await calls_.Call(shard, *leader, RpcMethod::kImportSessions,
                                           std::move(request), kStepTimeout, Duration(0));
  if (!answer.ok()) shard.DoubtLeader();
  co_return answer.status();
}

Task<void> ClusterRestore::AnswerImport(std::string request, RpcEndpoint::Reply reply) {
  std::string_view in = request;
  uint64_t id = 0, epoch = 0;
  if (!GetVarint(&in, &id) || !GetVarint(&in, &epoch) || !IsImport(in))
    co_return reply(DataLoss("the import of sessions could not be decoded"));
  const ShardRef ref{ShardId(id), epoch};
  const Status proposed = co_await ProposeImport(ref, std::string(in));
  if (!proposed.ok()) co_return reply(proposed);
  reply(std::string());
}

// The leader looks at the mark itself, since a delayed request must not revive a closed session.
Task<Status> ClusterRestore::ProposeImport(ShardRef ref, std::string payload) {
  QR_CO_RETURN_IF_ERROR(co_await parts_.shards.system().Freshen(Deadline()));
  const std::string* const mark = records().Find(kRestoringRecord);
  if (mark == nullptr || !mark->ends_with(kVerifiedSuffix))
    co_return FailedPrecondition("no restore is importing sessions into this cluster");
  QR_CO_ASSIGN_OR_RETURN(Shard* const shard, parts_.shards.Find(ref));
  QR_CO_RETURN_IF_ERROR(co_await shard->WaitUntilReady(Deadline()));
  co_return co_await ProposeToSideTable(*shard, std::move(payload));
}

bool ClusterRestore::IsRestored(std::string_view record, std::string_view value) const {
  if (record.starts_with(kDatasetShapesRecords)) return value.starts_with(kUnconfirmedDigest);
  if (parts_.metadata.kinds().OfRecord(record).reach < StateKind::kAnyRestore) return false;
  // A restore never opens a cluster that requires logins.
  return record != StrCat(kSettingRecords, "auth") || !parts_.settings.Now().auth_required;
}

Task<Status> ClusterRestore::Finish(RestoredContent content, std::string records) {
  QR_CO_ASSIGN_OR_RETURN(const Phase phase, co_await PhaseOf(content));
  if (phase == Phase::kFinished) co_return OkStatus();
  QR_CO_ASSIGN_OR_RETURN(const ReadSnapshot loaded, co_await ReadDataset());
  QR_CO_RETURN_IF_ERROR(co_await Expect(content, Phase::kVerified));
  auto changes = txn::DecodeRecordChanges(records);
  if (!changes.ok()) co_return Malformed(changes.status());
  std::erase_if(*changes, [this](const txn::RecordChange& change) {
    return !change.value || change.replaces || !IsRestored(change.name, *change.value);
  });
  RemoveTokensOfReplacedUsers(this->records(), &*changes);
  RemoveReplacedIndexes(this->records(), &*changes);
  // The history begins here, so that no reader of the past sees a part of the backup.
  if (parts_.shards.system().formats() >= kFormatsWithApplications)
    changes->push_back({std::string(kRestoredAtRecord), StrCat(loaded.at)});
  changes->push_back(MarkAs(std::nullopt));
  changes->push_back({std::string(kRestoredRecord), MarkOf(content)});
  co_return co_await Change(*std::move(changes));
}

Task<Status> ClusterRestore::Cancel() {
  if (parts_.shards.elastic())
    QR_CO_RETURN_IF_ERROR(co_await parts_.shards.system().Freshen(Deadline()));
  const std::string* const mark = records().Find(kRestoringRecord);
  if (mark == nullptr) co_return NotFound("no backup is being restored into this cluster");
  if (mark->ends_with(kVerifiedSuffix)) {
    co_return FailedPrecondition("all quads of the backup are there (", *mark,
                                 "), and its sessions may be: run the restore again to finish it");
  }
  std::vector<txn::RecordChange> changes = {MarkAs(std::nullopt)};
  co_return co_await Change(std::move(changes));
}

}  // namespace quadraft::node

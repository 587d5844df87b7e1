#include "sim/everything/workload.h"

#include <algorithm>
#include <cstdlib>
#include <nlohmann/json.hpp>
#include <utility>

namespace quadraft::sim::everything {
namespace {

// The first dataset and a change of the entailment take more than two seconds.
constexpr Duration kRequestTimeout = seconds(3);
// A user logs in with one of so many newest tokens.
constexpr size_t kRecentTokens = 3;
constexpr int kTroubledCallsPercent = 30;

Task<void> CountDown(Task<void> task, size_t* left) {
  co_await std::move(task);
  --*left;
}

}  // namespace

Workload::Workload(WorkloadContext context, const WorkloadOptions& options)
    : ClientWorkload(context, "everything", options.clients),
      options_(options),
      metadata_(*options.metadata),
      addresses_(context.addresses),
      judge_(*context.committed, metadata_, [this](const Status& wrong) { Fail(wrong); }),
      auditor_(context.committed),
      service_(world(), kTroubledCallsPercent, [this](const Status& wrong) { Fail(wrong); }) {}

void Workload::Start() {
  service_.Start();
  ClientWorkload::Start();
}

void Workload::MarkProgress() {
  service_.SetHealthy(true);
  ClientWorkload::MarkProgress();
}

Status Workload::CheckHistory() const {
  QR_RETURN_IF_ERROR(judge_.CheckVersions());
  if (options_.increments == nullptr) return OkStatus();
  Random random(world()->seed(), "sim/restored-cluster");
  const auto moment = options_.increments->ReadMoment(random, /*newest=*/false);
  if (absl::IsNotFound(moment.status())) return OkStatus();
  QR_RETURN_IF_ERROR(Annotate(moment.status(), "increments"));
  RestoredCluster restored(moment->at.value(), /*replicated=*/Has(kRecovery),
                           PathOf(kLedger, "/ledgers/books"));
  QR_RETURN_IF_ERROR(Annotate(restored.CheckRestore(*moment, judge_, metadata_, kept_),
                              StrCat("new cluster: restored as of ", moment->at)));
  if (!Has(kRecovery)) return OkStatus();
  QR_RETURN_IF_ERROR(Annotate(restored.CheckRecovery(random), "new cluster: after a recovery"));
  succeeded_.set(kRecovery);
  return OkStatus();
}

void Workload::AskOnly(const std::vector<std::string>& addresses) {
  ClientWorkload::AskOnly(addresses);
  addresses_ = addresses;
}

std::string Workload::Summary() const {
  Features succeeded = succeeded_;
  succeeded[kBackups] = options_.increments != nullptr && options_.increments->has_links();
  succeeded[kEncryption] = options_.cluster->sealed();
  succeeded[kElastic] = options_.cluster->elastic();
  succeeded[kBursts] = judge_.shared_versions() > 0;
  succeeded[kTriggers] = judge_.saga_steps() > 0;
  succeeded[kExpiry] = judge_.expired_graphs() > 0;
  succeeded[kLedger] = auditor_.leaves() > 1;
  return StrCat(ClientWorkload::Summary(), ", writes ", timestamps_.size(), ", ",
                SucceededText(succeeded));
}

Task<void> Workload::Prepare(Client& client) {
  if (Has(kUpgrade)) co_await FoundAsLastRelease(client);
  if (Has(kLogins)) co_await CreateAdmin(client);
  const std::string further(kFurtherDatasets[0]);
  while (options_.away.any() && !metadata_.now().datasets.contains(further)) {
    const Answer created = co_await AsAdmin(client, "POST", "/$/datasets?dbName=" + further, "");
    if (!created.ok()) co_await Sleep(client.env().executor(), kRetryPause);
  }
  judge_.ExpectTriggerIn(metadata_.now().datasets.at(HomeOf(kTriggers)).id);
  auditor_.AuditDataset(metadata_.now().datasets.at(HomeOf(kLedger)).id);
  if (Has(kMergeable))
    co_await Establish(client, PathOf(kMergeable, "/merges/create"), MergeableDefinition(), "POST");
  if (Has(kSagas)) co_await DefineOrders(client);
  if (Has(kTriggers)) {
    co_await Establish(client, PathOf(kTriggers, "/sagas/count"), CountingSaga());
    co_await Establish(client, PathOf(kTriggers, "/triggers/count"), CountingTrigger());
  }
  if (Has(kLedger))
    co_await Establish(client, PathOf(kLedger, "/ledgers/books"),
                       StrCat(R"({"graph_prefixes": [")", kAuditedPrefix, "\"]}"));
}

Task<void> Workload::Operate(Client& client) {
  struct Row {
    // The operation is drawn only in a run with this feature, or always for kFeatureCount.
    Feature feature;
    uint64_t weight;
    Task<void> (Workload::*operate)(Client&);
  };
  static constexpr Row kOperations[] = {
      {kFeatureCount, 40, &Workload::WriteOnce},
      {kFeatureCount, 16, &Workload::ReadOnce},
      {kBursts, 4, &Workload::WriteBurst},
      {kTransactions, 8, &Workload::Transact},
      {kSessions, 6, &Workload::RepeatSomeCommit},
      {kShapes, 4, &Workload::ChangeShapes},
      {kSearch, 5, &Workload::Search},
      {kSearch, 1, &Workload::ChangeIndex},
      {kPast, 6, &Workload::ReadPast},
      {kFeed, 8, &Workload::FollowFeed},
      {kFeed, 1, &Workload::ChangeNamedFeed},
      {kLiveQueries, 2, &Workload::FollowLiveQuery},
      {kLogins, 8, &Workload::ChangeUser},
      {kDatasets, 3, &Workload::ChangeDataset},
      {kInference, 3, &Workload::ChangeEntailment},
      {kErasure, 2, &Workload::Erase},
      {kExpiry, 1, &Workload::Expire},
      {kLedger, 1, &Workload::AuditLedger},
      {kLedger, 1, &Workload::AskForProof},
      {kAudit, 1, &Workload::AskForReport},
      {kDatasets, 1, &Workload::WriteToStoredName},
      {kFeed, 3, &Workload::FollowStream},
      {kPast, 2, &Workload::ReadAtTime},
      {kStaleReads, 10, &Workload::ReadStale},
      {kSagas, 3, &Workload::PlaceOrder},
      {kMergeable, 6, &Workload::WriteMergeable},
      {kUpgrade, 3, &Workload::Finalize},
      {kDatasets, 2, &Workload::FurnishDataset},
      {kPrefixes, 2, &Workload::ChangePrefix},
      {kPrefixes, 2, &Workload::WriteWithPrefix},
      {kSummaries, 2, &Workload::ReadSummary},
      {kBatchedUpdates, 2, &Workload::CopyInBatches},
  };
  Random& random = client.random();
  if (random.OneIn(4)) MemoryOf(client).node = random.Below(addresses_.size());
  // The first dataset takes long to create, so one client begins with it.
  if (Has(kDatasets) && client.index() == 0 && metadata_.now().datasets.size() == 1 &&
      !random.OneIn(4))
    return ChangeDataset(client);
  if (Has(kKeys) && random.OneIn(6)) return UseKeys(client);
  uint64_t total = 0;
  for (const Row& row : kOperations) total += row.weight;
  // A feature that is turned off changes only the operations that had drawn it, which helps to
  // shrink a run.
  while (true) {
    const Row* row = kOperations;
    for (uint64_t drawn = random.Below(total); drawn >= row->weight; ++row) drawn -= row->weight;
    if (row->feature == kFeatureCount || Has(row->feature)) return (this->*row->operate)(client);
  }
}

Task<void> Workload::FinalReads(Client& client) {
  std::vector<Task<Status> (Workload::*)(Client&)> checks;
  if (Has(kBatchedUpdates)) checks.push_back(&Workload::FinishCopies);
  if (Has(kTriggers)) checks.push_back(&Workload::CheckSagas);
  if (Has(kLedger)) checks.push_back(&Workload::ReadLedger);
  if (Has(kAudit)) checks.push_back(&Workload::CheckAuditLog);
  if (Has(kSagas)) checks.push_back(&Workload::CheckOrders);
  if (Has(kKeys)) checks.push_back(&Workload::CheckKeyIndexes);
  if (Has(kPurge)) checks.push_back(&Workload::CheckLastErasure);
  checks.push_back(&Workload::CheckDatasets);
  for (const auto check : checks) {
    Status done = co_await (this->*check)(client);
    for (int tries = 1; !done.ok() && tries < kFinalTries; ++tries) {
      co_await Sleep(client.env().executor(), kRetryPause);
      done = co_await (this->*check)(client);
    }
    Fail(done);
  }
  std::vector<Task<void>> repeats;
  repeats.reserve(repeatable_commits_.size());
  for (size_t i = 0; i < repeatable_commits_.size(); ++i)
    repeats.push_back(RepeatCommit(client, i));
  co_await RunTogether(client, std::move(repeats));
}

std::string Workload::DrawDataset(Random& random) const {
  if (!Has(kDatasets) || random.OneIn(3)) return "ds";
  const std::string name(kFurtherDatasets[random.OneIn(4) ? 1 : 0]);
  return metadata_.now().datasets.contains(name) || random.OneIn(8) ? name : "ds";
}

Task<void> Workload::RunTogether(Client& client, std::vector<Task<void>> tasks) {
  size_t left = tasks.size();
  TaskScope scope;
  for (Task<void>& task : tasks) scope.Spawn(CountDown(std::move(task), &left));
  while (left > 0) co_await Sleep(client.env().executor(), milliseconds(10));
}

Outset Workload::Begin(Caller caller) const {
  const bool is_leased = !Has(kLogins) && caller.dataset == "ds";
  size_t first = metadata_.newest();
  // Only a state with another entailment is worth looking at.
  for (size_t i = first; is_leased && i > acknowledged_settings_; --i) {
    if (metadata_.at(i - 1).datasets.at("ds") != metadata_.at(i).datasets.at("ds")) first = i - 1;
  }
  return {std::move(caller), first, judge_.acknowledged()};
}

Outset Workload::DrawStart(Random& random) const {
  Caller caller{.dataset = DrawDataset(random)};
  if (!tokens_.empty() && !random.OneIn(3)) {
    caller.token =
        tokens_[tokens_.size() - 1 - random.Below(std::min(kRecentTokens, tokens_.size()))];
    if (random.OneIn(2)) caller.purpose = "billing";
    if (!Standpoint(metadata_.now(), caller).IsAdmitted() && random.OneIn(2)) caller.token.clear();
  }
  return Begin(std::move(caller));
}

http::Request Workload::RequestOf(const Caller& caller, std::string method, std::string_view target,
                                  std::string body) const {
  const size_t mark = std::min(target.find('?'), target.size());
  http::Request request{.method = std::move(method),
                        .path = std::string(target.substr(0, mark)),
                        .query = std::string(target.substr(std::min(mark + 1, target.size()))),
                        .body = std::move(body)};
  if (Has(kLogins)) request.headers.emplace_back("authorization", logins_.at(caller.token));
  if (!caller.purpose.empty()) request.headers.emplace_back(auth::kPurposeHeader, caller.purpose);
  if (caller.dataset != "ds") request.headers.emplace_back(auth::kDatasetHeader, caller.dataset);
  return request;
}

http::Request Workload::SparqlRequest(const Caller& caller, std::string_view kind,
                                      std::string text) const {
  http::Request request = RequestOf(caller, "POST", "/sparql", std::move(text));
  request.headers.emplace_back("content-type", StrCat("application/sparql-", kind));
  return request;
}

Task<Workload::Answer> Workload::Send(Client& client, http::Request request) {
  http::SendOptions options;
  options.timeout = kRequestTimeout;
  return Send(client, std::move(request), std::move(options));
}

Task<Workload::Answer> Workload::Send(Client& client, http::Request request,
                                      http::SendOptions options) {
  const size_t node = MemoryOf(client).node;
  const std::string address = addresses_[node % addresses_.size()];
  const std::string what =
      StrCat("since ", world()->now() / milliseconds(1), " ms ", address, " ",
             http::Find(request.headers, auth::kDatasetHeader), " ", request.method, " ",
             request.path, "?", request.query, " ",
             request.body.substr(request.body.starts_with(kPrologue) ? kPrologue.size() : 0));
  http::HttpClient connection(client.env(), address, {.connect_timeout = milliseconds(300)});
  const auto send = [&](Callback<StatusOr<http::Response>>::Done done) {
    connection.Send(std::move(request), std::move(options), std::move(done));
  };
  StatusOr<http::Response> response = co_await Callback<StatusOr<http::Response>>(send);
  Answer answer{absl::IsUnavailable(response.status()) ? Outcome::kFail : Outcome::kUnknown, 0,
                Message(response.status())};
  if (response.ok()) {
    answer = {Outcome::kFail, response->status, std::move(response->body), false,
              std::move(response->headers)};
    if (answer.status < 300) answer.outcome = Outcome::kOk;
    if (answer.status == 500 || answer.status == 504) answer.outcome = Outcome::kUnknown;
  }
  if (answer.status == 0 || answer.status >= 500) MemoryOf(client).node = node + 1;
  client.env().Log(LogLevel::kDebug, StrCat(what, " => ", answer.status, " ", answer.body));
  client.Count(answer.outcome);
  co_return answer;
}

void Workload::CheckRefusal(const Outset& start, const Answer& answer, const Write* write) {
  switch (answer.status) {
    case 401:
    case 403:
    case 404:
      if (const Status just = judge_.CheckDenial(start, write); !just.ok())
        Fail(Internal(just.message(), ": ", answer.body));
      return;
    // 410 says that a moment, a cursor, a session or a transaction is gone.
    case 0:
    case 409:
    case 410:
    case 429:
    case 500:
    case 503:
    case 504:
    case 507:
      return;
    default:
      Fail(Internal("a node refused a valid request with ", answer.status, ": ", answer.body,
                    write == nullptr ? "" : write->Describe()));
  }
}

void Workload::NoteSuccess(const Caller& caller) {
  if (!caller.token.empty()) succeeded_.set(kLogins);
  if (caller.dataset != "ds") succeeded_.set(kDatasets);
}

Timestamp Workload::TimestampIn(const Answer& answer) {
  const std::string text(http::Find(answer.headers, "quadraft-timestamp"));
  return Timestamp(std::strtoull(text.c_str(), nullptr, 10));
}

std::string Workload::MemberIn(const Answer& answer, const char* name) {
  const auto body = nlohmann::json::parse(answer.body, nullptr, /*allow_exceptions=*/false);
  if (!body.contains(name)) return "";
  return body[name].is_string() ? body[name].get<std::string>() : body[name].dump();
}

}  // namespace quadraft::sim::everything

#include "node/keys/keys.h"

#include <algorithm>
#include <utility>

#include "node/base/json_text.h"
#include "node/keys/keys_page.h"
#include "node/shard/shards.h"

namespace quadraft::node {
namespace {

using proto::KeysPolicy;
using proto::KeysReport;
using proto::KeysRequest;

// A trial calls the provider twice. A node that forwards a change of the members allows for this.
constexpr Duration kKeyTrialTimeout = seconds(8);
constexpr std::string_view kEncryptionFeature = "encryption at rest";

Task<StatusOr<std::string>> TryMasterKey(Env& env, seal::SealedFolder* folder) {
  if (folder == nullptr)
    co_return FailedPrecondition("it has no master key; start it with --master-key");
  const crypto::Key key = crypto::Key::FromSecret(env.Secret(crypto::kKeyBytes));
  const auto wrapped = co_await keys::WrapKey(env, folder->master(), key);
  if (wrapped.ok()) co_return std::string();
  co_return FailedPrecondition("its master key does not work: ", Message(wrapped.status()));
}

StatusOr<KeysRequest::Kind> KindOfKeysRequest(std::string_view bytes) {
  KeysRequest request;
  if (!request.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())))
    return InvalidArgument("a request about keys is malformed");
  return request.kind();
}

StatusOr<KeysReport> ReportIn(const StatusOr<std::string>& answer) {
  if (absl::IsUnimplemented(answer.status())) return KeysReport();
  KeysReport report;
  if (answer.ok() && report.ParseFromString(*answer)) return report;
  return Unavailable("the node does not answer");
}

}  // namespace

void AnswerKeyTrials(Env& env, TaskScope& tasks, RpcEndpoint& rpc, seal::SealedFolder* folder) {
  rpc.Handle(RpcMethod::kKeys,
             [&env, &tasks, folder](NodeId, std::string_view request, RpcEndpoint::Reply reply) {
               const StatusOr<KeysRequest::Kind> kind = KindOfKeysRequest(request);
               if (!kind.ok() || *kind != KeysRequest::TRY_MASTER_KEY)
                 return reply(Unavailable("the node has not joined a cluster yet"));
               tasks.Spawn(ReplyWhenDone(TryMasterKey(env, folder), std::move(reply)));
             });
}

Keys::Keys(const FeatureContext& context, seal::SealedFolder* folder)
    : context_(context),
      folder_(folder),
      env_(context.env),
      policy_(context),
      keeper_(context, folder, policy_),
      watch_(env_, folder) {
  context_.rpc.Handle(RpcMethod::kKeys,
                      [this](NodeId, std::string_view request, RpcEndpoint::Reply reply) {
                        const StatusOr<KeysRequest::Kind> kind = KindOfKeysRequest(request);
                        if (!kind.ok()) return reply(kind.status());
                        context_.tasks.Spawn(ReplyWhenDone(Answer(*kind), std::move(reply)));
                      });
}

void Keys::Start() {
  started_ = true;
  context_.tasks.Spawn(watch_.Run(seconds(context_.settings.Number("master-key-check"))));
  if (policy_.witness() && folder_ != nullptr) policy_.MarkOutdated();
  OnRecordsChanged();
}

void Keys::OnRecordsChanged() {
  if (!started_) return;
  policy_.OnRecordsChanged();
  keeper_.Wake();
  if (!setting_for_cluster_ && policy_.HasSettingForCluster()) {
    setting_for_cluster_ = true;
    context_.tasks.Spawn(SetForCluster());
  }
}

// Makes this node's `--encryption on` the cluster's setting. The nodes without that flag would
// otherwise keep plain folders, admit members without a key, and give plain backups.
Task<void> Keys::SetForCluster() {
  for (Duration delay(0); policy_.HasSettingForCluster();) {
    co_await Sleep(env_.executor(), delay);
    delay = std::clamp(delay * 2, kKeysRetryDelayMin, kKeysRetryDelayMax);
    if (!policy_.HasSettingForCluster()) break;
    Status tried = co_await TryMasterKeys(Members());
    // Only a member without a key is logged, because silent ones are usual while a cluster starts.
    const bool lacks_key = absl::IsFailedPrecondition(tried);
    if (tried.ok()) {
      std::vector<txn::RecordChange> changes;
      changes.push_back(
          {std::string(kEncryptionRecord), EncodeSettingValue({"on"}), Fingerprint("")});
      const MonotonicTime deadline = env_.clock().Now() + kKeysCallTimeout;
      // The condition of the loop shows whether this node or another has succeeded.
      tried = co_await context_.metadata.Change(std::move(changes), deadline);
    }
    const Status obstacle = Annotate(tried, "`encryption on` holds for this node only");
    if (lacks_key && obstacle != obstacle_) env_.Log(LogLevel::kWarning, Message(obstacle));
    obstacle_ = obstacle;
  }
  setting_for_cluster_ = false;
  obstacle_ = OkStatus();
}

KeysReport Keys::OwnReport() const {
  KeysReport report = keeper_.Report();
  report.set_master_problem(Message(watch_.result()));
  if (policy_.HasSettingForCluster()) {
    report.set_busy(true);
    if (report.problem().empty()) report.set_problem(Message(obstacle_));
  }
  return report;
}

Task<StatusOr<std::string>> Keys::Answer(KeysRequest::Kind kind) {
  if (kind == KeysRequest::TRY_MASTER_KEY) co_return co_await TryMasterKey(env_, folder_);
  if (kind == KeysRequest::POLICY) {
    QR_CO_ASSIGN_OR_RETURN(const KeysPolicy policy, co_await policy_.ReadRecords());
    co_return policy.SerializeAsString();
  }
  if (kind == KeysRequest::POLICY_CHANGED && policy_.witness()) policy_.MarkOutdated();
  OnRecordsChanged();
  if (kind == KeysRequest::POLICY_CHANGED) co_return std::string();
  if (kind == KeysRequest::REPORT) {
    co_await watch_.Refresh();
    co_return OwnReport().SerializeAsString();
  }
  co_return Unimplemented("this request about keys is of a newer program");
}

std::vector<NodeId> Keys::Members() const {
  return context_.replicas.raft(kSystemGroup).configuration().Members().nodes();
}

Task<NodeAnswers> Keys::AskAll(std::vector<NodeId> nodes, KeysRequest::Kind kind,
                               Duration timeout) {
  return AskEach<StatusOr<std::string>>(context_.tasks, std::move(nodes), [=, this](NodeId node) {
    return node == context_.self ? Answer(kind) : CallKeys(context_.rpc, node, kind, timeout);
  });
}

Task<Status> Keys::TryMasterKeys(std::vector<NodeId> nodes) {
  const NodeAnswers answers =
      co_await AskAll(std::move(nodes), KeysRequest::TRY_MASTER_KEY, kKeyTrialTimeout);
  Status silent;
  for (const auto& [node, answer] : answers) {
    if (answer.ok()) continue;
    if (absl::IsFailedPrecondition(answer.status())) {
      co_return FailedPrecondition("node ", node, " cannot encrypt its folder, because ",
                                   Message(answer.status()));
    }
    silent.Update(Unavailable("an encrypted cluster must know that node ", node,
                              " has a master key, and it does not answer; start it with ",
                              "--master-key, and try again"));
  }
  co_return silent;
}

Task<Status> Keys::CheckSetting(txn::RecordChange change) {
  if (change.name != kEncryptionRecord || change.value == EncodeSettingValue({"off"}))
    co_return OkStatus();
  QR_CO_ASSIGN_OR_RETURN(const KeysPolicy policy, co_await policy_.Confirm());
  if (!change.value) {
    if (policy.mode() != KeysPolicy::ON) co_return OkStatus();
    co_return FailedPrecondition(
        "nothing was changed: without this setting the folders would stay encrypted; run `quadraft "
        "config set encryption off` to decrypt them");
  }
  if (!policy.finalized()) co_return CheckApplicationFormats(0, kEncryptionFeature);
  const Status tried = co_await TryMasterKeys(Members());
  co_return Annotate(tried, "nothing was changed");
}

Task<Status> Keys::CheckNewMembers(std::vector<NodeId> nodes) {
  const KeysPolicy policy = policy_.Hint();
  if (nodes.empty() || policy.mode() != KeysPolicy::ON || !policy.finalized()) co_return OkStatus();
  const Status tried = co_await TryMasterKeys(std::move(nodes));
  co_return Annotate(tried, "nothing was changed");
}

Task<Status> Keys::RequestRotation(MonotonicTime deadline) {
  QR_CO_ASSIGN_OR_RETURN(const KeysPolicy policy, co_await policy_.Confirm());
  if (!policy.finalized()) co_return CheckApplicationFormats(0, kEncryptionFeature);
  const bool plain = keeper_.Report().state() == KeysReport::PLAIN;
  if (policy.mode() == KeysPolicy::OFF || (policy.mode() == KeysPolicy::UNSET && plain)) {
    co_return FailedPrecondition(
        "nothing was done: the cluster is not encrypted; run `quadraft config set encryption on`");
  }
  // Concurrent requests may write the same number. One rotation then serves them all, because it
  // begins after each of them was made.
  std::vector<txn::RecordChange> changes;
  changes.push_back({std::string(kRotationRecord), StrCat(policy.rotation() + 1)});
  co_return co_await context_.metadata.Change(std::move(changes), deadline);
}

Task<std::string> Keys::Report() {
  const StatusOr<KeysPolicy> policy = co_await policy_.Confirm();
  std::vector<NodeId> nodes = Members();
  const NodeAnswers answers =
      co_await AskAll(std::move(nodes), KeysRequest::REPORT, kKeysCallTimeout);
  KeysReports reports;
  for (const auto& [node, answer] : answers) reports[node] = ReportIn(answer);
  co_return KeysJson(policy.value_or(policy_.Hint()), policy.ok(), reports);
}

Task<std::map<NodeId, std::string>> Keys::FailingMasterKeys(std::vector<NodeId> nodes) {
  std::map<NodeId, std::string> failing;
  if (folder_ == nullptr || nodes.empty()) co_return failing;
  const NodeAnswers answers =
      co_await AskAll(std::move(nodes), KeysRequest::REPORT, kKeysCallTimeout);
  for (const auto& [node, answer] : answers) {
    const StatusOr<KeysReport> report = ReportIn(answer);
    if (report.ok() && !report->master_problem().empty()) failing[node] = report->master_problem();
  }
  co_return failing;
}

void Keys::AddGauges(std::vector<Gauge>* out) const {
  const auto add = [out](std::string_view name, std::string_view help, uint64_t value) {
    out->push_back(GaugeOf(name, help, static_cast<double>(value)));
  };
  const KeysReport report = keeper_.Report();
  const bool encrypted =
      report.state() == KeysReport::ENCRYPTED || report.state() == KeysReport::ROTATING;
  const uint64_t created_s = report.data_keys().empty() ? 0 : report.data_keys(0).created_s();
  add("quadraft_encrypted", "1 while all data in this node's folder is encrypted.", encrypted);
  add("quadraft_data_keys", "Data keys in this node's keyring.", report.data_keys().size());
  add("quadraft_data_key_created_seconds",
      "When this node's oldest data key was drawn, in seconds since 1970, or 0 without one.",
      created_s);
  add("quadraft_key_sweep_remaining_bytes", "Bytes that the sweep has found and not yet copied.",
      report.bytes_left());
  add("quadraft_key_sweep_bytes_total", "Bytes that the sweep has copied.", keeper_.copied_bytes());
  add("quadraft_key_rotation_stalled",
      "1 while a change of this node's encryption has made no progress for ten minutes.",
      report.stalled());
  add("quadraft_master_key_failing",
      "1 while this node could not start again, because its master key fails.",
      !watch_.result().ok());
}

void Keys::AddStatus(JsonObject* status) const {
  const KeysReport report = keeper_.Report();
  if (report.state() == KeysReport::PLAIN && policy_.Hint().mode() != KeysPolicy::ON) return;
  status->Add("encryption", "on");
  status->Add("encryption_state", EncryptionStateName(report.state()));
  if (report.stalled()) AddMembers(status, {{"encryption_stalled", true}});
  if (!watch_.result().ok()) AddMembers(status, {{"master_key_failing", true}});
}

}  // namespace quadraft::node

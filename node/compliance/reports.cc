#include "node/compliance/reports.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/numbers.h"
#include "core/audit/chain.h"
#include "core/base/mutant.h"
#include "core/base/unavailable_here.h"
#include "node/base/parallel_steps.h"
#include "node/base/service.h"
#include "node/cluster/dataset_records.h"
#include "node/cluster/departures.h"
#include "node/compliance/log_scan.h"

namespace quadraft::node {

struct AuditReports::Survey {
  proto::ScanQuestion question;
  MonotonicTime deadline;
  std::function<bool()> client_gone;
  ReportSum sum;
};

namespace {

constexpr Duration kReportMetadataTimeout = seconds(2);

std::string SignedTextOfScan(std::string_view question) { return StrCat("audit scan ", question); }

// The role `admin` applies to every dataset, and all other roles apply only to `ds`.
std::vector<HeldRight> OnlyInDataset(const std::string& dataset, std::vector<HeldRight> rights) {
  std::erase_if(rights, [&dataset](const HeldRight& held) {
    const auto& [account, text] = held;
    const StatusOr<auth::Grant> grant = auth::Grant::Parse(text);
    if (!grant.ok()) return !dataset.empty() && text != "role admin";
    return grant->dataset != dataset && grant->dataset != auth::kAllDatasets;
  });
  return rights;
}

}  // namespace

Task<StatusOr<std::string>> AuditReports::Make(proto::ScanQuestion question, MonotonicTime deadline,
                                               std::function<bool()> client_gone) {
  if (context_.system.is_witness())
    co_return UnavailableHere("this node is a witness, which makes no reports: ask another node");
  if (running_ >= kRunningMax)
    co_return ResourceExhausted("this node already makes ", kRunningMax, " reports; retry later");
  ++running_;
  const absl::Cleanup leave = [this] { --running_; };
  const Status fresh = co_await context_.accounts.Freshen(kReportMetadataTimeout);
  QR_CO_RETURN_IF_ERROR(CheckApplicationFormats(context_.system.formats(), "audit reports"));
  const auto survey = std::make_shared<Survey>();
  survey->question = std::move(question);
  survey->deadline = deadline;
  survey->client_gone = std::move(client_gone);
  if (!fresh.ok())
    survey->sum.AddGap(NodeId(), "there is no quorum, so this node may not know all members");
  const std::vector<NodeId> members = context_.members();
  AddFormerMembers(members, *survey);
  ParallelSteps steps(context_.env, context_.tasks);
  for (const NodeId member : members) steps.Add(Collect(survey, member));
  // Each step ends by itself soon after the deadline.
  QR_CO_RETURN_IF_ERROR(co_await steps.AwaitAll(kPollTimeout));
  const auto json = std::make_shared<std::string>();
  Closure write =
      [survey, json,
       rights = OnlyInDataset(survey->question.dataset(), RightsOn(survey->question.graph()))] {
        *json = ReportJson(survey->question, survey->sum.Take(), rights);
      };
  co_await RunOffloaded(context_.env.executor(), std::move(write));
  co_return std::move(*json);
}

Task<Status> AuditReports::Collect(SurveyPtr survey, NodeId member) {
  const StatusOr<proto::AuditReport> report = co_await Ask(survey, member);
  if (report.ok()) {
    survey->sum.Add(*report);
  } else if (!QR_MUTANT("report-hides-silent-node")) {
    survey->sum.AddGap(member, Message(report.status()));
  }
  co_return OkStatus();
}

Task<StatusOr<proto::AuditReport>> AuditReports::Ask(SurveyPtr survey, NodeId member) {
  proto::ScanQuestion question = survey->question;
  if (const std::string* const head = context_.records().Find(StrCat(kAuditHeadRecords, member)))
    question.set_head(*head);
  proto::ComplianceCall call;
  call.set_kind(proto::ComplianceCall::SCAN);
  call.set_scan(context_.env.random("audit/report").Next());
  call.set_question(question.SerializeAsString());
  if (member != context_.self && context_.access.required()) {
    const MonotonicTime until = context_.Now() + kReportMetadataTimeout;
    QR_CO_ASSIGN_OR_RETURN(
        *call.mutable_signature(),
        co_await context_.signer.SignRead(SignedTextOfScan(call.question()), until));
  }
  for (int lost = 0; context_.Now() < survey->deadline && !survey->client_gone();) {
    StatusOr<proto::ScanAnswer> answer;
    if (member == context_.self) {
      answer = co_await scans_.Poll(call.scan(), question);
    } else {
      answer = co_await PollRemote(member, call);
    }
    if (answer.ok() && answer->has_report()) co_return std::move(*answer->mutable_report());
    if (!answer.ok() && !absl::IsDeadlineExceeded(answer.status())) co_return answer.status();
    lost = answer.ok() ? 0 : lost + 1;
    if (lost == kLostPollsMax) co_return Unavailable("it did not answer");
  }
  co_return DeadlineExceeded("it had not read its whole log in time; allow more with `timeout`");
}

Task<StatusOr<proto::ScanAnswer>> AuditReports::PollRemote(NodeId member,
                                                           proto::ComplianceCall call) {
  QR_CO_ASSIGN_OR_RETURN(const std::string bytes,
                         co_await CallNode(context_.rpc, member, RpcMethod::kCompliance,
                                           call.SerializeAsString(), kPollTimeout));
  proto::ScanAnswer answer;
  if (!answer.ParseFromString(bytes)) co_return DataLoss("its answer could not be decoded");
  co_return answer;
}

Task<StatusOr<std::string>> AuditReports::Serve(proto::ComplianceCall call) {
  proto::ScanQuestion question;
  if (!question.ParseFromString(call.question()))
    co_return DataLoss("it could not decode the question");
  // A witness has neither the cluster's key nor a log.
  const auto is_allowed = [&] {
    return context_.system.is_witness() || !context_.access.required() ||
           context_.signer.IsSignedRead(SignedTextOfScan(call.question()), call.signature());
  };
  // The key may be among the entries that this node has not applied yet.
  if (!is_allowed()) (co_await context_.accounts.Freshen(kReportMetadataTimeout)).IgnoreError();
  if (!is_allowed())
    co_return absl::PermissionDeniedError("it could not verify that a member has asked");
  QR_CO_ASSIGN_OR_RETURN(const proto::ScanAnswer answer,
                         co_await scans_.Poll(call.scan(), std::move(question)));
  co_return answer.SerializeAsString();
}

// The cluster keeps the newest head of a node after that node has left.
void AuditReports::AddFormerMembers(const std::vector<NodeId>& members, Survey& survey) const {
  const txn::RecordTable& records = context_.records();
  const std::string oldest =
      audit::TimeText(WallTime{survey.question.since_us() - kUnsignedTail / microseconds(1)});
  static_assert(kDepartureAgeMax < kUnsignedTail);
  std::set<NodeId> former;
  VisitRecords(records, kAuditHeadRecords, [&](std::string_view, const std::string& text) {
    const StatusOr<audit::Head> head = audit::Head::Parse(text);
    if (head.ok() && head->time >= oldest) former.insert(head->node);
  });
  // A node has no recent head if it left within its first minute, or ran without an audit log.
  VisitRecords(records, kDepartureRecords, [&](std::string_view number, const std::string& time) {
    uint64_t node = 0;
    if (time >= oldest && absl::SimpleAtoi(std::string(number), &node)) former.insert(NodeId(node));
  });
  for (const NodeId member : members) former.erase(member);
  for (const NodeId node : former) {
    survey.sum.AddGap(node,
                      "it has left the cluster; `quadraft audit show` reads the log in its folder");
  }
}

std::vector<HeldRight> AuditReports::RightsOn(const std::string& graph) const {
  std::vector<HeldRight> rights;
  VisitAccounts(context_.records(), [&](const std::string& name, const std::string& text) {
    const auth::Account account = auth::Account::Decode(text).value_or(auth::Account());
    // The role of a token that acts for a user only limits that user's rights.
    const auth::Role* const role = account.user.empty() ? auth::FindRole(account.role) : nullptr;
    if (role != nullptr && role->actions != 0) rights.push_back({name, "role " + account.role});
    for (const auth::Grant& grant : account.grants) {
      if (GrantConcerns(grant, graph)) rights.push_back({name, grant.Text()});
    }
  });
  return rights;
}

}  // namespace quadraft::node

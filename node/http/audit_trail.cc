#include "node/http/audit_trail.h"

#include <nlohmann/json.hpp>
#include <optional>
#include <utility>
#include <vector>

#include "core/audit/chain.h"
#include "net/http/percent.h"
#include "node/base/small_json.h"
#include "node/http/transaction_requests.h"

namespace quadraft::node {
namespace {

constexpr std::string_view kKeyRecord = "audit/key";
constexpr std::string_view kFormType = "application/x-www-form-urlencoded";
constexpr Duration kKeepTimeout = seconds(10);

bool IsRefusal(int status) { return status == 401 || status == 403; }
bool IsRead(std::string_view method) { return method == "GET" || method == "HEAD"; }

// Whether the body may have a password.
bool HasSecrets(std::string_view path) {
  return path == "/whoami" || path == "/whoami/code" || path == "/login" ||
         (path.starts_with("/users/") && path.find('/', 7) == std::string_view::npos);
}

// Of browsers (browser_login.h): the only open paths whose requests are recorded.
bool LogsIn(const http::Request& request) {
  return (request.path == "/login" && request.method == "POST") || request.path == "/login/done" ||
         request.path == "/logout";
}

std::string WithoutSecrets(std::string_view body) {
  using nlohmann::json;
  if (body.empty() || body.size() > kSmallJsonBytesMax) return {};  // Longer ones are refused.
  const json object = json::parse(body, nullptr, /*allow_exceptions=*/false);
  json shown = json::object();
  // No more than texts: a copy of deep lists takes deep recursion.
  const auto add = [&shown](const char* name, const json& value) {
    if (value.is_string()) shown[name] = value.get<std::string>();
    if (!value.is_array()) return;
    shown[name] = json::array();
    for (const json& one : value) {
      if (one.is_string()) shown[name].push_back(one.get<std::string>());
    }
  };
  for (const char* const name : {"role", "groups"}) {
    if (object.is_object() && object.contains(name)) add(name, object[name]);
  }
  if (object.is_object() && object.contains("password")) shown["password"] = "(not shown)";
  return shown.dump(-1, ' ', false, json::error_handler_t::replace);
}

std::optional<std::string> QueryIn(const http::FormFields& fields) {
  for (const auto& [name, value] : fields) {
    if (name == "query" || name == "update") return value;
  }
  return std::nullopt;
}

// What was asked for, the same whether a query comes in the URL, in a form or as the body.
// `storage` holds it where it is no part of the request.
std::string_view TextOf(const http::Request& request, const http::FormFields& fields,
                        std::string* storage) {
  std::optional<std::string> found;
  // The bodies of a restore hold data, password hashes and keys, and its URLs say what it does.
  const bool in_url = request.body.empty() || IsRead(request.method) || request.path == "/restore";
  if (HasSecrets(request.path)) {
    found = WithoutSecrets(request.body);  // The URL may have a one-time code.
  } else if (in_url) {
    found = QueryIn(fields);
  } else if (http::Find(request.headers, "content-type").starts_with(kFormType)) {
    found = QueryIn(http::ParseForm(request.body).value_or(http::FormFields()));
  }
  if (!found) return in_url ? request.query : request.body;
  *storage = *std::move(found);
  return *storage;
}

}  // namespace

AuditTrail::AuditTrail(Env& env, NodeId self, AuditTrailOptions options, Shard& system,
                       ClusterMetadata& records, Logins& logins)
    : env_(env),
      self_(self),
      options_(std::move(options)),
      system_(system),
      records_(records),
      logins_(logins),
      alive_(std::make_shared<AuditTrail*>(this)) {}

Status AuditTrail::Start() {
  QR_ASSIGN_OR_RETURN(log_, AuditLog::Create(env_, self_, options_.log, this));
  log_->Start();
  return OkStatus();
}

bool AuditTrail::Counts(auth::Right right, std::string_view method,
                        const http::AnswerNotes& notes) const {
  if (IsRefusal(notes.status) || notes.changes || right == auth::kOpen) return true;
  if (right == auth::kSee) return false;
  return options_.of == AuditTrailOptions::Of::kAll ||
         (right != auth::kReadOrWrite && !IsRead(method));
}

bool AuditTrail::MustBegin(auth::Right right, const http::Request& request) const {
  if (!must()) return false;
  if (options_.of == AuditTrailOptions::Of::kAll && right != auth::kSee) return true;
  return !IsRead(request.method) &&
         !http::Find(request.headers, "content-type").starts_with("application/sparql-query");
}

AuditTrail::RecordPtr AuditTrail::Begin(const Path& path, const http::Request& request,
                                        http::ResponseWriter& writer) {
  const auth::Right right = RightFor(path, request.method);
  if (right == auth::kOpen && !LogsIn(request)) return nullptr;
  auto record = std::make_shared<Begun>();
  record->time = env_.clock().WallNow();
  record->node = self_;
  record->from = request.client;
  record->method = request.method;
  record->path = AuditedPathOf(request);
  record->right = auth::NameOf(right);
  record->must_begin = MustBegin(right, request);
  record->claimed = Logins::ClaimedName(request);
  const http::FormFields fields = http::ParseForm(request.query).value_or(http::FormFields());
  for (const auto& [name, value] : fields) {
    if (name == "graph") record->graphs.push_back(value);
    if (name == "default") record->graphs.emplace_back();
  }
  // Who gave whom which right is no use without its text.
  const bool data = IsOnData(right);
  std::string storage;
  record->SetText(TextOf(request, fields, &storage),
                  options_.text || !data ? audit::kTextBytesMax : 0);
  writer.OnDone([record, right, method = request.method,
                 alive = std::weak_ptr<AuditTrail*>(alive_)](const http::AnswerNotes& notes) {
    const auto self = alive.lock();
    // A record that says that a request has begun needs one with its outcome.
    if (self == nullptr || !(record->must_begin || (*self)->Counts(right, method, notes))) return;
    if (notes.status == 401) record->by.login = record->claimed;
    if (!notes.user.empty()) record->by.name = notes.user;
    if (record->graphs.empty()) record->graphs = notes.graphs;
    record->status = notes.status;
    record->rows = notes.rows;
    record->index = LogIndex(notes.log_index);
    record->reason = notes.reason;
    (*self)->log_->Write(*record);
  });
  return record;
}

Task<Status> AuditTrail::Admit(RecordPtr record, MonotonicTime deadline) {
  if (!record->must_begin) co_return OkStatus();
  QR_CO_RETURN_IF_ERROR(log_->CheckRoom());
  audit::Record begun = *record;
  const Status recorded = co_await log_->Record(std::move(begun), deadline);
  if (recorded.ok()) co_return recorded;
  co_return ResourceExhausted(
      "nothing was done: the audit log takes no record of it now; the node's log says why");
}

std::string AuditTrail::HeadsIn(const txn::RecordTable& records) {
  std::string lines;
  const auto& all = records.records();
  for (auto head = all.lower_bound(kAuditHeadRecords);
       head != all.end() && head->first.starts_with(kAuditHeadRecords); ++head)
    StrAppend(&lines, head->second, "\n");
  return lines;
}

Task<StatusOr<HeadKeeper::Kept>> AuditTrail::Read() {
  const MonotonicTime deadline = env_.clock().Now() + kKeepTimeout;
  const txn::RecordTable& all = system_.state().records();
  QR_CO_RETURN_IF_ERROR(co_await system_.Freshen(deadline));
  if (all.Find(kKeyRecord) == nullptr) {
    std::vector<txn::RecordChange> changes;
    changes.push_back(
        {std::string(kKeyRecord), logins_.Secret(audit::SigningKey::kSeedBytes), Fingerprint("")});
    const Status made = co_await records_.Change(std::move(changes), deadline);
    if (!made.ok() && !absl::IsAborted(made)) co_return made;  // Aborted: another node was first.
    QR_CO_RETURN_IF_ERROR(co_await system_.Freshen(deadline));
  }
  const std::string* const seed = all.Find(kKeyRecord);
  if (seed == nullptr) co_return Unavailable("the cluster has no key for audit logs yet");
  const std::string* const newest = all.Find(StrCat(kAuditHeadRecords, self_));
  co_return Kept{*seed, newest == nullptr ? std::string() : *newest};
}

Task<Status> AuditTrail::Keep(std::string head) {
  std::vector<txn::RecordChange> changes;
  changes.push_back({StrCat(kAuditHeadRecords, self_), std::move(head), std::nullopt});
  co_return co_await records_.Change(std::move(changes), env_.clock().Now() + kKeepTimeout);
}

}  // namespace quadraft::node

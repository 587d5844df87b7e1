#include "node/http/audit_trail.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>
#include <vector>

#include "core/audit/chain.h"
#include "core/audit/graph_set.h"
#include "net/http/percent.h"
#include "node/auth/graphdb_login.h"
#include "node/base/small_json.h"
#include "node/http/transaction_requests.h"

namespace quadraft::node {
namespace {

constexpr std::string_view kKeyRecord = "audit/key";
constexpr std::string_view kFormType = "application/x-www-form-urlencoded";
constexpr Duration kKeepTimeout = seconds(10);
// The record of a request that takes longer also says when it ended.
constexpr Duration kLongRequest = seconds(1);
// A request during which its user's rights change more often counts as having had all rights.
constexpr size_t kRightsOfRequestMax = 8;

bool IsRefusal(int status) { return status == 401 || status == 403; }
// A user without any right in a dataset is told that it does not exist.
bool IsKeptOutOfDataset(const AuditTrail::Begun& record, const http::AnswerNotes& notes) {
  return notes.status == 404 && !record.admitted;
}

// An error may quote a term of the data, which no erasure could remove from the log.
std::string WithoutTerms(std::string_view reason) {
  const size_t term = std::min(reason.find_first_of("<\""), reason.find("_:"));
  return StrCat(reason.substr(0, term), term == reason.npos ? "" : "...");
}

bool IsRead(std::string_view method) { return method == "GET" || method == "HEAD"; }

// Whether the body may have a password.
bool HasSecrets(std::string_view path) {
  return path == "/whoami" || path == "/whoami/code" || path == "/login" || IsGraphDbLogin(path) ||
         (path.starts_with("/users/") && path.find('/', 7) == std::string_view::npos);
}

bool NamesPersonalData(const AuditTrail::Begun& record) {
  return (record.bits & kAuditWithoutRequest) != 0;
}

// Returns true if a request may show quads to its client.
bool MayShowQuads(const AuditTrail::Begun& record) {
  return (record.bits & kAuditShowsQuads) != 0 ||
         (IsOnData(record.needed) && (record.bits & kAuditShowsNoQuads) == 0);
}

// This serves for handlers that do not say what they have read. The parameters of the URL are
// believed only where they restrict the answer.
std::string ReadableDuring(const AuditTrail::Begun& record, const std::vector<std::string>& noted) {
  const auto is_bare = [](const std::string& graph) { return !graph.starts_with('<'); };
  const bool filters = record.path == "/changes" && std::ranges::all_of(record.graphs, is_bare);
  std::vector<std::string> named = filters ? record.graphs : noted;
  std::replace(named.begin(), named.end(), std::string("default"), std::string());
  audit::GraphSet all;
  for (const Access::RightsPtr& rights : record.rights)
    all.Unite(audit::GraphSet::Readable(rights == nullptr ? nullptr : &rights->graphs, named));
  return all.Text();
}

// Returns nothing if the request may have written graphs that its handler does not know.
std::optional<std::string> WrittenBy(const http::AnswerNotes& notes) {
  const bool open = notes.status == 0 || (notes.status >= 500 && notes.status != 503);
  const bool done = notes.status < 400 && notes.rows.value_or(0) > 0;
  if (!notes.changes || !(open || done)) return std::string();
  if (notes.written || open || notes.graphs.size() != 1) return notes.written;
  return audit::GraphSet::Readable(nullptr, notes.graphs).Text();
}

// Logins (browser_login.h) are the only open paths whose requests are recorded.
bool LogsIn(const http::Request& request) {
  return (request.path == "/login" && request.method == "POST") || request.path == "/login/done" ||
         request.path == "/logout" || IsGraphDbLogin(request.path);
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
  // A partition plan has IRIs of the data, which an erasure could not remove from the log.
  const bool in_url = request.body.empty() || IsRead(request.method) ||
                      request.path == "/restore" || request.path == "/partitioner/change";
  if (HasSecrets(request.path)) {
    found = WithoutSecrets(request.body);  // The URL may have a one-time code.
  } else if (in_url) {
    found = QueryIn(fields);
  } else if (http::Find(request.headers, "content-type").starts_with(kFormType)) {
    found = QueryIn(http::ParseForm(request.body).value_or(http::FormFields()));
  }
  // The body alone would make a dry run look like the change itself.
  if (!in_url &&
      std::ranges::count(fields, std::pair<std::string, std::string>("dry-run", "true")) > 0)
    found = StrCat("dry-run=true\n", found ? *found : request.body);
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
  record->needed = right;
  record->bits = OperationOf(path, request.method)->audit;
  record->tls = request.secure;
  record->by.purpose = http::Find(request.headers, auth::kPurposeHeader);
  record->by.dataset = http::Find(request.headers, auth::kDatasetHeader);
  if (!NamesPersonalData(*record)) {
    const http::FormFields fields = http::ParseForm(request.query).value_or(http::FormFields());
    for (const auto& [name, value] : fields) {
      if (name == "graph") record->graphs.push_back(value);
      if (name == "default") record->graphs.emplace_back();
    }
    // Who gave whom which right is no use without its text.
    std::string storage;
    record->SetText(TextOf(request, fields, &storage),
                    options_.text || !IsOnData(right) ? audit::kTextBytesMax : 0);
  }
  const uint64_t number = ++requests_;
  if (MayShowQuads(*record)) under_way_.emplace(number, record);
  // With `--audit changes` the records of queries are dropped, so their graphs are not needed.
  writer.notes().audited = options_.of == AuditTrailOptions::Of::kAll;
  writer.OnDone(
      [record, number, alive = std::weak_ptr<AuditTrail*>(alive_)](const http::AnswerNotes& notes) {
        const auto self = alive.lock();
        if (self == nullptr) return;
        (*self)->under_way_.erase(number);
        // A record that says that a request has begun needs one with its outcome.
        if (record->must_begin || IsKeptOutOfDataset(*record, notes) ||
            (*self)->Counts(record->needed, record->method, notes))
          (*self)->Finish(*record, notes);
      });
  return record;
}

void AuditTrail::Identify(Begun& record, const PrincipalPtr& by) {
  if (by != nullptr) {
    std::string purpose = std::move(record.by.purpose);
    record.by = *by;
    record.by.purpose = std::move(purpose);
  }
  NoteRights(record);
}

void AuditTrail::NoteRights(Begun& record) {
  if (!MayShowQuads(record)) return;
  Access::RightsPtr rights;
  if (access_ != nullptr && !record.by.name.empty()) rights = access_->RightsOf(record.by);
  if (!record.rights.empty()) {
    const Access::RightsPtr& last = record.rights.back();
    if (last == nullptr || last == rights) return;
    if (rights != nullptr && last->graphs.grants() == rights->graphs.grants()) return;
  }
  record.rights.push_back(record.rights.size() < kRightsOfRequestMax ? std::move(rights) : nullptr);
}

void AuditTrail::FollowRights() {
  for (const auto& [number, request] : under_way_) {
    if (const RecordPtr record = request.lock(); record != nullptr && record->admitted)
      NoteRights(*record);
  }
}

void AuditTrail::Finish(Begun& record, const http::AnswerNotes& notes) {
  if (notes.status == 401) record.by.login = record.claimed;
  if (!notes.user.empty()) record.by.name = notes.user;
  record.read = notes.read;
  if (!record.read && record.admitted && MayShowQuads(record)) {
    NoteRights(record);
    record.read = ReadableDuring(record, notes.graphs);
  }
  if (IsOnData(record.needed)) {
    if (!record.read || (notes.status >= 400 && notes.status < 500)) record.read = "";
    record.written = WrittenBy(notes);
  }
  if (!notes.graphs.empty() && !NamesPersonalData(record)) record.graphs = notes.graphs;
  if (!notes.text.empty()) record.SetText(notes.text, audit::kTextBytesMax);
  record.status = notes.status;
  record.rows = notes.rows;
  record.index = LogIndex(notes.log_index);
  // A refusal for lack of a right names only a graph, which the record has in any case.
  const bool hides_terms = NamesPersonalData(record) || (IsOnData(record.needed) && !options_.text);
  record.reason =
      hides_terms && !IsRefusal(notes.status) ? WithoutTerms(notes.reason) : notes.reason;
  const WallTime now = env_.clock().WallNow();
  if (microseconds(now.unix_us - record.time.unix_us) > kLongRequest) record.ended = now;
  log_->Write(record);
}

std::vector<audit::Record> AuditTrail::UnderWay() const {
  std::vector<audit::Record> records;
  const WallTime now = env_.clock().WallNow();
  for (const auto& [number, request] : under_way_) {
    const RecordPtr begun = request.lock();
    if (begun == nullptr || !begun->admitted ||
        microseconds(now.unix_us - begun->time.unix_us) <= kLongRequest)
      continue;
    audit::Record& record = records.emplace_back(*begun);
    record.read = ReadableDuring(*begun, {});
    record.ended = now;
  }
  return records;
}

Task<Status> AuditTrail::Admit(RecordPtr record, MonotonicTime deadline) {
  record->admitted = true;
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

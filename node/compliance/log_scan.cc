#include "node/compliance/log_scan.h"

#include <algorithm>
#include <cstdint>
#include <initializer_list>
#include <nlohmann/json.hpp>
#include <utility>

#include "core/audit/graph_set.h"
#include "core/auth/roles.h"
#include "net/http/percent.h"
#include "node/auth/owner_name.h"

namespace quadraft::node {

// The members of one record. A member that is missing or of another type is empty or zero.
struct LogScan::Fields {
  using Answer = audit::GraphSet::Answer;

  std::string Text(const char* name) const {
    const auto found = object.find(name);
    return found != object.end() && found->is_string() ? found->get<std::string>() : std::string();
  }
  uint64_t Number(const char* name) const {
    const auto found = object.find(name);
    return found != object.end() && found->is_number_unsigned() ? found->get<uint64_t>() : 0;
  }
  std::optional<std::vector<std::string>> List(const char* name) const {
    const auto found = object.find(name);
    if (found == object.end() || !found->is_array()) return std::nullopt;
    std::vector<std::string> texts;
    for (const nlohmann::json& text : *found) {
      if (text.is_string()) texts.push_back(text.get<std::string>());
    }
    return texts;
  }

  std::string User() const {
    const auth::Principal by{.name = Text("user"), .proof = Text("proof"), .limit = Text("limit")};
    return ShownOwner(OwnerNameOf(&by));
  }
  bool IsGet() const { return Text("method") == "GET" || Text("method") == "HEAD"; }
  bool HasRight(auth::Right right) const { return Text("right") == auth::NameOf(right); }
  bool IsOnData() const {
    return HasRight(auth::kReadData) || HasRight(auth::kWriteData) || HasRight(auth::kReadOrWrite);
  }
  // Returns true if the record does not tell whether the request was done.
  bool IsOpen() const {
    const uint64_t status = Number("status");
    return status == 0 || (status >= 500 && status != 503);
  }
  bool HasFailed() const { return Number("status") >= 400 && !IsOpen(); }

  // Says whether the request names `graph`. One that names none may concern any.
  Answer Names(std::string_view graph) const {
    const auto named = List("graphs");
    if (!named) return Answer::kPerhaps;
    const auto is_cut = [](const std::string& name) { return name.ends_with("..."); };
    const Answer listed = audit::GraphSet::FromEntries(*named).Has(graph);
    if (listed != Answer::kNo) return listed;
    return Number("graphs_more") > 0 || std::ranges::any_of(*named, is_cut) ? Answer::kPerhaps
                                                                            : Answer::kNo;
  }
  // The name of `ds` is empty.
  bool IsIn(std::string_view dataset) const;
  Answer Reads(std::string_view graph) const;
  Answer Changes(std::string_view graph) const;

  nlohmann::json object;
};

namespace {

using ScanAnswer = audit::GraphSet::Answer;

bool BeginsWithAny(std::string_view text, std::initializer_list<std::string_view> prefixes) {
  return std::ranges::any_of(prefixes,
                             [text](std::string_view prefix) { return text.starts_with(prefix); });
}

ScanAnswer AtMostPerhaps(ScanAnswer answer) { return std::min(answer, ScanAnswer::kPerhaps); }

audit::Verifier::Options VerifierOptionsOf(const proto::ScanQuestion& question) {
  audit::Verifier::Options options;
  if (auto head = audit::Head::Parse(question.head()); head.ok()) {
    options.keys = {head->key};
    options.known = {*std::move(head)};
  }
  return options;
}

// Returns the section of the report that lists a request, or "" if none does.
std::string_view SectionOf(std::string_view right, std::string_view path) {
  if (right == "erase" || BeginsWithAny(path, {"/erasures", "/expir", "/compact"}))
    return kErasuresSection;
  if (right == "keys" || BeginsWithAny(path, {"/keys", "/settings/encryption"}))
    return kKeysSection;
  if (right == "tls" || BeginsWithAny(path, {"/settings/tls-", "/settings/peer-"}))
    return kTlsSection;
  if (BeginsWithAny(path, {"/users/", "/groups/", "/tokens/", "/logins/", "/settings/auth"}))
    return kGrantsSection;
  return {};
}

// A revocation has its grant in the query string.
std::string GrantTextIn(std::string text) {
  if (text.starts_with("grant=")) {
    const http::FormFields fields = http::ParseForm(text).value_or(http::FormFields());
    if (fields.size() == 1) text = fields.front().second;
  }
  while (text.ends_with('\n') || text.ends_with('\r')) text.pop_back();
  return text;
}

}  // namespace

bool GrantConcerns(auth::Grant grant, std::string_view graph) {
  grant.deny = false;
  grant.actions = auth::kRead;
  return auth::GraphRights({std::move(grant)}).Judge(auth::kRead, graph).allowed;
}

bool LogScan::Fields::IsIn(std::string_view dataset) const {
  constexpr std::string_view kLimit = " in the dataset ";
  const std::string path = Text("path");
  if (path == "/backup" || path.starts_with("/backup/") || path == "/restore") return true;
  if (path != "/export") return Text("dataset") == dataset;
  const std::string text = Text("text");
  return text.find(kLimit) == std::string::npos ||
         text.ends_with(StrCat(kLimit, dataset.empty() ? "ds" : dataset));
}

ScanAnswer LogScan::Fields::Reads(std::string_view graph) const {
  if (HasFailed()) return Answer::kNo;
  if (const auto read = List("read")) {
    const Answer has = audit::GraphSet::FromEntries(*read).Has(graph);
    return Number("status") >= 500 ? AtMostPerhaps(has) : has;
  }
  const std::string path = Text("path");
  // A backup holds every graph.
  if (path == "/backup" || path == "/backup/log" || path == "/backup/ranges")
    return IsOpen() ? Answer::kPerhaps : Answer::kYes;
  return IsOnData() ? AtMostPerhaps(Names(graph)) : Answer::kNo;
}

ScanAnswer LogScan::Fields::Changes(std::string_view graph) const {
  if (HasFailed()) return Answer::kNo;
  if (const auto written = List("written")) {
    const Answer has = audit::GraphSet::FromEntries(*written).Has(graph);
    return IsOpen() ? AtMostPerhaps(has) : has;
  }
  if (IsGet() || (!IsOpen() && Number("index") == 0)) return Answer::kNo;
  if (Text("path") == "/restore") return Answer::kPerhaps;
  const bool may_write = HasRight(auth::kWriteData) || HasRight(auth::kReadOrWrite);
  return may_write ? AtMostPerhaps(Names(graph)) : Answer::kNo;
}

LogScan::LogScan(const proto::ScanQuestion& question, NodeId node)
    : question_(question),
      node_(node),
      since_(audit::TimeText(WallTime{question.since_us()})),
      until_(audit::TimeText(WallTime{question.until_us()})),
      verifier_(VerifierOptionsOf(question)) {}

void LogScan::BeginFile(const std::string& name) {
  verifier_.BeginFile(name);
  partial_.clear();
  const std::optional<audit::FileName> file = audit::FileName::Parse(name);
  if (std::exchange(has_file_, true) || !file || file->first == 1) return;
  AddGap("its older files have been removed (audit-days)", {},
         StrCat(file->day, "T00:00:00.000000Z"));
}

void LogScan::Feed(std::string_view bytes) {
  verifier_.Feed(bytes);
  while (!bytes.empty()) {
    const size_t end = bytes.find('\n');
    // A line that is too long is no record, and the verifier says so.
    if (partial_.size() <= audit::kLineBytesMax) partial_ += bytes.substr(0, end);
    if (end == std::string_view::npos) return;
    OnLine(partial_);
    partial_.clear();
    bytes.remove_prefix(end + 1);
  }
}

void LogScan::AddUnderWay(const audit::Record& record) {
  OnLine(StrCat("{", audit::Members(record).text(), "}"));
}

void LogScan::OnLine(std::string_view line) {
  // Most lines lie outside the period, and need not be parsed.
  constexpr std::string_view kRequestTime = R"("event":"request","time":")";
  if (const size_t at = line.find(kRequestTime); at != std::string_view::npos) {
    const std::string_view time = line.substr(at + kRequestTime.size(), since_.size());
    if (time >= until_ || (time < since_ && line.find(R"("ended":")") == line.npos)) return;
  }
  const Fields record{nlohmann::json::parse(line, nullptr, /*allow_exceptions=*/false)};
  if (!record.object.is_object()) return;
  const std::string event = record.Text("event"), time = record.Text("time");
  if (event == audit::kRequestEvent && std::max(time, record.Text("ended")) >= since_) {
    OnRequest(record);
  } else if (event == audit::kMissingEvent) {
    AddGap(
        StrCat(record.Number("requests"), " requests have no record, because the disk took none"),
        record.Text("since"), record.Text("until"));
  } else if (event == audit::kMendedEvent) {
    AddGap("a crash before this time has cut off the last records", time, time);
  }
}

void LogScan::OnRequest(const Fields& record) {
  std::string key = StrCat(record.Text("time"), " ", record.Text("from"), " ", record.Text("path"));
  Uses uses = UsesOf(record);
  if (record.Number("status") != 0) {
    begun_.erase(key);
    AddEventOf(record);
  }
  if (record.Number("status") == 0 && !uses.empty() && begun_.size() < kBegunMax) {
    begun_.emplace(std::move(key), std::move(uses));
    return;
  }
  for (const proto::AuditReport::Use& use : uses) sum_.AddUse(use);
}

LogScan::Uses LogScan::UsesOf(const Fields& record) const {
  Uses uses;
  if (!record.IsIn(question_.dataset())) return uses;
  const auto add = [&](std::string_view action, ScanAnswer answer) {
    if (answer == ScanAnswer::kNo) return;
    proto::AuditReport::Use& use = uses.emplace_back();
    use.set_user(record.User());
    use.set_purpose(record.Text("purpose"));
    use.set_action(std::string(action));
    use.set_certain(answer == ScanAnswer::kYes);
    use.set_requests(1);
    const bool has_client = record.Text("from") != "saga" && record.Text("from") != "node";
    use.set_without_tls(has_client && record.Text("over") != "tls" ? 1 : 0);
    use.set_first(record.Text("time"));
    use.set_last(std::max(record.Text("time"), record.Text("ended")));
  };
  const std::string& graph = question_.graph();
  if (!question_.only_changes()) add(kReadAction, record.Reads(graph));
  // An update that inserts only what is there already has changed nothing.
  const bool idle = record.object.contains("rows") && record.Number("rows") == 0;
  if (!idle || record.IsOpen()) add(kChangedAction, record.Changes(graph));
  // Many requests are refused before their text is read, and those concern no graph in particular.
  const bool refused =
      record.Number("status") == 403 || record.Text("reason").starts_with("there is no dataset");
  if (refused && record.IsOnData() && record.Names(graph) == ScanAnswer::kYes)
    add(kRefusedAction, ScanAnswer::kYes);
  return uses;
}

void LogScan::AddEventOf(const Fields& record) {
  const std::string path = record.Text("path");
  const std::string_view section = SectionOf(record.Text("right"), path);
  if (section.empty() || record.IsGet() || record.HasFailed() ||
      record.Names(question_.graph()) == ScanAnswer::kNo)
    return;
  if (path == "/expiry" && !record.IsIn(question_.dataset())) return;
  std::string text = record.Text("text");
  if (section == kGrantsSection && path.ends_with("/grants")) {
    text = GrantTextIn(std::move(text));
    const StatusOr<auth::Grant> grant = auth::Grant::Parse(text);
    if (grant.ok() && !GrantConcerns(*grant, question_.graph())) return;
  }
  std::string what = StrCat(record.Text("method"), " ", path);
  for (const std::string& more : {text, record.Text("reason")}) {
    if (!more.empty()) StrAppend(&what, ": ", more);
  }
  if (what.size() > kEventBytesMax) what = StrCat(what.substr(0, kEventBytesMax), "...");
  if (record.IsOpen()) what += " (the outcome is unknown)";
  proto::AuditReport::Event event;
  event.set_section(std::string(section));
  event.set_time(record.Text("time"));
  event.set_node(node_.value());
  event.set_user(record.User());
  event.set_what(std::move(what));
  sum_.AddEvent(std::move(event));
}

void LogScan::AddGap(std::string_view why, std::string since, std::string until) {
  if (since >= until_ || (!until.empty() && until < since_)) return;
  if (until == since_ && since != until) return;
  if (since < since_) since.clear();
  if (until > until_) until.clear();
  sum_.AddGap(node_, why, std::move(since), std::move(until));
}

proto::AuditReport LogScan::Finish(proto::AuditReport::Node node) {
  for (const auto& [key, uses] : begun_) {
    for (const proto::AuditReport::Use& use : uses) sum_.AddUse(use);
  }
  const audit::Verifier::Report chain = verifier_.Finish();
  if (chain.bad) AddGap(StrCat("its log fails the verification: ", chain.bad->Text()));
  node.set_id(node_.value());
  node.set_records(chain.records);
  node.set_verified(!chain.bad);
  sum_.AddNode(std::move(node));
  return sum_.Take();
}

}  // namespace quadraft::node

#include "core/auth/grants.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <utility>

#include "core/rdf/dataset_graph.h"

namespace quadraft::auth {
namespace {

constexpr std::array<std::pair<Action, std::string_view>, 4> kActions = {
    {{kRead, "read"}, {kInsert, "insert"}, {kDelete, "delete"}, {kManage, "manage"}}};
constexpr std::array<std::pair<Grant::Scope, std::string_view>, 4> kScopes = {
    {{Grant::Scope::kDataset, "dataset"},
     {Grant::Scope::kDefaultGraph, "default"},
     {Grant::Scope::kGraph, "graph"},
     {Grant::Scope::kPrefix, "prefix"}}};

std::string_view TakeWord(std::string_view* text) {
  const size_t end = std::min(text->find(' '), text->size());
  const std::string_view word = text->substr(0, end);
  text->remove_prefix(std::min(end + 1, text->size()));
  return word;
}

bool HasIri(Grant::Scope scope) {
  return scope == Grant::Scope::kGraph || scope == Grant::Scope::kPrefix;
}

StatusOr<uint8_t> ParseActions(std::string_view names) {
  uint8_t actions = 0;
  while (!names.empty()) {
    const size_t end = std::min(names.find(','), names.size());
    const std::string_view name = names.substr(0, end);
    const auto* const found = std::find_if(kActions.begin(), kActions.end(),
                                           [&](const auto& row) { return row.second == name; });
    if (found == kActions.end())
      return InvalidArgument("'", name, "' is not a right on data: read, insert, delete or manage");
    actions |= found->first;
    names.remove_prefix(std::min(end + 1, names.size()));
  }
  if (actions == 0)
    return InvalidArgument("a grant names at least one of read, insert, delete and manage");
  return actions;
}

bool Covers(const Grant& grant, std::string_view graph) {
  switch (grant.scope) {
    case Grant::Scope::kDataset:
      return true;
    case Grant::Scope::kDefaultGraph:
      return graph == GraphRights::kDefaultGraph;
    case Grant::Scope::kGraph:
      return graph == grant.iri;
    case Grant::Scope::kPrefix:
      return graph != GraphRights::kDefaultGraph && graph.starts_with(grant.iri);
    case Grant::Scope::kStoredIn:
      break;
  }
  return false;
}

// Whoever manages may do the rest, too. Who is denied to manage may still read.
bool Speaks(const Grant& grant, Action action) {
  return (grant.actions & (grant.deny ? action : action | kManage)) != 0;
}

// Reads "for PURPOSE", "until TIME" and "in DATASET", and returns the word that follows them.
StatusOr<std::string_view> TakeLimits(std::string_view* text, Grant* grant) {
  std::string_view word = TakeWord(text);
  if (word == "for") {
    if (grant->deny)
      return InvalidArgument("a denial has no purpose, because a client could state another one");
    grant->purpose = TakeWord(text);
    QR_RETURN_IF_ERROR(CheckPurpose(grant->purpose));
    word = TakeWord(text);
  }
  if (word == "until") {
    const std::string_view time = TakeWord(text);
    grant->until = ParseUtc(time).value_or(0);
    if (grant->until == 0)
      return InvalidArgument("'", time, "' is not a time such as 2027-01-05T10:00:00Z");
    word = TakeWord(text);
  }
  if (word == "in") {
    const std::string_view dataset = TakeWord(text);
    if (dataset != kAllDatasets) QR_RETURN_IF_ERROR(CheckDatasetName(dataset));
    if (dataset != rdf::kFirstDataset) grant->dataset = dataset;
    word = TakeWord(text);
  }
  return word;
}

std::string TwoDigits(int64_t number) { return StrCat(number < 10 ? "0" : "", number); }

}  // namespace

Status CheckPurpose(std::string_view purpose) {
  // A proxy may join two headers with a comma.
  const bool plain = std::all_of(purpose.begin(), purpose.end(), [](char c) {
    return c > ' ' && c <= '~' && c != ',' && c != '"' && c != '\\';
  });
  if (plain && !purpose.empty() && purpose.size() <= kPurposeBytesMax) return OkStatus();
  return InvalidArgument("a purpose is one word or IRI of 1 to ", kPurposeBytesMax,
                         " ASCII characters, without spaces, commas, quotes and backslashes");
}

Status CheckDatasetName(std::string_view name) {
  const auto is_plain = [](char c) {
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
  };
  const auto is_allowed = [&](char c) { return is_plain(c) || c == '_' || c == '-' || c == '.'; };
  if (!name.empty() && name.size() <= kDatasetNameBytesMax && is_plain(name.front()) &&
      std::ranges::all_of(name, is_allowed))
    return OkStatus();
  return InvalidArgument("the name of a dataset has 1 to ", kDatasetNameBytesMax,
                         " ASCII letters, digits, '_', '-' and '.', and begins with a letter or a "
                         "digit");
}

std::string UtcText(uint64_t unix_s) {
  const std::chrono::sys_seconds instant{std::chrono::seconds(static_cast<int64_t>(unix_s))};
  const auto midnight = std::chrono::floor<std::chrono::days>(instant);
  const std::chrono::year_month_day date(midnight);
  const std::chrono::hh_mm_ss clock(instant - midnight);
  return StrCat(static_cast<int>(date.year()), "-", TwoDigits(static_cast<unsigned>(date.month())),
                "-", TwoDigits(static_cast<unsigned>(date.day())), "T",
                TwoDigits(clock.hours().count()), ":", TwoDigits(clock.minutes().count()), ":",
                TwoDigits(clock.seconds().count()), "Z");
}

std::optional<uint64_t> ParseUtc(std::string_view text) {
  constexpr std::string_view kShape = "0000-00-00T00:00:00Z";
  constexpr size_t kDayBytes = 10, kMinuteBytes = 16;
  std::string whole(text);
  if (text.size() == kDayBytes) whole += kShape.substr(kDayBytes);
  if (text.size() == kMinuteBytes + 1) whole.insert(kMinuteBytes, ":00");
  if (whole.size() != kShape.size()) return std::nullopt;
  for (size_t i = 0; i < whole.size(); ++i) {
    if (kShape[i] == '0' ? whole[i] < '0' || whole[i] > '9' : whole[i] != kShape[i])
      return std::nullopt;
  }
  const auto two = [&whole](size_t at) { return 10 * (whole[at] - '0') + (whole[at + 1] - '0'); };
  const int year = 100 * two(0) + two(2);
  const std::chrono::year_month_day date{std::chrono::year(year),
                                         std::chrono::month(static_cast<unsigned>(two(5))),
                                         std::chrono::day(static_cast<unsigned>(two(8)))};
  if (!date.ok() || year < 1970 || two(11) > 23 || two(14) > 59 || two(17) > 59)
    return std::nullopt;
  const std::chrono::sys_seconds time = std::chrono::sys_days(date) + std::chrono::hours(two(11)) +
                                        std::chrono::minutes(two(14)) +
                                        std::chrono::seconds(two(17));
  return static_cast<uint64_t>(time.time_since_epoch().count());
}

std::string_view NameOf(Action action) {
  for (const auto& [known, name] : kActions) {
    if (known == action) return name;
  }
  return "";
}

StatusOr<Grant> Grant::Parse(std::string_view text) {
  Grant grant;
  const std::string_view verdict = TakeWord(&text);
  if (verdict != "allow" && verdict != "deny")
    return InvalidArgument("a grant begins with allow or deny, not with '", verdict, "'");
  grant.deny = verdict == "deny";
  QR_ASSIGN_OR_RETURN(grant.actions, ParseActions(TakeWord(&text)));
  QR_ASSIGN_OR_RETURN(const std::string_view scope, TakeLimits(&text, &grant));
  const auto* const found = std::find_if(kScopes.begin(), kScopes.end(),
                                         [&](const auto& row) { return row.second == scope; });
  if (found == kScopes.end())
    return InvalidArgument("a grant is on dataset, default, graph IRI or prefix IRI, not on '",
                           scope, "'");
  grant.scope = found->first;
  if (HasIri(grant.scope) == text.empty())
    return InvalidArgument(text.empty() ? "the IRI is missing after " : "nothing may follow ",
                           scope);
  grant.iri = text;
  return grant;
}

std::string Grant::Text() const {
  std::string text = deny ? "deny " : "allow ";
  std::string_view comma;
  for (const auto& [action, name] : kActions) {
    if ((actions & action) == 0) continue;
    StrAppend(&text, comma, name);
    comma = ",";
  }
  if (!purpose.empty()) StrAppend(&text, " for ", purpose);
  if (until != 0) StrAppend(&text, " until ", UtcText(until));
  if (!dataset.empty()) StrAppend(&text, " in ", dataset);
  for (const auto& [known, name] : kScopes) {
    if (known == scope) StrAppend(&text, " ", name);
  }
  return HasIri(scope) ? StrCat(text, " ", iri) : text;
}

bool Grant::SameButForEnd(const Grant& other) const {
  return deny == other.deny && actions == other.actions && scope == other.scope &&
         iri == other.iri && purpose == other.purpose && dataset == other.dataset;
}

GraphRights::GraphRights(std::vector<Grant> grants) : grants_(std::move(grants)) {
  if (grants_.empty() || grants_.back().scope != Grant::Scope::kStoredIn) return;
  dataset_ = std::move(grants_.back().iri);
  grants_.pop_back();
}

std::vector<Grant> GraphRights::ForShards() const {
  std::vector<Grant> all = grants_;
  if (dataset_) all.push_back({.scope = Grant::Scope::kStoredIn, .iri = *dataset_});
  return all;
}

GraphRights::Verdict GraphRights::Judge(Action action, std::string_view graph) const {
  Verdict verdict;
  for (const Grant& grant : grants_) {
    if (!Speaks(grant, action) || !Covers(grant, graph)) continue;
    if (grant.deny) return {false, &grant};
    if (!verdict.allowed) verdict = {true, &grant};
  }
  return verdict;
}

bool GraphRights::Everywhere(Action action) const {
  bool all = false;
  for (const Grant& grant : grants_) {
    if (!Speaks(grant, action)) continue;
    if (grant.deny) return false;
    all |= grant.scope == Grant::Scope::kDataset;
  }
  return all;
}

bool GraphRights::Anywhere(Action action) const {
  bool some = false;
  for (const Grant& grant : grants_) {
    if (!Speaks(grant, action)) continue;
    if (grant.deny && grant.scope == Grant::Scope::kDataset) return false;
    some |= !grant.deny;
  }
  return some;
}

bool GraphRights::ReadsWhereverItWrites() const {
  const auto blind = [this](std::string_view graph) {
    return !Judge(kRead, graph).allowed &&
           (Judge(kInsert, graph).allowed || Judge(kDelete, graph).allowed);
  };
  // The grants divide the graphs into classes, and one graph of each class is tried. No IRI has a
  // space, so a prefix with a space stands for the graphs that no narrower grant covers.
  if (blind(kDefaultGraph) || blind(" ")) return false;
  return std::none_of(grants_.begin(), grants_.end(), [&blind](const Grant& grant) {
    return HasIri(grant.scope) &&
           blind(grant.scope == Grant::Scope::kPrefix ? grant.iri + " " : grant.iri);
  });
}

}  // namespace quadraft::auth

#include "sim/everything/features.h"

#include <iterator>

#include "absl/strings/str_split.h"
#include "core/base/strings.h"

namespace quadraft::sim::everything {
namespace {

constexpr std::string_view kSucceeded = "succeeded:";

constexpr FeatureRow kFeatureRows[] = {
    {"with.logins", "1: users come and go, and their grants change"},
    {"with.datasets", "1: further datasets are created, used and dropped"},
    {"with.sessions", "1: updates and commits are repeated in sessions"},
    {"with.transactions", "1: clients use transactions over several requests"},
    {"with.bursts", "1: bursts of updates share commits"},
    {"with.shapes", "1: shapes are stored and dropped"},
    {"with.inference", "1: the entailment of the datasets changes"},
    {"with.search", "1: clients search text, with and without an index"},
    {"with.past", "1: clients read the past, and diffs"},
    {"with.feed", "1: clients mirror the change feed, and a named feed comes and goes"},
    {"with.live", "1: clients follow live queries"},
    {"with.triggers", "1: a trigger starts a saga for each value of a counter"},
    {"with.ledger", "1: a ledger covers two graphs"},
    {"with.erasure", "1: subjects and graphs are erased"},
    {"with.expiry", "1: graphs expire"},
    {"with.audit", "1: the nodes record each change before they make it"},
    {"with.backups", "1: increments are taken, and restored at drawn moments"},
    {"with.stale", "1: clients read with max-staleness, or from one replica"},
    {"with.sagas", "1: sagas call a service that loses and repeats calls, and are cancelled"},
    {"with.upgrade",
     "1: the nodes speak the last release's protocol until a rolling upgrade, which is finalized"},
    {"with.purge", "1: no node stays broken, and a last erasure must leave no trace on any disk"},
    {"with.mergeable", "1: clients also write a mergeable graph"},
    {"with.recovery", "1: the restored cluster loses a shard's majority just after an erasure"},
    {"with.prefixes", "1: stored prefixes change, and queries and updates rely on them"},
    {"with.summaries", "1: clients read the VoID summary and the service description"},
    {"with.batched", "1: updates run in batches, and some are removed on the way"},
    {"with.keys", "1: key indexes come and go, and clients look their keys up"},
    {"with.encryption", ""},
    {"with.elastic", ""},
};
static_assert(std::size(kFeatureRows) == kFeatureCount);

std::string NameOf(size_t feature) {
  return std::string(RowOf(feature).setting.substr(std::string_view("with.").size()));
}

}  // namespace

const FeatureRow& RowOf(size_t feature) { return kFeatureRows[feature]; }

std::string SucceededText(const Features& features) {
  std::string text(kSucceeded);
  for (size_t i = 0; i < features.size(); ++i) {
    if (features[i]) StrAppend(&text, " ", NameOf(i));
  }
  return text;
}

void PairTally::Add(std::string_view summary) {
  const size_t at = summary.find(kSucceeded);
  if (at == summary.npos) return;
  ++runs_;
  const std::vector<std::string> names = absl::StrSplit(std::string(summary.substr(at)), ' ');
  for (const std::string& one : names) {
    for (const std::string& other : names) pairs_.emplace(one, other);
  }
}

std::vector<std::string> PairTally::Missing() const {
  std::vector<std::string> missing;
  for (size_t one = 0; one < kFeatureCount; ++one) {
    for (size_t other = one + 1; other < kFeatureCount; ++other) {
      if (!pairs_.contains({NameOf(one), NameOf(other)}))
        missing.push_back(StrCat(NameOf(one), "+", NameOf(other)));
    }
  }
  return missing;
}

}  // namespace quadraft::sim::everything

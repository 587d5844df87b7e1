#include "node/cluster/state_kinds.h"

#include <algorithm>
#include <iterator>

#include "core/base/check.h"
#include "node/cluster/dataset_records.h"

namespace quadraft::node {
namespace {
// Sources share compilation units, so the short names need a namespace of their own.
namespace state_table {

using enum Holder;
using enum StateKind::Updates;
using enum StateKind::Reach;
using enum StateKind::Owner;
using enum StateKind::Secrecy;
constexpr auto Record = StateKind::Record;
constexpr auto Graph = StateKind::Graph;

constexpr StateKind kUnknownRecord = Record("", kRights, kAnyRestore, kCluster, kSecret, kNoTerms);

constexpr StateKind kRows[] = {
    // A running cluster keeps its own identity, and the keys with which its nodes sign and seal.
    Record("cluster", kRights, kNewFolder, kCluster, kOpen, kNoTerms),
    Record("formats", kRights, kNewFolder, kCluster, kOpen, kNoTerms),
    Record("auth/key", kRights, kNewFolder, kCluster, kSecret, kNoTerms),
    Record("keys/rotation", kUnaffected, kNewFolder, kCluster, kOpen, kNoTerms),
    Record("setting/encryption", kRights, kNewFolder, kCluster, kOpen, kNoTerms),
    Record("audit/key", kUnaffected, kNewFolder, kCluster, kSecret, kNoTerms),
    Record("audit/", kUnaffected, kNewFolder, kCluster, kOpen, kNoTerms),
    Record("alert/", kUnaffected, kNewFolder, kCluster, kOpen, kNoTerms),
    // These describe one cluster's machines. Without them a backup fits a cluster of any size.
    Record("placement/", kUnaffected, kThisCluster, kCluster, kOpen, kPlacement),
    Record("setting/replicas", kRights, kThisCluster, kCluster, kOpen, kNoTerms),
    // Only a shard that a change of the partitioner fills has these.
    Record("import/", kRights, kAnyRestore, kCluster, kOpen, kNoTerms),
    // A restored node has no audit log, so an old head would make its chain look broken.
    Record("audit/head/", kUnaffected, kThisCluster, kCluster, kOpen, kNoTerms),
    // These name versions that a backup lacks. Only increments carry the versions of records.
    Record("backup/hold/", kUnaffected, kThisCluster, kCluster, kOpen, kNoTerms),
    Record("history/", kUnaffected, kThisCluster, kCluster, kOpen, kNoTerms),
    Record("record-version/", kUnaffected, kThisCluster, kCluster, kSecret, kRecordVersions),

    Record("backup/last", kUnaffected, kAnyRestore, kCluster, kOpen, kNoTerms),
    Record("silence/", kUnaffected, kAnyRestore, kCluster, kOpen, kNoTerms),
    Record("setting/", kRights, kAnyRestore, kCluster, kOpen, kAdministrator),
    Record("setting/enforce-shapes", kRights, kExactMoment, kCluster, kOpen, kNoTerms),
    Record("setting/entailment", kRights, kExactMoment, kCluster, kOpen, kNoTerms),
    Record("setting/union-default-graph", kRights, kExactMoment, kCluster, kOpen, kNoTerms),

    Record("auth/admin-added", kRights, kAnyRestore, kCluster, kOpen, kNoTerms),
    Record("user/", kRights, kAnyRestore, kCluster, kSecret, kAdministrator),
    Record("token/", kRights, kAnyRestore, kCluster, kSecret, kAdministrator),
    Record("group/", kRights, kAnyRestore, kCluster, kOpen, kAdministrator),
    Record("role/", kRights, kAnyRestore, kCluster, kOpen, kAdministrator),
    // A restore must not revive a browser's login.
    Record("login/", kRights, kThisCluster, kCluster, kSecret, kNoTerms),

    Record("datasets", kRights, kExactMoment, kCluster, kOpen, kNoTerms),
    Record("dataset/named/", kRights, kExactMoment, kCluster, kOpen, kNoTerms),
    Record("dataset/start/", kUnaffected, kThisCluster, kDataset, kOpen, kNoTerms),
    Record("dropped-dataset/", kRights, kExactMoment, kCluster, kOpen, kDatasets),
    // Prefixes and indexes have one folder for `ds`, and another for the further datasets.
    Record("prefix/", kUnaffected, kExactMoment, kDataset, kOpen, kAdministrator),
    Record("dataset/prefix/", kUnaffected, kExactMoment, kDataset, kOpen, kAdministrator),
    Record("index/named/", kUnaffected, kExactMoment, kDataset, kOpen, kAdministrator),
    Record("index/of/", kUnaffected, kExactMoment, kDataset, kOpen, kAdministrator),
    Record("index/last", kUnaffected, kExactMoment, kCluster, kOpen, kNoTerms),

    Record("shapes/enforced", kRights, kExactMoment, kCluster, kOpen, kNoTerms),
    // A digest has a timestamp of one cluster. RemovalsOfUnportable keeps those without one.
    Record("shapes/digest/", kUnaffected, kThisCluster, kDataset, kOpen, kNoTerms),
    // A restored cluster finds again which datasets have shapes.
    Record("shapes/used/", kUnaffected, kThisCluster, kDataset, kOpen, kNoTerms),
    Record("shapes/surveyed", kUnaffected, kThisCluster, kCluster, kOpen, kNoTerms),
    Graph("schema", kCluster, kOpen, kNoTerms),

    Record("feed/", kFollowed, kAnyRestore, kDataset, kOpen, kFeeds),

    Record("saga/definition/", kUnaffected, kAnyRestore, kDataset, kOpen, kAdministrator),
    Record("saga/trigger/", kFollowed, kAnyRestore, kDataset, kOpen, kAdministrator),
    Record("saga/epoch", kRights, kAnyRestore, kCluster, kOpen, kNoTerms),
    Record("saga/generation/", kRights, kAnyRestore, kCluster, kOpen, kNoTerms),
    Graph("sagas", kDataset, kOpen, kSagas),

    Record("ledger/", kFollowed, kExactMoment, kDataset, kSecret, kAdministrator),
    Record("ledger-renewal", kUnaffected, kAnyRestore, kCluster, kOpen, kNoTerms),
    Record("cosigner/key", kUnaffected, kAnyRestore, kCluster, kSecret, kNoTerms),
    Record("cosigned/", kUnaffected, kAnyRestore, kCluster, kOpen, kNoTerms),
    Graph("ledger", kDataset, kSecret, kLedgers),

    Record("privacy/key", kUnaffected, kExactMoment, kCluster, kSecret, kNoTerms),
    Record("privacy/expiry", kUnaffected, kExactMoment, kCluster, kOpen, kNoTerms),
    Record("privacy/expiring/", kUnaffected, kExactMoment, kDataset, kOpen, kNoTerms),
    Record("privacy/place/", kUnaffected, kAnyRestore, kCluster, kOpen, kNoTerms),
    Record("privacy/repeated", kUnaffected, kAnyRestore, kCluster, kOpen, kNoTerms),
    Record("erasure/", kUnaffected, kAnyRestore, kCluster, kSecret, kNoTerms),
    Graph("erasures", kCluster, kSecret, kNoTerms),
    Graph("expiry", kDataset, kOpen, kExpiry),

    Record("merge/graph/", kUnaffected, kExactMoment, kDataset, kOpen, kAdministrator),
    // A site learns from the loss of its lineage that it was restored.
    Record("merge/lineage/", kUnaffected, kThisCluster, kDataset, kOpen, kNoTerms),
    Graph("merge/creations", kDataset, kOpen, kNoTerms),
    Graph("merge/{merge/graph/}", kDataset, kOpen, kNoTerms),
    Graph("merge/{merge/graph/}/head@", kDataset, kOpen, kNoTerms),
    Graph("merge/{merge/graph/}/erasures", kDataset, kSecret, kNoTerms),
    Graph("dots/{merge/graph/}@", kDataset, kOpen, kMergeableGraphs),
};

}  // namespace state_table

// The name of a graph's row, split at its braces. Without braces, all of it is in `before`.
struct GraphNameForm {
  explicit GraphNameForm(std::string_view name) : before(name.substr(0, name.find('{'))) {
    if (before == name) return;
    const size_t end = name.find('}');
    records = name.substr(before.size() + 1, end - before.size() - 1);
    after = name.substr(end + 1);
  }

  bool Matches(std::string_view name) const {
    if (records.empty() || !name.starts_with(before)) return name == before;
    name.remove_prefix(before.size());
    return name.ends_with(after) && name.find('/') >= name.size() - after.size();
  }

  std::string_view before, records, after;
};

// Returns the names that one dataset's records below `prefix` have in that dataset.
std::vector<std::string> OwnRecordNames(const txn::RecordTable& records, std::string_view prefix,
                                        std::string_view dataset) {
  std::vector<std::string> names;
  const auto add = [&](std::string_view name, const std::string&) {
    if (!dataset.empty() || rdf::SplitDatasetKey(name).dataset.empty()) names.emplace_back(name);
  };
  VisitRecords(records, StrCat(prefix, rdf::KeyInDataset(dataset, "")), add);
  return names;
}

Status LacksStateKind(std::string_view what, std::string_view name) {
  return FailedPrecondition("the ", what, " '", name,
                            "' has no row in node/cluster/state_kinds.cc; add one");
}

}  // namespace

StateKinds::StateKinds() : rows_(std::begin(state_table::kRows), std::end(state_table::kRows)) {}

void StateKinds::Declare(std::span<const StateKind> rows) {
  for (const StateKind& row : rows) {
    for (const StateKind& old : rows_)
      QR_CHECK(old.name != row.name || old.is_graph != row.is_graph);
    // The id of a dataset follows the name of the row.
    QR_CHECK(row.is_graph || row.owner == StateKind::kCluster || row.name.ends_with('/'));
    // Plain quads lie in one graph for each dataset.
    QR_CHECK(row.holder != Holder::kPlainQuads ||
             (row.is_graph && row.name.find_first_of("{@") == row.name.npos));
    rows_.push_back(row);
  }
}

const StateKind& StateKinds::OfRecord(std::string_view name) const {
  const StateKind* longest = &state_table::kUnknownRecord;
  for (const StateKind& row : rows_) {
    if (row.is_graph || row.name.size() <= longest->name.size()) continue;
    if (row.name.ends_with('/') ? name.starts_with(row.name) : name == row.name) longest = &row;
  }
  return *longest;
}

const StateKind* StateKinds::OfGraph(const rdf::Term& graph) const {
  if (!rdf::IsInternalGraph(graph)) return nullptr;
  const auto [dataset, name] = rdf::SplitInternalGraph(graph);
  for (const StateKind& row : rows_) {
    if (!row.is_graph || (!dataset.empty() && row.owner != StateKind::kDataset)) continue;
    if (GraphNameForm(row.name).Matches(rdf::FamilyOfInternalName(name))) return &row;
  }
  return nullptr;
}

Status StateKinds::CheckDeclared(const txn::RecordTable& records) const {
  for (const auto& [name, value] : records.records()) {
    if (OfRecord(name).name.empty()) return LacksStateKind("record", name);
  }
  return OkStatus();
}

Status StateKinds::CheckDeclared(const rdf::Term& graph) const {
  if (!rdf::IsInternalGraph(graph) || OfGraph(graph) != nullptr) return OkStatus();
  return LacksStateKind("internal graph", graph.value);
}

bool StateKinds::HasFollower(const txn::RecordTable& records) const {
  return std::ranges::any_of(rows_, [&all = records.records()](const StateKind& row) {
    if (row.updates != StateKind::kFollowed) return false;
    const auto first = all.lower_bound(row.name);
    return first != all.end() && first->first.starts_with(row.name);
  });
}

std::vector<std::string> StateKinds::RecordsOf(std::string_view dataset,
                                               const txn::RecordTable& records) const {
  std::vector<std::string> names;
  for (const StateKind& row : rows_) {
    if (row.is_graph || row.owner != StateKind::kDataset) continue;
    for (const std::string& name : OwnRecordNames(records, row.name, dataset))
      names.push_back(StrCat(row.name, rdf::KeyInDataset(dataset, name)));
  }
  return names;
}

std::vector<rdf::Term> StateKinds::GraphsOf(std::string_view dataset,
                                            const txn::RecordTable& records) const {
  std::vector<rdf::Term> graphs;
  for (const StateKind& row : rows_) {
    if (!row.is_graph || row.owner != StateKind::kDataset) continue;
    const GraphNameForm form(row.name);
    if (form.records.empty()) {
      graphs.push_back(rdf::InternalGraphIn(dataset, row.name));
      continue;
    }
    for (const std::string& name : OwnRecordNames(records, form.records, dataset))
      graphs.push_back(rdf::InternalGraphIn(dataset, StrCat(form.before, name, form.after)));
  }
  return graphs;
}

}  // namespace quadraft::node

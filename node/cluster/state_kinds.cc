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
constexpr auto Record = StateKind::Record;
constexpr auto Graph = StateKind::Graph;

constexpr StateKind kUnknownRecord = Record("", kRights, kAnyRestore, kCluster, kNoTerms);

constexpr StateKind kRows[] = {
    // A running cluster keeps its own identity, and the keys with which its nodes sign and seal.
    Record("cluster", kRights, kNewFolder, kCluster, kNoTerms),
    Record("formats", kRights, kNewFolder, kCluster, kNoTerms),
    Record("auth/key", kRights, kNewFolder, kCluster, kNoTerms),
    Record("keys/rotation", kUnaffected, kNewFolder, kCluster, kNoTerms),
    Record("setting/encryption", kRights, kNewFolder, kCluster, kNoTerms),
    Record("audit/key", kUnaffected, kNewFolder, kCluster, kNoTerms),
    Record("audit/", kUnaffected, kNewFolder, kCluster, kNoTerms),
    Record("alert/", kUnaffected, kNewFolder, kCluster, kNoTerms),
    // These describe one cluster's machines. Without them a backup fits a cluster of any size.
    Record("placement/", kUnaffected, kThisCluster, kCluster, kPlacement),
    Record("setting/replicas", kRights, kThisCluster, kCluster, kNoTerms),
    // Only a shard that a change of the partitioner fills has these.
    Record("import/", kRights, kAnyRestore, kCluster, kNoTerms),
    // A restored node has no audit log, so an old head would make its chain look broken.
    Record("audit/head/", kUnaffected, kThisCluster, kCluster, kNoTerms),
    // These name versions that a backup lacks. Only increments carry the versions of records.
    Record("backup/hold/", kUnaffected, kThisCluster, kCluster, kNoTerms),
    Record("history/", kUnaffected, kThisCluster, kCluster, kNoTerms),
    Record("record-version/", kUnaffected, kThisCluster, kCluster, kRecordVersions),

    Record("backup/last", kUnaffected, kAnyRestore, kCluster, kNoTerms),
    Record("silence/", kUnaffected, kAnyRestore, kCluster, kNoTerms),
    Record("setting/", kRights, kAnyRestore, kCluster, kAdministrator),
    Record("setting/enforce-shapes", kRights, kExactMoment, kCluster, kNoTerms),
    Record("setting/entailment", kRights, kExactMoment, kCluster, kNoTerms),
    Record("setting/union-default-graph", kRights, kExactMoment, kCluster, kNoTerms),

    Record("auth/admin-added", kRights, kAnyRestore, kCluster, kNoTerms),
    Record("user/", kRights, kAnyRestore, kCluster, kAdministrator),
    Record("token/", kRights, kAnyRestore, kCluster, kAdministrator),
    Record("group/", kRights, kAnyRestore, kCluster, kAdministrator),
    Record("role/", kRights, kAnyRestore, kCluster, kAdministrator),
    // A restore must not revive a browser's login.
    Record("login/", kRights, kThisCluster, kCluster, kNoTerms),

    Record("datasets", kRights, kExactMoment, kCluster, kNoTerms),
    Record("dataset/named/", kRights, kExactMoment, kCluster, kNoTerms),
    Record("dataset/start/", kUnaffected, kThisCluster, kDataset, kNoTerms),
    Record("dropped-dataset/", kRights, kExactMoment, kCluster, kDatasets),
    // Prefixes and indexes have one folder for `ds`, and another for the further datasets.
    Record("prefix/", kUnaffected, kExactMoment, kDataset, kAdministrator),
    Record("dataset/prefix/", kUnaffected, kExactMoment, kDataset, kAdministrator),
    Record("index/named/", kUnaffected, kExactMoment, kDataset, kAdministrator),
    Record("index/of/", kUnaffected, kExactMoment, kDataset, kAdministrator),
    Record("index/last", kUnaffected, kExactMoment, kCluster, kNoTerms),
    // A restored cluster builds its key indexes again, and needs these to find the old entries.
    Record("index/keys/", kUnaffected, kExactMoment, kCluster, kAdministrator),
    Graph("keys/{index/keys/}", kCluster, kNoTerms),

    Record("shapes/enforced", kRights, kExactMoment, kCluster, kNoTerms),
    // A digest has a timestamp of one cluster. RemovalsOfUnportable keeps those without one.
    Record("shapes/digest/", kUnaffected, kThisCluster, kDataset, kNoTerms),
    // A restored cluster finds again which datasets have shapes.
    Record("shapes/used/", kUnaffected, kThisCluster, kDataset, kNoTerms),
    Record("shapes/surveyed", kUnaffected, kThisCluster, kCluster, kNoTerms),
    Graph("schema", kCluster, kNoTerms),

    Record("feed/", kFollowed, kAnyRestore, kDataset, kFeeds),

    Record("saga/definition/", kUnaffected, kAnyRestore, kDataset, kAdministrator),
    Record("saga/trigger/", kFollowed, kAnyRestore, kDataset, kAdministrator),
    Record("saga/epoch", kRights, kAnyRestore, kCluster, kNoTerms),
    Record("saga/generation/", kRights, kAnyRestore, kCluster, kNoTerms),
    Graph("sagas", kDataset, kSagas),

    // Without its record, an update waits in a restored cluster until it is resumed.
    Record("batched/", kUnaffected, kThisCluster, kDataset, kNoTerms),
    Graph("batched", kDataset, kBatchedUpdates),

    Record("ledger/", kFollowed, kExactMoment, kDataset, kAdministrator),
    Record("ledger-renewal", kUnaffected, kAnyRestore, kCluster, kNoTerms),
    Record("cosigner/key", kUnaffected, kAnyRestore, kCluster, kNoTerms),
    Record("cosigned/", kUnaffected, kAnyRestore, kCluster, kNoTerms),
    Graph("ledger", kDataset, kLedgers),

    Record("privacy/key", kUnaffected, kExactMoment, kCluster, kNoTerms),
    Record("privacy/expiry", kUnaffected, kExactMoment, kCluster, kNoTerms),
    Record("privacy/expiring/", kUnaffected, kExactMoment, kDataset, kNoTerms),
    Record("privacy/place/", kUnaffected, kAnyRestore, kCluster, kNoTerms),
    Record("privacy/repeated", kUnaffected, kAnyRestore, kCluster, kNoTerms),
    Record("erasure/", kUnaffected, kAnyRestore, kCluster, kNoTerms),
    Graph("erasures", kCluster, kNoTerms),
    Graph("expiry", kDataset, kExpiry),

    Record("merge/graph/", kUnaffected, kExactMoment, kDataset, kAdministrator),
    // A site learns from the loss of its lineage that it was restored.
    Record("merge/lineage/", kUnaffected, kThisCluster, kDataset, kNoTerms),
    Graph("merge/creations", kDataset, kNoTerms),
    Graph("merge/{merge/graph/}", kDataset, kNoTerms),
    Graph("merge/{merge/graph/}/head@", kDataset, kNoTerms),
    Graph("merge/{merge/graph/}/erasures", kDataset, kNoTerms),
    Graph("dots/{merge/graph/}@", kDataset, kMergeableGraphs),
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

#include "node/restore/restore_erasures.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>

#include "core/base/mutant.h"
#include "core/replica/codec.h"
#include "core/txn/clear.h"
#include "node/backup/portable_records.h"
#include "node/base/service.h"
#include "node/cluster/cluster_metadata.h"
#include "node/cluster/dataset_records.h"
#include "node/feature/term_holder.h"
#include "node/privacy/stored_forms.h"
#include "node/restore/restored_quads.h"
#include "store/backup/view_snapshot.h"

namespace quadraft::node {
namespace {

// One selection starts from this many erased terms, and may hold this many quads in memory.
constexpr size_t kRootsPerSelection = 4096, kRestoredSelectionQuadsMax = 20'000'000;
constexpr size_t kQuadsPerRestoreWrite = 10'000, kCopiedChunkBytes = 1u << 20;

// Returns the ids of all datasets, and of the dropped ones whose data may still be there.
std::set<std::string> StoredDatasetsIn(const txn::RecordTable& records) {
  std::set<std::string> ids;
  for (const auto& [id, name] : DatasetNamesIn(records)) ids.insert(id);
  VisitRecords(records, kDroppedDatasetRecords, [&ids](auto id, const auto&) { ids.emplace(id); });
  return ids;
}

// The backup may be older than the upgrade that the list needs. The restore replaces the id.
void AddFinalization(const txn::RecordTable& records, const privacy::ErasureList& list,
                     std::vector<txn::RecordChange>* changes) {
  uint32_t needed = kFormatsWithApplications;
  for (const privacy::Erasure& erasure : list) {
    if (erasure.dataset) needed = replica::kWireVersionDatasetErasures;
  }
  if (RecordedFormats(records).value_or(0) < needed)
    changes->push_back({std::string(kFormatsRecord), StrCat(needed)});
  if (records.Find(kClusterRecord) == nullptr)
    changes->push_back({std::string(kClusterRecord), "restored"});
}

class RestoreEraser {
 public:
  RestoreEraser(Env& env, Restore& restore, const RestoreErasureOptions& options)
      : env_(env), restore_(restore), options_(options), quads_(restore.state()) {
    for (const Feature* feature : options.further_features) kinds_.Declare(feature->state);
  }

  Task<StatusOr<ErasuresApplied>> Run() {
    QR_CO_ASSIGN_OR_RETURN(own_, ErasuresIn(restore_.state()));
    if (!QR_MUTANT("restore-uses-old-list"))
      later_ = privacy::MissingErasures(own_.list, options_.newest);
    for (const auto& erasure : QR_MUTANT("later-quads-erased") ? options_.newest : later_)
      AddToScopes(erasure, &InScope::later);
    for (const privacy::Erasure& erasure : own_.list) {
      if (!own_.clean.contains(erasure.number)) AddToScopes(erasure, &InScope::uncompacted);
    }
    applied_.earlier_in_copies = AddErasuresOfCopies(own_.list);
    AddErasuresOfCopies(later_);
    own_.list.insert(own_.list.end(), later_.begin(), later_.end());
    applied_.erasures = later_.size();

    const uint64_t before = restore_.state().quad_count();
    for (auto& scope : by_scope_)
      QR_CO_RETURN_IF_ERROR(co_await DeleteQuads(scope.first, &scope.second));
    applied_.erased_quads = before - restore_.state().quad_count();
    QR_CO_RETURN_IF_ERROR(co_await EraseFromDatasets());
    QR_CO_RETURN_IF_ERROR(co_await WriteList());
    QR_CO_RETURN_IF_ERROR(CleanTables());
    co_return applied_;
  }

 private:
  // The quads that some erasures concern. MergeableCopies explains the fields.
  struct Scope {
    std::string only_in;
    privacy::DatasetLimit limit;
    auto operator<=>(const Scope&) const = default;
  };
  struct InScope {
    privacy::ErasureList later, uncompacted;
    privacy::TermSet selected;
  };
  // RestoredDataset explains the fields.
  struct TermsOfDataset {
    privacy::ErasedTerms later, unfinished;
    privacy::TermSet selected;
  };

  void AddToScopes(const privacy::Erasure& erasure, privacy::ErasureList InScope::* list) {
    privacy::DatasetLimit limit = privacy::LimitOf(erasure);
    (by_scope_[{erasure.only_in, limit}].*list).push_back(erasure);
    if (!limit) return;
    // A dataset that was dropped and restored has another id in its older backups.
    const auto namesake = FindDataset(restore_.state().records(), limit->name);
    if (namesake && std::exchange(limit->id, namesake->id) != namesake->id)
      (by_scope_[{erasure.only_in, limit}].*list).push_back(erasure);
  }

  // Returns how many entries of `list` are repeated in the copied dataset.
  uint64_t AddErasuresOfCopies(const privacy::ErasureList& list) {
    const auto& [name, new_name] = options_.copied;
    if (name == new_name) return 0;
    const auto source = FindDataset(restore_.state().records(), name);
    uint64_t added = 0;
    for (privacy::Erasure erasure : list) {
      if (!erasure.dataset || erasure.dataset->name != new_name) continue;
      erasure.dataset = privacy::ErasedDataset{.name = name, .id = source ? source->id : ""};
      AddToScopes(erasure, &InScope::later);
      ++added;
    }
    return added;
  }

  // The deletes come first, as in one write set.
  Task<Status> Write(txn::WriteSet writes) {
    for (const auto side : {&txn::WriteSet::deletes, &txn::WriteSet::inserts}) {
      std::vector<rdf::Quad>& left = writes.*side;
      while (!left.empty()) {
        txn::WriteSet part;
        for (; !left.empty() && (part.*side).size() < kQuadsPerRestoreWrite; left.pop_back())
          (part.*side).push_back(std::move(left.back()));
        QR_CO_RETURN_IF_ERROR(restore_.Write(txn::EncodeWriteSet(part)));
        // The store has work of its own to do in between.
        co_await Sleep(env_.executor(), Duration(0));
      }
    }
    co_return OkStatus();
  }

  Status Drop(const rdf::Term& graph) {
    return restore_.Write(txn::EncodeClear({.graph = graph}, txn::EncodeWriteSet({})));
  }

  Task<Status> DeleteQuads(const Scope& scope, InScope* some) {
    if (some->later.empty()) co_return OkStatus();
    const privacy::ErasedTerms erased(some->later);
    const MergeableCopies copies(
        MergeableGraphs(restore_.state().records(), /*with_dropped=*/true).All(), scope.only_in,
        scope.limit);
    if (!scope.only_in.empty() && !copies.ReadsDots()) co_return OkStatus();
    RestoredQuads quads(restore_.state(), copies);
    QR_CO_ASSIGN_OR_RETURN(privacy::TermSet left, quads.FindErased(erased));
    for (const rdf::Term& term : left) {
      if (erased.IsDroppedGraph(term))
        QR_CO_RETURN_IF_ERROR(Drop(rdf::StoredGraph(scope.limit ? scope.limit->id : "", term)));
    }
    while (!left.empty()) {
      privacy::TermSet roots;
      while (!left.empty() && roots.size() < kRootsPerSelection)
        roots.insert(left.extract(left.begin()));
      privacy::Selection selection(roots, kRestoredSelectionQuadsMax);
      QR_CO_RETURN_IF_ERROR(co_await privacy::CompleteSelection(quads, &selection));
      privacy::Selected selected = selection.Finish();
      QR_CO_ASSIGN_OR_RETURN(txn::WriteSet writes, copies.Deletion(std::move(selected.quads),
                                                                   *restore_.state().WholeView()));
      some->selected.merge(selected.terms);
      QR_CO_RETURN_IF_ERROR(co_await Write(std::move(writes)));
    }
    co_return OkStatus();
  }

  // Returns the erasures that are limited to `dataset`, if it is given, and those without a limit.
  TermsOfDataset TermsOf(std::optional<std::string_view> dataset) const {
    privacy::ErasureList later, unfinished;
    privacy::TermSet selected;
    for (const auto& [scope, some] : by_scope_) {
      if (scope.limit && scope.limit->id != dataset) continue;
      if (scope.only_in.empty()) std::ranges::copy(some.later, std::back_inserter(later));
      for (const privacy::ErasureList* const list : {&some.later, &some.uncompacted})
        std::ranges::copy(*list, std::back_inserter(unfinished));
      selected.insert(some.selected.begin(), some.selected.end());
    }
    return {privacy::ErasedTerms(later), privacy::ErasedTerms(unfinished), std::move(selected)};
  }

  Task<Status> EraseFromDatasets() {
    const txn::RecordTable& records = restore_.state().records();
    const privacy::ErasedTerms ever(own_.list);
    // Most datasets have no erasures of their own, and share these.
    const TermsOfDataset common = TermsOf(std::nullopt);
    std::set<std::string> limited;
    for (const auto& [scope, some] : by_scope_) {
      if (scope.limit) limited.insert(scope.limit->id);
    }
    for (const std::string& id : StoredDatasetsIn(records)) {
      std::optional<TermsOfDataset> own;
      const TermsOfDataset& terms = limited.contains(id) ? own.emplace(TermsOf(id)) : common;
      // The backup may also lie between an erasure and its compaction.
      RestoredDataset dataset{.id = id,
                              .records = records,
                              .kinds = kinds_,
                              .later = terms.later,
                              .unfinished = terms.unfinished,
                              .ever = ever,
                              .selected = terms.selected,
                              .compacts = !later_.empty() || own_.clean.size() < own_.list.size(),
                              .visit = nullptr};
      dataset.visit = [&](rdf::Term graph, RestoredDataset::Visitor visit) {
        return quads_.VisitInternalQuads(std::move(graph), std::move(visit),
                                         [this, &dataset] { return Apply(&dataset); });
      };
      QR_CO_RETURN_IF_ERROR(co_await EraseFromFeatures(dataset));
      QR_CO_RETURN_IF_ERROR(co_await ApplyExpiryRules(dataset));
      applied_.cancelled_sagas += dataset.cancelled_sagas;
    }
    co_return OkStatus();
  }

  Task<Status> EraseFromFeatures(RestoredDataset& dataset) {
    const std::vector<const Feature*> features = ProductFeaturesAnd(options_.further_features);
    for (const Feature* feature : features) {
      const auto erase = feature->erase_from_restored;
      if (erase != nullptr) QR_CO_RETURN_IF_ERROR(co_await erase(dataset));
      QR_CO_RETURN_IF_ERROR(co_await Apply(&dataset));
    }
    co_return OkStatus();
  }

  Task<Status> Apply(RestoredDataset* dataset) {
    if (const auto changes = std::exchange(dataset->changes, {}); !changes.empty())
      QR_CO_RETURN_IF_ERROR(restore_.Write(txn::EncodeRecordChanges(changes)));
    txn::WriteSet writes = std::exchange(dataset->writes, {});
    co_return co_await Write(std::move(writes));
  }

  Task<Status> ApplyExpiryRules(RestoredDataset& dataset) {
    QR_CO_ASSIGN_OR_RETURN(const auto rules, ExpiryRulesIn(restore_.state(), dataset.id));
    txn::WriteSet& writes = dataset.writes;
    for (const ExpiryRule& rule : rules) {
      const rdf::Term graph = rdf::Term::Iri(rule.graph);
      const bool due = rule.due <= options_.now;
      if (dataset.later.Contains(graph) || (due && options_.keep_expired)) {
        writes.deletes.push_back(ExpiryQuad(rule));
      } else if (due) {
        QR_CO_RETURN_IF_ERROR(Drop(rdf::StoredGraph(dataset.id, graph)));
        ++applied_.expired_graphs;
      }
    }
    if (writes.deletes.size() < rules.size()) {
      has_rules_ = true;
      if (!dataset.id.empty())
        dataset.changes.push_back({ExpiringDatasetRecord(dataset.id), "yes"});
    }
    co_return co_await Apply(&dataset);
  }

  // The copy of this state has no trace of any erasure, and so has no backup of the new cluster.
  Task<Status> WriteList() {
    txn::WriteSet writes;
    for (const privacy::Erasure& erasure : later_) writes.inserts.push_back(ErasureQuad(erasure));
    for (const privacy::Erasure& erasure : own_.list) {
      if (!own_.clean.contains(erasure.number))
        writes.inserts.push_back(CleanQuad(erasure.number, Timestamp()));
    }
    co_return co_await Write(std::move(writes));
  }

  // The records can be some seconds older than the quads.
  Status CleanTables() {
    const txn::RecordTable& records = restore_.state().records();
    std::vector<txn::RecordChange> changes = RemovalsOfUnportable(records, kinds_);
    if (!own_.list.empty() && records.Find(kErasureKeyRecord) == nullptr)
      changes.push_back(
          {std::string(kErasureKeyRecord), std::string(own_.list.back().key.bytes())});
    if (!own_.list.empty()) AddFinalization(records, own_.list, &changes);
    if (has_rules_) changes.push_back({std::string(kExpiryRecord), "restored"});
    if (!changes.empty()) QR_RETURN_IF_ERROR(restore_.Write(txn::EncodeRecordChanges(changes)));
    for (const store::SideTable* const table : restore_.state().tables().all()) {
      std::optional<std::string> entry = table->RedactionEntry();
      if (entry && !own_.list.empty()) QR_RETURN_IF_ERROR(restore_.Write(*std::move(entry)));
    }
    return OkStatus();
  }

  Env& env_;
  Restore& restore_;
  const RestoreErasureOptions& options_;
  RestoredQuads quads_;
  StateKinds kinds_;
  // The list of the restored state, and the erasures after its moment.
  StoredErasures own_;
  privacy::ErasureList later_;
  std::map<Scope, InScope> by_scope_;
  bool has_rules_ = false;
  ErasuresApplied applied_;
};

Task<Status> AddCopiedChunk(Env& env, Restore& copy, std::string_view chunk) {
  QR_CO_RETURN_IF_ERROR(copy.Add({store::BackupRecordKind::kChunk, chunk}));
  co_await Sleep(env.executor(), Duration(0));
  co_return OkStatus();
}

}  // namespace

StatusOr<StoredErasures> ErasuresIn(const store::GraphState& state) {
  const rdf::Term graph = PatternOfErasures().graph.value_or(rdf::Term());
  QR_ASSIGN_OR_RETURN(const auto quads, RestoredQuads(state).InternalQuads(graph));
  return DecodeStoredErasures(quads);
}

StatusOr<std::vector<ExpiryRule>> ExpiryRulesIn(const store::GraphState& state,
                                                std::string_view dataset) {
  const rdf::Term graph = PatternOfExpiryRules(dataset).graph.value_or(rdf::Term());
  QR_ASSIGN_OR_RETURN(const auto quads, RestoredQuads(state).InternalQuads(graph));
  return DecodeExpiryRules(quads);
}

Task<StatusOr<ErasuresApplied>> ApplyErasuresToPart(Env& env, Restore& restore,
                                                    const RestoreErasureOptions& options) {
  RestoreEraser eraser(env, restore, options);
  co_return co_await eraser.Run();
}

Task<StatusOr<Restored>> ApplyErasures(Env& env, Restore& restore,
                                       const RestoreErasureOptions& options) {
  QR_CO_ASSIGN_OR_RETURN(Restored restored, restore.Result());
  QR_CO_ASSIGN_OR_RETURN(restored.erasures, co_await ApplyErasuresToPart(env, restore, options));
  restored.quads = restore.state().whole_content().quads;
  restored.digest = restore.state().whole_content().digest;
  co_return restored;
}

StatusOr<std::vector<std::string>> ExpiredGraphsIn(const store::GraphState& state,
                                                   const RestoreErasureOptions& options) {
  std::vector<std::string> graphs;
  for (const std::string& id : StoredDatasetsIn(state.records())) {
    QR_ASSIGN_OR_RETURN(const std::vector<ExpiryRule> rules, ExpiryRulesIn(state, id));
    for (const ExpiryRule& rule : rules) {
      if (rule.due <= options.now && !options.keep_expired)
        graphs.push_back(rdf::StoredGraph(id, rdf::Term::Iri(rule.graph)).value);
    }
  }
  return graphs;
}

Task<Status> SendPresentState(const store::GraphState& state, ChunkTaker sink) {
  const Timestamp at(state.applied_index().value());
  const auto reader =
      store::ReadViewAsSnapshot(state.WholeView(), store::SnapshotEncoder(at, state.tables()));
  while (true) {
    QR_CO_ASSIGN_OR_RETURN(const std::string chunk, reader->NextChunk(kCopiedChunkBytes));
    if (chunk.empty()) co_return OkStatus();
    QR_CO_RETURN_IF_ERROR(co_await sink(chunk));
  }
}

Task<Status> CopyRestored(Env& target, RestoreOptions options, const store::GraphState& state,
                          Restored* restored) {
  QR_CO_ASSIGN_OR_RETURN(const std::unique_ptr<Restore> copy, Restore::Begin(target, options));
  const std::string head =
      store::EncodeBackupStream({.index = state.applied_index(), .term = RaftTerm{1}});
  QR_CO_RETURN_IF_ERROR(copy->Add({store::BackupRecordKind::kStream, head}));
  ChunkTaker add = [&](std::string_view chunk) { return AddCopiedChunk(target, *copy, chunk); };
  QR_CO_RETURN_IF_ERROR(co_await SendPresentState(state, std::move(add)));
  QR_CO_ASSIGN_OR_RETURN(const Restored copied, co_await copy->Finish());
  restored->cluster = copied.cluster;
  co_return OkStatus();
}

}  // namespace quadraft::node

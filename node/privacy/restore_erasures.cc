#include "node/privacy/restore_erasures.h"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/numbers.h"
#include "core/base/mutant.h"
#include "core/proto/feed.pb.h"
#include "core/replica/codec.h"
#include "core/txn/clear.h"
#include "node/backup/portable_records.h"
#include "node/base/service.h"
#include "node/cluster/cluster_metadata.h"
#include "node/cluster/dataset_records.h"
#include "node/feed/named_feeds.h"
#include "node/privacy/ledger_copies.h"
#include "node/privacy/restored_quads.h"
#include "node/privacy/stored_forms.h"
#include "node/saga/definition.h"
#include "node/saga/state.h"
#include "node/saga/transitions.h"
#include "store/backup/view_snapshot.h"

namespace quadraft::node {
namespace {

// One selection starts from this many erased terms, and may hold this many quads in memory.
constexpr size_t kRootsPerSelection = 4096, kRestoredSelectionQuadsMax = 20'000'000;
constexpr size_t kQuadsPerRestoreWrite = 10'000, kCopiedChunkBytes = 1u << 20;

StatusOr<std::vector<ExpiryRule>> ExpiryRulesIn(const store::GraphState& state) {
  const rdf::Term graph = PatternOfExpiryRules().graph.value_or(rdf::Term());
  QR_ASSIGN_OR_RETURN(const auto quads, RestoredQuads(state).InternalQuads(graph));
  return DecodeExpiryRules(quads);
}

// Does what a forced compaction does to the saga. `definition` is null if the saga has ended.
Status StripRestoredSaga(const rdf::Quad& quad, const rdf::Quad* definition,
                         txn::WriteSet* writes) {
  QR_ASSIGN_OR_RETURN(saga::SagaState state, saga::DecodeState(quad.object.value));
  if (state.erased) return OkStatus();
  std::optional<saga::Definition> steps;
  if (definition != nullptr) {
    QR_ASSIGN_OR_RETURN(steps, saga::ParseDefinition(definition->object.value));
    if (steps->steps.size() != state.steps.size()) return DataLoss("a saga lacks its definition");
  }
  saga::EraseTexts(&state);
  saga::Advance(steps ? &*steps : nullptr, state.changed, &state);
  writes->deletes.push_back(quad);
  writes->inserts.push_back(saga::StateQuad(state));
  if (definition != nullptr && state.has_ended()) writes->deletes.push_back(*definition);
  return OkStatus();
}

// The filter keeps the digest of a removed term, so the feed matches the same quads.
std::string WithoutErasedFilterTerms(const std::string& record,
                                     const privacy::ErasedTerms& erased) {
  proto::NamedFeed feed;
  if (!feed.ParseFromString(record)) return record;
  const auto is_erased = [&erased](const rdf::Term& node) { return erased.Contains(node); };
  for (proto::FeedFilterTerm& stored : *feed.mutable_filter()) {
    const StatusOr<rdf::Term> term = rdf::DecodeTerm(stored.term());
    if (term.ok() && privacy::AnyNodeIn(*term, is_erased)) stored.clear_term();
  }
  return feed.SerializeAsString();
}

// The backup may be older than the upgrade that the list needs. The restore replaces the id.
void AddFinalization(const txn::RecordTable& records, const privacy::ErasureList& list,
                     std::vector<txn::RecordChange>* changes) {
  uint32_t needed = kFormatsWithApplications;
  for (const privacy::Erasure& erasure : list) {
    if (erasure.dataset) needed = replica::kWireVersionDatasetErasures;
  }
  const std::string* const text = records.Find(kFormatsRecord);
  uint32_t formats = 0;
  if (text == nullptr || !absl::SimpleAtoi(*text, &formats) || formats < needed)
    changes->push_back({std::string(kFormatsRecord), StrCat(needed)});
  if (records.Find(kClusterRecord) == nullptr)
    changes->push_back({std::string(kClusterRecord), "restored"});
}

class RestoreEraser {
 public:
  RestoreEraser(Env& env, Restore& restore, const RestoreErasureOptions& options)
      : env_(env), restore_(restore), options_(options), quads_(restore.state()) {}

  Task<StatusOr<ErasuresApplied>> Run() {
    const rdf::Term graph = PatternOfErasures().graph.value_or(rdf::Term());
    QR_CO_ASSIGN_OR_RETURN(const auto list_quads, quads_.InternalQuads(graph));
    QR_CO_ASSIGN_OR_RETURN(own_, DecodeStoredErasures(list_quads));
    if (!QR_MUTANT("restore-uses-old-list"))
      later_ = privacy::MissingErasures(own_.list, options_.newest);
    std::map<Scope, privacy::ErasureList> by_scope;
    privacy::ErasureList of_this_site;
    for (const privacy::Erasure& erasure :
         QR_MUTANT("later-quads-erased") ? options_.newest : later_) {
      privacy::DatasetLimit limit = privacy::LimitOf(erasure);
      by_scope[{erasure.only_in, limit}].push_back(erasure);
      if (erasure.only_in.empty() && privacy::CoversFirstDataset(limit))
        of_this_site.push_back(erasure);
      if (!limit) continue;
      // A dataset that was dropped and restored has another id in its older backups.
      const auto namesake = FindDataset(restore_.state().records(), limit->name);
      if (namesake && std::exchange(limit->id, namesake->id) != namesake->id)
        by_scope[{erasure.only_in, limit}].push_back(erasure);
    }
    const privacy::ErasedTerms erased(of_this_site);
    applied_.erasures = later_.size();

    const uint64_t before = restore_.state().quad_count();
    for (const auto& scope : by_scope)
      QR_CO_RETURN_IF_ERROR(co_await DeleteQuads(scope.second, scope.first));
    applied_.erased_quads = before - restore_.state().quad_count();
    // The backup may also lie between an erasure and its compaction.
    if (!later_.empty() || own_.clean.size() < own_.list.size()) {
      QR_CO_RETURN_IF_ERROR(co_await StripSagas(erased));
      QR_CO_RETURN_IF_ERROR(co_await StripLedgers());
    }
    QR_CO_RETURN_IF_ERROR(co_await ApplyExpiryRules(erased));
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

  Task<Status> DeleteQuads(const privacy::ErasureList& erasures, const Scope& scope) {
    const privacy::ErasedTerms erased(erasures);
    const MergeableCopies copies(MergeableGraphs(restore_.state().records()).All(), scope.only_in,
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
      if (privacy::CoversFirstDataset(scope.limit)) selected_.merge(selected.terms);
      QR_CO_RETURN_IF_ERROR(co_await Write(std::move(writes)));
    }
    co_return OkStatus();
  }

  // An unfinished saga that names no erased IRI keeps its parameters, which it still needs.
  Task<Status> StripSagas(const privacy::ErasedTerms& erased) {
    QR_CO_ASSIGN_OR_RETURN(const auto quads, quads_.InternalQuads(saga::SagaGraph()));
    std::map<rdf::Term, const rdf::Quad*> definitions;
    for (const rdf::Quad& quad : quads) {
      if (saga::IsDefinitionQuad(quad)) definitions[quad.subject] = &quad;
    }
    txn::WriteSet writes;
    for (const rdf::Quad& quad : quads) {
      const bool ended = quad.predicate == saga::PredicateOf(saga::Shelf::kEnded);
      const bool unfinished = quad.predicate == saga::PredicateOf(saga::Shelf::kOpen) ||
                              quad.predicate == saga::PredicateOf(saga::Shelf::kStuck);
      if (!ended && !unfinished) continue;
      const bool names = erased.AppearsIn(quad.object.value);
      if (ended && names) {
        writes.deletes.push_back(quad);
      } else if (ended || names) {
        QR_CO_RETURN_IF_ERROR(StripRestoredSaga(quad, definitions[quad.subject], &writes));
        if (unfinished) ++applied_.cancelled_sagas;
      }
    }
    co_return co_await Write(std::move(writes));
  }

  Task<Status> StripLedgers() {
    privacy::ErasureList unfinished = later_;
    for (const privacy::Erasure& erasure : own_.list) {
      if (!own_.clean.contains(erasure.number)) unfinished.push_back(erasure);
    }
    std::erase_if(unfinished, [](const privacy::Erasure& erasure) {
      return !privacy::CoversFirstDataset(erasure.dataset);
    });
    const privacy::ErasedTerms erased(unfinished);
    LedgerCopies copies(erased, selected_);
    txn::WriteSet writes;
    const std::function<Task<Status>()> write = [&] { return Write(std::exchange(writes, {})); };
    const std::function<Status(rdf::Quad)> learn = [&](const rdf::Quad& quad) {
      return copies.Learn(quad);
    };
    const std::function<Status(rdf::Quad)> judge = [&](rdf::Quad quad) {
      return copies.Judge(std::move(quad), &writes.deletes);
    };
    QR_CO_RETURN_IF_ERROR(co_await quads_.VisitInternalQuads(LedgerGraph(), learn, write));
    QR_CO_RETURN_IF_ERROR(co_await quads_.VisitInternalQuads(LedgerGraph(), judge, write));
    copies.Finish(&writes.deletes);
    co_return co_await write();
  }

  Task<Status> ApplyExpiryRules(const privacy::ErasedTerms& erased) {
    QR_CO_ASSIGN_OR_RETURN(const auto rules, ExpiryRulesIn(restore_.state()));
    txn::WriteSet writes;
    for (const ExpiryRule& rule : rules) {
      const rdf::Term graph = rdf::Term::Iri(rule.graph);
      const bool due = rule.due <= options_.now;
      if (erased.Contains(graph) || (due && options_.keep_expired)) {
        writes.deletes.push_back(ExpiryQuad(rule));
      } else if (due) {
        QR_CO_RETURN_IF_ERROR(Drop(graph));
        ++applied_.expired_graphs;
      }
    }
    has_rules_ = writes.deletes.size() < rules.size();
    co_return co_await Write(std::move(writes));
  }

  // The copy of this state has no trace of any erasure, and so has no backup of the new cluster.
  Task<Status> WriteList() {
    txn::WriteSet writes;
    for (const privacy::Erasure& erasure : later_) writes.inserts.push_back(ErasureQuad(erasure));
    own_.list.insert(own_.list.end(), later_.begin(), later_.end());
    for (const privacy::Erasure& erasure : own_.list) {
      if (!own_.clean.contains(erasure.number))
        writes.inserts.push_back(CleanQuad(erasure.number, Timestamp()));
    }
    co_return co_await Write(std::move(writes));
  }

  // The records can be some seconds older than the quads.
  Status CleanTables() {
    const txn::RecordTable& records = restore_.state().records();
    std::vector<txn::RecordChange> changes = RemovalsOfUnportable(records);
    const privacy::ErasedTerms all(own_.list);
    for (const auto& [name, value] : records.records()) {
      if (name.starts_with(kFeedRecords) && !all.empty())
        changes.push_back({name, WithoutErasedFilterTerms(value, all)});
    }
    if (!own_.list.empty() && records.Find(kErasureKeyRecord) == nullptr)
      changes.push_back(
          {std::string(kErasureKeyRecord), std::string(own_.list.back().key.bytes())});
    if (!own_.list.empty()) AddFinalization(records, own_.list, &changes);
    if (has_rules_) changes.push_back({std::string(kExpiryRecord), "restored"});
    if (!changes.empty()) QR_RETURN_IF_ERROR(restore_.Write(txn::EncodeRecordChanges(changes)));
    for (const store::SideTable* const table : restore_.state().tables().all()) {
      std::optional<std::string> entry = table->RedactionEntry();
      if (entry && !all.empty()) QR_RETURN_IF_ERROR(restore_.Write(*std::move(entry)));
    }
    return OkStatus();
  }

  Env& env_;
  Restore& restore_;
  const RestoreErasureOptions& options_;
  RestoredQuads quads_;
  // The list of the restored state, and the erasures after its moment.
  StoredErasures own_;
  privacy::ErasureList later_;
  // These are the terms whose quads in the first dataset have been deleted.
  privacy::TermSet selected_;
  bool has_rules_ = false;
  ErasuresApplied applied_;
};

Task<Status> AddCopiedChunk(Env& env, Restore& copy, std::string_view chunk) {
  QR_CO_RETURN_IF_ERROR(copy.Add({store::BackupRecordKind::kChunk, chunk}));
  co_await Sleep(env.executor(), Duration(0));
  co_return OkStatus();
}

}  // namespace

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
  QR_ASSIGN_OR_RETURN(std::vector<ExpiryRule> rules, ExpiryRulesIn(state));
  std::vector<std::string> graphs;
  for (ExpiryRule& rule : rules) {
    if (rule.due <= options.now && !options.keep_expired) graphs.push_back(std::move(rule.graph));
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

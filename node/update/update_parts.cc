#include "node/update/update_parts.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/cord.h"
#include "core/base/check.h"
#include "core/txn/write_set_builder.h"
#include "node/txn/read_snapshots.h"
#include "node/update/prepared_commit.h"
#include "node/update/update_text.h"
#include "sparql/own_limit.h"
#include "sparql/update/read_patterns.h"

namespace quadraft::node {
namespace {

// Collects the subjects that an update looks at. Each method returns false if they are too many,
// or are not all known beforehand.
class LookedAtSubjects {
 public:
  LookedAtSubjects(bool with_predicates, size_t subjects_max)
      : with_predicates_(with_predicates), subjects_max_(subjects_max) {}

  bool AddChange(const Change& change) {
    if (change.optimistic != nullptr) return AddCommit(*change.optimistic);
    const std::string& added = change.request->write_set();
    return std::ranges::all_of(change.update.operations,
                               [this](const auto& one) { return AddOperation(one); }) &&
           (added.empty() || AddWriteSet(added));
  }
  std::vector<txn::ReadPattern> Take() { return std::move(reads_); }

 private:
  // Null stands for a variable.
  bool Add(const rdf::Term* subject, const rdf::Term* predicate) {
    if (subject == nullptr) return false;
    std::optional<rdf::Term> named;
    if (with_predicates_ && predicate != nullptr) named = *predicate;
    if (reads_.empty() || reads_.back().subject != *subject || reads_.back().predicate != named)
      reads_.push_back({.subject = *subject, .predicate = std::move(named)});
    return reads_.size() <= subjects_max_;
  }

  bool AddQuads(const std::vector<rdf::Quad>& quads) {
    return std::ranges::all_of(
        quads, [this](const rdf::Quad& quad) { return Add(&quad.subject, &quad.predicate); });
  }

  bool AddPatterns(const std::vector<txn::ReadPattern>& patterns) {
    return std::ranges::all_of(patterns, [this](const txn::ReadPattern& pattern) {
      return pattern.subject &&
             Add(&*pattern.subject, pattern.predicate ? &*pattern.predicate : nullptr);
    });
  }

  bool AddCommit(const PreparedCommit& prepared) {
    const OptimisticCommit& commit = prepared.commit;
    if (!commit.merge.empty()) return false;
    for (const txn::WriteSet* writes : {&commit.writes, &commit.internal_writes}) {
      if (!AddQuads(writes->deletes) || !AddQuads(writes->inserts)) return false;
    }
    if (prepared.requirement && !AddPatterns(PatternsReadBy(*prepared.requirement))) return false;
    return AddPatterns(commit.reads) &&
           std::ranges::all_of(prepared.tail, [this](const auto& one) { return AddChange(*one); });
  }

  bool AddOperation(const sparql::UpdateOperation& operation) {
    if (IsData(operation)) return AddQuads(operation.quads);
    // The premises of an inference may have any subject.
    if (operation.kind != sparql::UpdateKind::kModify || sparql::IsOnDemand(operation.entailment))
      return false;
    sparql::ReadPatterns where;
    where.AddWhere(*operation.where, operation.dataset);
    const auto add_template = [this](const sparql::QuadTemplate& quad) {
      return Add(std::get_if<rdf::Term>(&quad.subject), std::get_if<rdf::Term>(&quad.predicate));
    };
    return AddPatterns(where.Take()) && std::ranges::all_of(operation.deletes, add_template) &&
           std::ranges::all_of(operation.inserts, add_template);
  }

  bool AddWriteSet(std::string_view write_set) {
    const auto parts = txn::ParseWriteSet(write_set);
    if (!parts.ok()) return false;
    std::optional<std::pair<uint32_t, uint32_t>> last;
    const auto add = [&](const txn::WriteSetParts::Numbers& quad) {
      const std::pair key(quad[0], with_predicates_ ? quad[1] : 0);
      if (std::exchange(last, key) == key) return true;
      const auto subject = rdf::DecodeTerm(parts->terms[quad[0]]);
      const auto predicate = rdf::DecodeTerm(parts->terms[quad[1]]);
      return subject.ok() && predicate.ok() && Add(&*subject, &*predicate);
    };
    return std::ranges::all_of(parts->inserts, add) && std::ranges::all_of(parts->deletes, add);
  }

  const bool with_predicates_;
  const size_t subjects_max_;
  std::vector<txn::ReadPattern> reads_;
};

}  // namespace

TouchedParts PartsWithCounts(const Evaluated& evaluated, const ShardMap& shards,
                             QuadCounts counts) {
  QR_CHECK(!evaluated.abridged);
  TouchedParts out;
  out.inserted = counts.inserted;
  out.deleted = counts.deleted;
  out.unchanged = std::move(counts.unchanged);
  std::map<size_t, txn::WriteSetBuilder> writes;
  const rdf::Quad* last = nullptr;
  txn::WriteSetBuilder* part = nullptr;
  const auto move_to = [&](const rdf::Quad& quad) {
    if (last == nullptr || !shards.partitioner().KeepsTogether(*last, quad))
      part = &writes[shards.Of(quad)];
    last = &quad;
  };
  const auto delete_everywhere = [&](const rdf::Quad& fence) {
    for (size_t i = 0; i < shards.size(); ++i) writes[i].Delete(writes[i].AddTerms(fence));
  };
  const txn::WriteSet& own = evaluated.effect.writes;
  const txn::WriteSet entries =
      evaluated.key_builds == nullptr ? txn::WriteSet() : EntryWritesOf(*evaluated.key_builds, own);
  for (const txn::WriteSet* const set : {&own, &entries}) {
    for (const rdf::Quad& quad : set->deletes) {
      if (quad.graph.is_literal() && quad == KeyFence()) {
        delete_everywhere(quad);
        continue;
      }
      move_to(quad);
      part->Delete(part->AddTerms(quad));
    }
  }
  if (evaluated.claim.changes) delete_everywhere(SchemaFence());
  for (const txn::WriteSet* const set : {&own, &entries}) {
    for (const rdf::Quad& quad : set->inserts) {
      move_to(quad);
      part->Insert(part->AddTerms(quad));
    }
  }
  for (size_t i = 0; evaluated.clear && i < shards.size(); ++i) writes.try_emplace(i);
  for (const auto& [i, written] : writes) {
    out.parts[i].writes = written.Encode();
    if (evaluated.clear)
      out.parts[i].writes = txn::EncodeClear(*evaluated.clear, out.parts[i].writes);
  }
  for (const txn::ReadPattern& pattern : evaluated.effect.reads) {
    if (sparql::MatchesNoQuad(pattern)) continue;
    for (const size_t position : shards.PositionsOf(pattern))
      out.parts[position].reads.push_back(pattern);
  }
  return out;
}

std::vector<txn::ReadPattern> ReadSetOf(const Change& change, bool with_predicates, size_t shards) {
  if (change.clear || change.request->has_condition()) return WholeDataset();
  LookedAtSubjects subjects(with_predicates, std::max(kReadSetSubjectsMax, shards));
  if (subjects.AddChange(change)) return subjects.Take();
  return with_predicates ? ReadSetOf(change, false, shards) : WholeDataset();
}

StatusOr<UpdateParts> CutIntoParts(const Evaluated& evaluated, const ShardMap& shards,
                                   const store::ReadView& view) {
  QR_ASSIGN_OR_RETURN(TouchedParts touched, DivideAmongShards(evaluated, shards, view));
  UpdateParts all{.parts = std::vector<UpdateParts::Part>(shards.size()),
                  .inserted = touched.inserted,
                  .deleted = touched.deleted,
                  .adds = !evaluated.effect.writes.inserts.empty()};
  for (auto& [position, part] : touched.parts) all.parts[position] = std::move(part);
  return all;
}

StatusOr<TouchedParts> DivideAmongShards(const Evaluated& evaluated, const ShardMap& shards,
                                         const store::ReadView& view) {
  QR_ASSIGN_OR_RETURN(const QuadCounts counts,
                      CountChanges(evaluated, view, sparql::QueryLimits()));
  return PartsWithCounts(evaluated, shards, counts);
}

Task<StatusOr<TouchedParts>> DivideAmongRemoteShards(Evaluated evaluated, ShardMap shards,
                                                     sparql::GatherOptions options) {
  auto shared = std::make_shared<const Evaluated>(std::move(evaluated));
  const StatusOr<QuadCounts> counts = co_await CountChangesOnShards(shared, options);
  // DeadlineExceeded would say that the outcome is unknown, and nothing was proposed.
  if (const std::optional<uint64_t> shard = sparql::AwaitedShardOf(counts.status()))
    co_return Unavailable("nothing was done: shard ", *shard, " did not answer in time");
  if (absl::IsDeadlineExceeded(counts.status())) {
    co_return Unavailable("nothing was done: the shards of the update did not answer in time");
  }
  QR_CO_RETURN_IF_ERROR(counts.status());
  const size_t bytes = shared->encoded.size();
  const auto parts = std::make_shared<TouchedParts>();
  Closure cut = [parts, shared = std::move(shared), shards = std::move(shards),
                 counts = *counts]() mutable {
    *parts = PartsWithCounts(*std::exchange(shared, nullptr), shards, counts);
  };
  co_await RunOverWriteSets(*options.executor, bytes, std::move(cut));
  co_return std::move(*parts);
}

Status CheckPartSize(std::string_view writes, size_t bytes_max) {
  if (writes.size() <= bytes_max) return OkStatus();
  Status status = ResourceExhausted(
      "the update writes ", writes.size(), " bytes to one shard, and the limit for each shard is ",
      bytes_max, "; use `quadraft update --in-batches`, or `quadraft load` for data");
  status.SetPayload(Absl(sparql::kHttpStatusPayload), absl::Cord("413"));
  return status;
}

}  // namespace quadraft::node

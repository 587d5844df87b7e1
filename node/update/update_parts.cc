#include "node/update/update_parts.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/cord.h"
#include "core/base/check.h"
#include "node/txn/read_snapshots.h"
#include "node/update/update_text.h"
#include "sparql/own_limit.h"
#include "sparql/update/read_patterns.h"

namespace quadraft::node {
namespace {

// Of the subjects of templates; false: not all of them are known before.
bool AddSubjects(const std::vector<sparql::QuadTemplate>& templates,
                 std::vector<txn::ReadPattern>* reads) {
  for (const sparql::QuadTemplate& quad : templates) {
    const auto* const subject = std::get_if<rdf::Term>(&quad.subject);
    if (subject == nullptr) return false;
    reads->push_back({.subject = *subject});
  }
  return true;
}

bool AddSubjects(const std::vector<rdf::Quad>& quads, std::vector<txn::ReadPattern>* reads) {
  for (const rdf::Quad& quad : quads) {
    if (!reads->empty() && reads->back().subject == quad.subject) continue;
    if (reads->size() > kReadSetSubjectsMax) return false;
    reads->push_back({.subject = quad.subject});
  }
  return true;
}

// Decodes only the subjects, and only as many of them as can be named.
bool AddEncodedSubjects(std::string_view write_set, std::vector<txn::ReadPattern>* reads) {
  const auto parts = txn::ParseWriteSet(write_set);
  if (!parts.ok()) return false;
  std::optional<uint32_t> last;
  for (const auto* quads : {&parts->inserts, &parts->deletes}) {
    for (const txn::WriteSetParts::Numbers& quad : *quads) {
      if (std::exchange(last, quad[0]) == quad[0]) continue;
      auto subject = rdf::DecodeTerm(parts->terms[quad[0]]);
      if (!subject.ok() || reads->size() > kReadSetSubjectsMax) return false;
      reads->push_back({.subject = *std::move(subject)});
    }
  }
  return true;
}

bool AddLooks(const sparql::UpdateOperation& operation, std::vector<txn::ReadPattern>* reads) {
  if (IsData(operation)) return AddSubjects(operation.quads, reads);
  if (operation.kind != sparql::UpdateKind::kModify) return false;
  sparql::ReadPatterns where;
  where.AddWhere(*operation.where, operation.dataset);
  for (txn::ReadPattern& pattern : where.Take()) {
    if (!pattern.subject) return false;
    reads->push_back({.subject = std::move(pattern.subject)});
  }
  return AddSubjects(operation.deletes, reads) && AddSubjects(operation.inserts, reads);
}

TouchedParts PartsWithCounts(const Evaluated& evaluated, const ShardMap& shards,
                             QuadCounts counts) {
  QR_CHECK(!evaluated.abridged);
  TouchedParts out;
  out.inserted = counts.inserted;
  out.deleted = counts.deleted;
  std::map<size_t, txn::WriteSet> writes;
  const rdf::Term* last = nullptr;
  size_t shard = 0;
  for (auto txn::WriteSet::*const quads : {&txn::WriteSet::deletes, &txn::WriteSet::inserts}) {
    for (const rdf::Quad& quad : evaluated.effect.writes.*quads) {
      if (last == nullptr || *last != quad.subject) shard = shards.Of(quad.subject);
      last = &quad.subject;
      (writes[shard].*quads).push_back(quad);
    }
  }
  for (size_t i = 0; evaluated.clear && i < shards.size(); ++i) writes.try_emplace(i);
  for (const auto& [i, written] : writes) {
    out.parts[i].writes = txn::EncodeWriteSet(written);
    if (evaluated.clear)
      out.parts[i].writes = txn::EncodeClear(*evaluated.clear, out.parts[i].writes);
  }
  for (const txn::ReadPattern& pattern : evaluated.effect.reads) {
    if (pattern.subject) {
      out.parts[shards.Of(*pattern.subject)].reads.push_back(pattern);
    } else {
      for (size_t i = 0; i < shards.size(); ++i) out.parts[i].reads.push_back(pattern);
    }
  }
  return out;
}

}  // namespace

std::vector<txn::ReadPattern> ReadSetOf(const Change& change) {
  std::vector<txn::ReadPattern> reads;
  if (change.clear || change.request->has_condition()) return WholeDataset();
  for (const sparql::UpdateOperation& operation : change.update.operations) {
    if (!AddLooks(operation, &reads)) return WholeDataset();
  }
  const std::string& added = change.request->write_set();
  if (!added.empty() && !AddEncodedSubjects(added, &reads)) return WholeDataset();
  return reads.size() > kReadSetSubjectsMax ? WholeDataset() : reads;
}

StatusOr<UpdateParts> CutIntoParts(const Evaluated& evaluated, const ShardMap& shards,
                                   const store::ReadView& view) {
  QR_ASSIGN_OR_RETURN(TouchedParts touched, CutIntoTouchedParts(evaluated, shards, view));
  UpdateParts all{.parts = std::vector<UpdateParts::Part>(shards.size()),
                  .inserted = touched.inserted,
                  .deleted = touched.deleted,
                  .adds = !evaluated.effect.writes.inserts.empty()};
  for (auto& [position, part] : touched.parts) all.parts[position] = std::move(part);
  return all;
}

StatusOr<TouchedParts> CutIntoTouchedParts(const Evaluated& evaluated, const ShardMap& shards,
                                           const store::ReadView& view) {
  QR_ASSIGN_OR_RETURN(const QuadCounts counts,
                      CountChanges(evaluated, view, sparql::QueryLimits()));
  return PartsWithCounts(evaluated, shards, counts);
}

Task<StatusOr<TouchedParts>> CutOverShards(Evaluated evaluated, ShardMap shards,
                                           sparql::GatherOptions options) {
  auto shared = std::make_shared<const Evaluated>(std::move(evaluated));
  const StatusOr<QuadCounts> counts = co_await CountChangesOnShards(shared, options);
  // DeadlineExceeded would say that the outcome is unknown, and nothing was proposed.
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
  Status status =
      ResourceExhausted("the update writes ", writes.size(),
                        " bytes to one shard, and the limit for each shard is ", bytes_max);
  status.SetPayload(Absl(sparql::kHttpStatusPayload), absl::Cord("413"));
  return status;
}

}  // namespace quadraft::node

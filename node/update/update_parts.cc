#include "node/update/update_parts.h"

#include <algorithm>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "absl/strings/cord.h"
#include "node/update/update_text.h"
#include "sparql/own_limit.h"
#include "sparql/update/read_patterns.h"
#include "store/read/term_id.h"

namespace quadraft::node {
namespace {

StatusOr<std::optional<TermId>> IdOf(const store::ReadView& view, const rdf::Term& term) {
  if (const auto id = store::InlineId(term)) return id;
  return view.Find(term);
}

// Whether quads are there, for many of them: neighbours share most of their terms.
class Lookup {
 public:
  explicit Lookup(const store::ReadView& view) : view_(view) {}

  StatusOr<bool> IsThere(const rdf::Quad& quad) {
    const rdf::Term* const terms[] = {&quad.subject, &quad.predicate, &quad.object, &quad.graph};
    std::vector<TermId> ids(4);
    for (size_t i = 0; i < 4; ++i) {
      if (!known_[i] || last_[i] != *terms[i]) {
        QR_ASSIGN_OR_RETURN(ids_[i], IdOf(view_, *terms[i]));
        last_[i] = *terms[i];
        known_[i] = true;
      }
      if (!ids_[i]) return false;
      ids[i] = *ids_[i];
    }
    store::ColumnBatch batch;
    const auto scan =
        view_.Scan({.permutation = store::Permutation::kSpog, .prefix = std::move(ids)});
    QR_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&batch));
    return rows > 0;
  }

 private:
  const store::ReadView& view_;
  rdf::Term last_[4];
  std::optional<TermId> ids_[4];
  bool known_[4] = {};
};

StatusOr<uint64_t> CountRows(const store::ReadView& view, std::vector<TermId> graph) {
  const auto scan =
      view.Scan({.permutation = store::Permutation::kGspo, .prefix = std::move(graph)});
  store::ColumnBatch batch;
  for (uint64_t quads = 0;;) {
    QR_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&batch));
    if (rows == 0) return quads;
    quads += rows;
  }
}

StatusOr<uint64_t> CountCleared(const store::ReadView& view, const txn::GraphClear& clear) {
  using Target = txn::GraphClear::Target;
  if (clear.target == Target::kGraph) {
    QR_ASSIGN_OR_RETURN(const auto graph, IdOf(view, clear.graph));
    return graph ? CountRows(view, {*graph}) : StatusOr<uint64_t>(uint64_t{0});
  }
  QR_ASSIGN_OR_RETURN(const uint64_t all, CountRows(view, {}));
  if (clear.target == Target::kAll) return all;
  QR_ASSIGN_OR_RETURN(const uint64_t others, CountRows(view, {store::kDefaultGraphId}));
  return all - others;
}

// As the state counts when it applies them: what is inserted stays, whatever the deletions say.
Status Count(const Evaluated& evaluated, const store::ReadView& view, UpdateParts* out) {
  Lookup lookup(view);
  const auto& clear = evaluated.clear;
  absl::flat_hash_set<Hash128> inserted, deleted;
  if (clear) {
    QR_ASSIGN_OR_RETURN(out->deleted, CountCleared(view, *clear));
  }
  for (const rdf::Quad& quad : evaluated.effect.writes.inserts) {
    if (!inserted.insert(rdf::QuadFingerprint(quad)).second) continue;
    QR_ASSIGN_OR_RETURN(const bool there, lookup.IsThere(quad));
    out->inserted += !there;
    if (there && clear && clear->Empties(quad.graph)) --out->deleted;
  }
  for (const rdf::Quad& quad : evaluated.effect.writes.deletes) {
    if (clear && clear->Empties(quad.graph)) continue;
    const Hash128 fingerprint = rdf::QuadFingerprint(quad);
    if (inserted.contains(fingerprint) || !deleted.insert(fingerprint).second) continue;
    QR_ASSIGN_OR_RETURN(const bool there, lookup.IsThere(quad));
    out->deleted += there;
  }
  return OkStatus();
}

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

std::vector<txn::ReadPattern> Everything() { return {{}}; }

}  // namespace

std::vector<txn::ReadPattern> ReadSetOf(const Change& change) {
  std::vector<txn::ReadPattern> reads;
  if (change.clear || change.request->has_condition()) return Everything();
  for (const sparql::UpdateOperation& operation : change.update.operations) {
    if (!AddLooks(operation, &reads)) return Everything();
  }
  const std::string& added = change.request->write_set();
  if (!added.empty() && !AddEncodedSubjects(added, &reads)) return Everything();
  return reads.size() > kReadSetSubjectsMax ? Everything() : reads;
}

StatusOr<UpdateParts> CutIntoParts(const Evaluated& evaluated, const ShardMap& shards,
                                   const store::ReadView& view) {
  UpdateParts out;
  out.parts.resize(shards.size());
  out.adds = !evaluated.effect.writes.inserts.empty();
  QR_RETURN_IF_ERROR(Count(evaluated, view, &out));
  std::vector<txn::WriteSet> writes(shards.size());
  const rdf::Term* last = nullptr;
  size_t shard = 0;
  for (auto txn::WriteSet::*const quads : {&txn::WriteSet::deletes, &txn::WriteSet::inserts}) {
    for (const rdf::Quad& quad : evaluated.effect.writes.*quads) {
      if (last == nullptr || *last != quad.subject) shard = shards.Of(quad.subject);
      last = &quad.subject;
      (writes[shard].*quads).push_back(quad);
    }
  }
  for (size_t i = 0; i < shards.size(); ++i) {
    if (!writes[i].empty() || evaluated.clear) out.parts[i].writes = txn::EncodeWriteSet(writes[i]);
    if (evaluated.clear)
      out.parts[i].writes = txn::EncodeClear(*evaluated.clear, out.parts[i].writes);
  }
  for (const txn::ReadPattern& pattern : evaluated.effect.reads) {
    if (pattern.subject) {
      out.parts[shards.Of(*pattern.subject)].reads.push_back(pattern);
    } else {
      for (UpdateParts::Part& part : out.parts) part.reads.push_back(pattern);
    }
  }
  return out;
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

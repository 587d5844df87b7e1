#include "store/state/quad_writer.h"

#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "store/state/quad_sums.h"

namespace quadraft::store {
namespace {

// A bulk entry is sorted once. Two halves would be merged at once, which takes as long a turn.
constexpr size_t kSortedTogether = kRecentRowsTogether;
// From so many quads of a batch on, neighbours with one subject share the search for its runs.
constexpr size_t kNarrowedFromQuads = 8;
// After so many quads with one predicate, a batch is taken to have no other.
constexpr size_t kOnePredicateFromQuads = 64;

constexpr size_t kPassedQuadsMax = 4096;
constexpr size_t kOwnBlocksFromQuads = 4096, kOwnBlocksMax = 512;

constexpr rdf::Term rdf::Quad::*kPositions[] = {&rdf::Quad::subject, &rdf::Quad::predicate,
                                                &rdf::Quad::object, &rdf::Quad::graph};

// For scattered subjects, this reads only the blocks of their predicate instead of nearly all. Only a dense store has GPSO.
StatusOr<bool> IsThereByPredicate(const RunSet& runs, const KvSnapshot& snapshot, const IdQuad& quad, Permutation order, BlockCache* cache) {
  const KeyIds key = KeyOf(quad, order);
  const KeyPrefix prefix(key.begin(), key.end());
  bool there = false;
  const auto toggle = [&](RunCursor cursor) -> Status {
    QR_RETURN_IF_ERROR(cursor.SeekTo(key));
    for (; cursor.row() != nullptr; there = !there) QR_RETURN_IF_ERROR(cursor.Next());
    return OkStatus();
  };
  for (const auto& run : runs.recent) QR_RETURN_IF_ERROR(toggle(RunCursor(*run, order, prefix)));
  const KeyIds whole = KeyOf(quad, Permutation::kSpog);
  for (const auto& run : runs.stored) {
    if (run->filter_whole && run->filter.Excludes(HashForFilters(whole))) continue;
    QR_RETURN_IF_ERROR(toggle(RunCursor(*run, snapshot, order, prefix, cache)));
  }
  return there;
}

}  // namespace

StatusOr<IdQuad> QuadWriter::IdsOf(const rdf::Quad& quad) {
  IdQuad ids;
  for (size_t i = 0; i < 4; ++i) {
    const rdf::Term& term = quad.*kPositions[i];
    if (last_ids_[i] != TermId() && term == last_quad_.*kPositions[i]) {
      ids[i] = last_ids_[i];
      continue;
    }
    QR_ASSIGN_OR_RETURN(ids[i], terms_.IdOf(term));
    last_quad_.*kPositions[i] = term;
    last_ids_[i] = ids[i];
  }
  return ids;
}

StatusOr<const RunSet*> QuadWriter::RunsFor(const IdQuad& ids) {
  if (snapshot_ == nullptr) {
    snapshot_ = kv_.Snapshot();
    narrowed_to_ = {};
  }
  const auto all = [this] { return detached_runs_ != nullptr ? detached_runs_.get() : index_.runs().get(); };
  if (decisions_.size() < kNarrowedFromQuads) return all();
  if (ids[0] != narrowed_to_[0] || ids[3] != narrowed_to_[3]) {
    QR_ASSIGN_OR_RETURN(narrowed_, RunsWithSubject(*all(), *snapshot_, ids));
    narrowed_to_ = ids;
  }
  return &narrowed_;
}

// A large batch is sorted and reads each block once. In the store's cache, its decoded blocks would only displace the dictionary.
BlockCache* QuadWriter::Blocks() {
  if (detached_runs_ == nullptr && decisions_.capacity() < kOwnBlocksFromQuads) return index_.blocks();
  if (own_blocks_ == nullptr) own_blocks_ = std::make_shared<BlockCache>(kOwnBlocksMax);
  return own_blocks_.get();
}

bool QuadWriter::HasFreshTerm(const IdQuad& ids) const {
  return std::ranges::any_of(ids, [this](TermId id) { return Dictionary::GivenSince(id, fresh_from_); });
}

StatusOr<bool> QuadWriter::IsThere(const IdQuad& ids) {
  with_predicate_ = sought_[1] == ids[1] ? with_predicate_ + 1 : 0;
  with_rising_object_ = with_predicate_ > 0 && sought_[2] <= ids[2] ? with_rising_object_ + 1 : 0;
  sought_ = ids;
  if (HasFreshTerm(ids) && (passed_.empty() || !passed_.contains(ids))) return false;  // No stored quad can use a term that this batch brings.
  BlockCache* const blocks = Blocks();
  const Permutation order = with_rising_object_ >= std::min(with_predicate_, kOnePredicateFromQuads) ? Permutation::kGpos : Permutation::kGpso;
  QR_ASSIGN_OR_RETURN(const RunSet* const runs, RunsFor(ids));
  if ((with_predicate_ >= kOnePredicateFromQuads || SIM_MAYBE("quad-sought-by-predicate")) && held_terms_->layout() == Layout::kDense)
    return IsThereByPredicate(*runs, *snapshot_, ids, order, blocks);
  return store::IsThere(*runs, *snapshot_, ids, Timestamp(~uint64_t{0}), blocks);
}

StatusOr<bool> QuadWriter::Decide(const IdQuad& ids, bool there, Timestamp at, FingerprintOf fingerprint) {
  const auto [decision, undecided] = decisions_.try_emplace(ids, Decision{.there = false, .changes = false});
  if (undecided) {
    QR_ASSIGN_OR_RETURN(decision->second.there, IsThere(ids));
  }
  if (decision->second.there == there) return false;
  decision->second = {.there = there, .changes = true};
  if (there) {
    Add(ids, at, fingerprint());
  } else {
    Remove(ids, at, fingerprint());
  }
  return true;
}

StatusOr<bool> QuadWriter::Insert(const IdQuad& ids, Timestamp at, FingerprintOf fingerprint) {
  return Decide(ids, true, at, fingerprint);
}

StatusOr<bool> QuadWriter::Delete(const IdQuad& ids, Timestamp at, FingerprintOf fingerprint) {
  return Decide(ids, false, at, fingerprint);
}

void QuadWriter::Count(bool added, const IdQuad& ids, const Hash128& fingerprint) {
  if (report_ != nullptr) report_->CountQuad(*held_terms_, added, ids, fingerprint);
  if (IsInternalGraphId(ids[3])) added ? meta_.internal.Add({fingerprint, 1}) : meta_.internal.Subtract({fingerprint, 1});
  if (added) {
    ++meta_.quad_count;
    meta_.digest.Add(fingerprint);
  } else {
    --meta_.quad_count;
    if (!QR_MUTANT("delete-misses-digest")) meta_.digest.Subtract(fingerprint);
  }
}

void QuadWriter::CountObject(bool added, TermId object, size_t encoded_size) {
  const uint64_t bytes = LiteralBytesOf(object, encoded_size);
  if (report_ != nullptr) report_->CountLiteral(added, bytes);
  if (held_terms_->layout() != Layout::kDense) return;
  meta_.literal_bytes += added ? bytes : 0 - bytes;
}

void QuadWriter::CountObject(bool added, TermId id, const rdf::Term& object) {
  if (LiteralBytesOf(id, 1) > 0) CountObject(added, id, rdf::EncodeTerm(object).size());
}

void QuadWriter::Add(const IdQuad& ids, Timestamp at, const Hash128& fingerprint) {
  changes_.push_back({ids, at});
  Count(true, ids, fingerprint);
}

void QuadWriter::Remove(const IdQuad& ids, Timestamp at, const Hash128& fingerprint) {
  changes_.push_back({ids, at});
  Count(false, ids, fingerprint);
}

StatusOr<bool> QuadWriter::Insert(const rdf::Quad& quad, Timestamp at) {
  QR_ASSIGN_OR_RETURN(const IdQuad ids, IdsOf(quad));
  QR_ASSIGN_OR_RETURN(const bool changed, Insert(ids, at, [&quad] { return rdf::QuadFingerprint(quad); }));
  if (changed) CountObject(true, ids[2], quad.object);
  return changed;
}

StatusOr<bool> QuadWriter::Delete(const rdf::Quad& quad, Timestamp at) {
  IdQuad ids;
  for (size_t i = 0; i < 4; ++i) {
    QR_ASSIGN_OR_RETURN(const auto id, terms_.dictionary()->Find(quad.*kPositions[i]));
    if (!id) return false;
    ids[i] = *id;
  }
  QR_ASSIGN_OR_RETURN(const bool changed, Delete(ids, at, [&quad] { return rdf::QuadFingerprint(quad); }));
  if (changed) CountObject(false, ids[2], quad.object);
  return changed;
}

StatusOr<std::vector<uint64_t>> QuadWriter::StoredToggles(const IdQuad& ids) {
  if (HasFreshTerm(ids)) return std::vector<uint64_t>();
  QR_ASSIGN_OR_RETURN(const RunSet* const runs, RunsFor(ids));
  return TogglesOf(*runs, *snapshot_, ids, Blocks());
}

StatusOr<bool> QuadWriter::SetVersions(const IdQuad& ids, bool there, Timestamp since, std::span<const uint64_t> toggles,
                                       FingerprintOf fingerprint) {
  if (!decisions_.try_emplace(ids, Decision{.there = there, .changes = true}).second)
    return DataLoss("snapshot: a chunk holds a quad twice");
  QR_ASSIGN_OR_RETURN(const std::vector<uint64_t> own, StoredToggles(ids));
  const auto above = std::upper_bound(own.begin(), own.end(), since.value());
  std::vector<uint64_t> added, surplus;
  std::set_difference(toggles.begin(), toggles.end(), above, own.end(), std::back_inserter(added));
  std::set_difference(above, own.end(), toggles.begin(), toggles.end(), std::back_inserter(surplus));
  // Rows are never taken back. A surplus row is cancelled by another one with its timestamp.
  for (size_t i = 0; i < surplus.size(); ++i) {
    if (i + 1 < surplus.size() && surplus[i] == surplus[i + 1]) {
      ++i;
    } else {
      added.push_back(surplus[i]);
    }
  }
  if (((own.size() + added.size()) % 2 == 1) != there) {
    if (since == Timestamp()) return DataLoss("snapshot: the versions of a quad contradict its presence");
    added.push_back(1);
    meta_.horizon = std::max(meta_.horizon, since);
  }
  for (const uint64_t at : added) changes_.push_back({ids, Timestamp(at)});
  if (added.size() % 2 == 0) return false;
  Count(there, ids, fingerprint());
  return true;
}

void QuadWriter::Write() {
  for (auto& run : sorted_) {
    if (run->size() > 0) index_.Add(std::move(run));  // None: all of it was corrected.
  }
  index_.Add(changes_);
  sorted_.clear();
  changes_.clear();
  decisions_.clear();
  snapshot_.reset();
  fresh_from_ = terms_.next_sequence();
}

void QuadWriter::Pause() {
  snapshot_.reset();
  SortIfMany();
}

void QuadWriter::SortIfMany() {
  if (changes_.size() >= kSortedTogether) Sort();
}

void QuadWriter::Sort() {
  if (!changes_.empty()) AddRecentChanges(changes_, &sorted_);
  changes_.clear();
}

void QuadWriter::Detach() {
  detached_runs_ = index_.runs();
  snapshot_ = kv_.Snapshot();
  narrowed_to_ = {};
}

Status QuadWriter::Attach() {
  detached_runs_.reset();
  snapshot_.reset();
  SIM_SOMETIMES(!deferred_.empty(), "correction-deferred");
  if (QR_MUTANT("deferred-correction-lost")) deferred_.clear();
  for (const IdQuad& ids : std::exchange(deferred_, {})) QR_RETURN_IF_ERROR(Correct(ids));
  return OkStatus();
}

void QuadWriter::BeginEarly() { early_ = true; }

Status QuadWriter::ComeBefore(QuadWriter* early) const {
  if (QR_MUTANT("early-work-not-corrected")) return OkStatus();
  for (const auto& run : sorted_) {
    for (const Row& row : run->rows[static_cast<size_t>(Permutation::kGspo)])
      QR_RETURN_IF_ERROR(early->Correct(QuadOf(row.ids, Permutation::kGspo)));
  }
  for (const QuadChange& change : changes_) QR_RETURN_IF_ERROR(early->Correct(change.quad));
  return OkStatus();
}

Status QuadWriter::Correct(const IdQuad& ids) {
  if (detached_runs_ != nullptr) {
    deferred_.push_back(ids);
    return OkStatus();
  }
  const auto it = decisions_.find(ids);
  if (it == decisions_.end()) {  // It has not been looked up yet, and will be found as it is then.
    if (passed_.size() == kPassedQuadsMax) fresh_from_ = terms_.next_sequence();
    if (HasFreshTerm(ids)) passed_.insert(ids);
    return OkStatus();
  }
  rdf::Quad quad;
  for (size_t i = 0; i < 4; ++i) {
    QR_ASSIGN_OR_RETURN(quad.*kPositions[i], terms_.dictionary()->Lookup(ids[i]));
  }
  Decision& decision = it->second;
  decision.changes = !decision.changes;
  SIM_SOMETIMES(decision.changes, "early-work-corrected");
  Count(decision.changes == decision.there, ids, rdf::QuadFingerprint(quad));
  CountObject(decision.changes == decision.there, ids[2], quad.object);
  if (!IsInternalGraphId(ids[3])) (decision.there ? more_inserted_ : more_deleted_) += decision.changes ? 1 : ~uint64_t{0};
  if (!corrected_.erase(ids)) corrected_.insert(ids);
  return OkStatus();
}

// What is changed only since others came before has no row yet.
void QuadWriter::EndCorrections(Timestamp at) {
  corrections_ended_ = true;
  std::vector<QuadChange> missing;
  for (const IdQuad& ids : corrected_) {
    if (decisions_.at(ids).changes) missing.push_back({ids, at});
  }
  for (const QuadChange& change : missing) corrected_.erase(change.quad);
  std::erase_if(changes_, [this](const QuadChange& change) { return corrected_.contains(change.quad); });
  for (QuadChange& change : changes_) change.at = at;
  changes_.insert(changes_.end(), missing.begin(), missing.end());
}

bool QuadWriter::Stamp(Timestamp at) {
  if (!early_) return true;
  if (!corrections_ended_) EndCorrections(at);
  if (stamped_ == sorted_.size()) return true;
  // Nobody else has seen the run yet.
  RecentRun& run = *std::const_pointer_cast<RecentRun>(sorted_[stamped_++]);
  run.newest = at.value();
  for (size_t p = 0; p < run.rows.size(); ++p) {
    const auto corrected = [&](const Row& row) { return corrected_.contains(QuadOf(row.ids, static_cast<Permutation>(p))); };
    if (!corrected_.empty()) std::erase_if(run.rows[p], corrected);
    for (Row& row : run.rows[p]) row.at = at.value();
  }
  return stamped_ == sorted_.size();
}

}  // namespace quadraft::store

#include "sparql/exec/context.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "sparql/exec/memory_pool.h"
#include "sparql/own_limit.h"

namespace quadraft::sparql {

namespace {

constexpr size_t kSpillShare = 32;             // An operator holds at least this part of the memory when it is asked to spill.
constexpr size_t kPoolStepBytes = 256u << 10;  // A query goes to the pool once in so many,
constexpr size_t kPoolStepBytesMin = 16u << 10;  // and at first for less, since most queries are small.
constexpr size_t kSpillPagesInMemory = 1024;   // Of them the memory could hold.
constexpr size_t kSpillPageBytesMin = 1u << 10;
constexpr size_t kSpillPageBytesMax = 256u << 10;

// A morsel takes memory from its parent in steps, as a query does from the pool. Otherwise threads
// that make terms would meet at the parent's lock for each of them.
size_t MorselStepBytes(const QueryLimits& limits) {
  constexpr size_t kStepBytesMax = 32u << 10, kStepsInMemoryMin = 8192;
  return std::min(kStepBytesMax, limits.memory_bytes_max / kStepsInMemoryMin);
}

// Rough heap cost of a term held by value: three strings, their buffers and the map's node.
size_t TermBytes(const rdf::Term& term) {
  return 3 * sizeof(rdf::Term) + 2 * (term.value.size() + term.datatype.size() + term.language.size());
}

// The ids of the terms that a morsel makes have this bit, and those of its parent do not.
constexpr uint64_t kMorselTermBit = uint64_t{1} << (store::kIdValueBits - 1);

bool IsMorselTerm(TermId id) { return store::TagOf(id) == store::IdTag::kLocal && (id.value() & kMorselTermBit) != 0; }

QueryLimits WithinPool(QueryLimits limits) {
  if (limits.pool != nullptr) limits.LowerTo(limits.pool->bytes_max(), limits.spill_bytes_max, LimitSource::kNode);
  return limits;
}

bool IsDictionaryId(TermId id) {
  const store::IdTag tag = store::TagOf(id);
  return tag == store::IdTag::kIri || tag == store::IdTag::kBlank || tag == store::IdTag::kLiteral || tag == store::IdTag::kTriple;
}

}  // namespace

ExecContext::ExecContext(std::shared_ptr<const store::ReadView> view, const QueryLimits& limits)
    : view_(std::move(view)),
      limits_(WithinPool(limits)),
      random_(limits.random_seed, "sparql"),
      caches_(limits_.memory_bytes_max, limits_.pool) {
  blank_salt_ = random_.Next();
}

ExecContext::ExecContext(ExecContext* parent, size_t threads)
    : view_(parent->view_),
      limits_(parent->limits_),
      parent_(parent),
      random_(limits_.random_seed, "sparql"),
      caches_(limits_.memory_bytes_max / threads, limits_.pool) {}

ExecContext::~ExecContext() {
  if (parent_ != nullptr) {
    const std::lock_guard lock(parent_->morsels_mutex_);
    parent_->Release(pooled_bytes_);
  } else if (limits_.pool != nullptr) {
    limits_.pool->Give(pooled_bytes_);
  }
}

Status CheckInterrupted(const QueryLimits& limits) {
  if (limits.cancelled != nullptr && limits.cancelled->load(std::memory_order_relaxed)) {
    return Cancelled("the query was cancelled");
  }
  if (limits.clock != nullptr && limits.clock->Now() > limits.deadline) {
    return DeadlineExceeded("the query ran past its deadline");
  }
  return OkStatus();
}

Status ExecContext::Charge(size_t bytes) {
  if (parent_ != nullptr) {
    if (const size_t spare = pooled_bytes_ - used_bytes_; bytes > spare) {
      const size_t more = std::max(bytes - spare, MorselStepBytes(limits_));
      const std::lock_guard lock(parent_->morsels_mutex_);
      QR_RETURN_IF_ERROR(parent_->Charge(more));
      pooled_bytes_ += more;
    }
    used_bytes_ += bytes;
    return OkStatus();
  }
  if (bytes > limits_.memory_bytes_max || used_bytes_ > limits_.memory_bytes_max - bytes) {
    return OverOwnLimit("the query's intermediate results would need more than memory_bytes_max = ",
                        limits_.memory_bytes_max, " bytes (", limits_.NameOfMemoryLimit(), ")");
  }
  if (limits_.pool != nullptr && used_bytes_ + bytes > pooled_bytes_) {
    QR_RETURN_IF_ERROR(TakeFromPool(used_bytes_ + bytes - pooled_bytes_));
  }
  used_bytes_ += bytes;
  NoteMemory();
  return OkStatus();
}

Status ExecContext::TakeFromPool(size_t bytes) {
  for (const size_t more : {std::max(bytes, std::clamp(pooled_bytes_, kPoolStepBytesMin, kPoolStepBytes)), bytes}) {
    if (!limits_.pool->Take(more)) continue;
    pooled_bytes_ += more;
    return OkStatus();
  }
  return ResourceExhausted("all queries of this node together would need more than ", limits_.pool->bytes_max(),
                           " bytes for intermediate results; retry later or elsewhere");
}

void ExecContext::Release(size_t bytes) {
  used_bytes_ -= bytes;
  if (parent_ != nullptr) {
    if (pooled_bytes_ - used_bytes_ <= MorselStepBytes(limits_)) return;
    const std::lock_guard lock(parent_->morsels_mutex_);
    return parent_->Release(std::exchange(pooled_bytes_, used_bytes_) - used_bytes_);
  }
  NoteMemory();
  if (limits_.pool == nullptr || pooled_bytes_ - used_bytes_ < 2 * kPoolStepBytes) return;
  const size_t spare = pooled_bytes_ - used_bytes_ - kPoolStepBytes;
  limits_.pool->Give(spare);
  pooled_bytes_ -= spare;
}

bool ExecContext::HasRoomFor(size_t bytes) const {
  if (parent_ != nullptr) {
    const std::lock_guard lock(parent_->morsels_mutex_);
    return parent_->HasRoomFor(bytes);
  }
  if (limits_.pool != nullptr && limits_.pool->scarce()) return false;
  const size_t most = limits_.memory_bytes_max / 4;
  return bytes <= most && used_bytes_ <= most - bytes;
}

void ExecContext::DropCaches() {
  cache_.Clear();
  caches_.GiveSpare();
  if (parent_ == nullptr) NoteMemory();
}

bool ExecContext::ShouldSpill(size_t own_bytes, size_t more_bytes) const {
  if (limits_.spill == nullptr) return false;
  if (parent_ != nullptr) {
    const std::lock_guard lock(parent_->morsels_mutex_);
    return parent_->ShouldSpill(own_bytes, more_bytes);
  }
  const size_t share = limits_.memory_bytes_max / kSpillShare;
  size_t from = std::min(limits_.spill_from_bytes, limits_.memory_bytes_max / 2);
  if (limits_.pool != nullptr && limits_.pool->scarce()) from = std::min(from, share);
  if (from > 0 && used_bytes_ + more_bytes <= from) return false;
  return own_bytes >= std::min(from, share);
}

size_t ExecContext::spill_page_bytes() const {
  return std::clamp(limits_.memory_bytes_max / kSpillPagesInMemory, kSpillPageBytesMin, kSpillPageBytesMax);
}

Status ExecContext::ChargeSpill(uint64_t bytes) {
  if (parent_ != nullptr) {
    const std::lock_guard lock(parent_->morsels_mutex_);
    return parent_->ChargeSpill(bytes);
  }
  if (bytes > limits_.spill_bytes_max || spilled_bytes_ > limits_.spill_bytes_max - bytes) {
    return OverOwnLimit("the query's intermediate results would need more than spill_bytes_max = ", limits_.spill_bytes_max,
                        " bytes on disk (", NameOfLimit(limits_.spill_source, "--query-spill-mb"), "), besides memory_bytes_max = ",
                        limits_.memory_bytes_max, " in memory (", limits_.NameOfMemoryLimit(), ")");
  }
  spilled_bytes_ += bytes;
  if (usage_ != nullptr) usage_->spilled_bytes += bytes;
  if (limits_.progress == nullptr) return OkStatus();
  limits_.progress->spilled_bytes.store(spilled_bytes_, std::memory_order_relaxed);
  NotePeak(spilled_bytes_, &limits_.progress->spilled_bytes_peak);
  return OkStatus();
}

void ExecContext::ReleaseSpill(uint64_t bytes) {
  if (parent_ != nullptr) {
    const std::lock_guard lock(parent_->morsels_mutex_);
    return parent_->ReleaseSpill(bytes);
  }
  spilled_bytes_ -= bytes;
  if (limits_.progress != nullptr) limits_.progress->spilled_bytes.store(spilled_bytes_, std::memory_order_relaxed);
}

std::optional<TermId> ExecContext::FindLocal(std::string_view encoded) const {
  const auto found = local_ids_.find(Absl(encoded));
  if (found == local_ids_.end()) return parent_ == nullptr ? std::nullopt : parent_->FindLocal(encoded);
  return store::MakeTermId(store::IdTag::kLocal, found->second | (parent_ == nullptr ? 0 : kMorselTermBit));
}

Status ExecContext::HandToParent(Batch* batch) {
  if (local_terms_.empty()) return OkStatus();
  for (std::vector<TermId>& column : batch->columns) {
    for (TermId& id : column) {
      if (!IsMorselTerm(id)) continue;
      QR_ASSIGN_OR_RETURN(id, parent_->IdOf(*FindTerm(id)));
    }
  }
  return OkStatus();
}

StatusOr<std::optional<TermId>> ExecContext::FindId(const rdf::Term& term) const {
  if (term.is_default_graph()) return std::optional<TermId>(store::kDefaultGraphId);
  QR_ASSIGN_OR_RETURN(std::optional<TermId> id, view_->Find(term));
  if (id.has_value() || !has_local_terms()) return id;
  return FindLocal(rdf::EncodeTerm(term));
}

StatusOr<TermId> ExecContext::IdOf(const rdf::Term& term) {
  if (term.is_default_graph()) return store::kDefaultGraphId;
  QR_ASSIGN_OR_RETURN(const std::optional<TermId> known, view_->Find(term));
  // A local id comes first, because the dictionary may learn a term while the query runs.
  if (known.has_value() && (!has_local_terms() || !IsDictionaryId(*known))) return *known;
  // Texts of many megabytes: the time is looked at after each copy.
  QR_RETURN_IF_ERROR(CountWork(term.value.size()));
  std::string key = rdf::EncodeTerm(term);
  if (const std::optional<TermId> local = FindLocal(key)) return *local;
  if (known.has_value()) return *known;
  QR_RETURN_IF_ERROR(Charge(TermBytes(term)));  // Given back with the whole query.
  auto own = std::make_unique<rdf::Term>(term);
  QR_RETURN_IF_ERROR(CountWork(term.value.size()));
  const uint32_t number = static_cast<uint32_t>(local_terms_.size());
  local_terms_.push_back(std::move(own));
  local_ids_.emplace(std::move(key), number);
  return store::MakeTermId(store::IdTag::kLocal, number | (parent_ == nullptr ? 0 : kMorselTermBit));
}

const rdf::Term* ExecContext::FindTerm(TermId id) {
  QR_CHECK(id != kNoTerm) << "an unbound cell has no term";
  if (store::TagOf(id) != store::IdTag::kLocal) return cache_.Find(id);
  if (parent_ != nullptr && !IsMorselTerm(id)) return parent_->FindTerm(id);
  const uint64_t number = store::IdValueOf(id) & ~kMorselTermBit;
  QR_CHECK(number < local_terms_.size()) << "local id of another query";
  return local_terms_[number].get();
}

StatusOr<const rdf::Term*> ExecContext::TermOf(TermId id) {
  if (const rdf::Term* known = FindTerm(id)) return known;
  QR_ASSIGN_OR_RETURN(rdf::Term term, view_->Lookup(id));
  return &cache_.Put(id, std::move(term));
}

StatusOr<const rdf::Term*> ExecContext::TermOf(TermId id, rdf::Term* own) {
  if (const rdf::Term* known = FindTerm(id)) return known;
  QR_ASSIGN_OR_RETURN(*own, view_->Lookup(id));
  if (HeapBytes(*own) > kCachedValueBytesMax) return own;
  return &cache_.Put(id, std::move(*own));
}

StatusOr<rdf::Term> ExecContext::Lookup(TermId id) {
  rdf::Term own;
  QR_ASSIGN_OR_RETURN(const rdf::Term* term, TermOf(id, &own));
  if (term == &own) return own;
  return *term;
}

std::string ExecContext::BlankLabelPrefix() const {
  char digits[17];
  uint64_t salt = blank_salt_;
  for (int i = 15; i >= 0; --i, salt >>= 4) digits[i] = "0123456789abcdef"[salt & 15];
  digits[16] = '\0';
  return StrCat("q", digits, "b");
}

std::string ExecContext::NewBlankLabel() { return StrCat(BlankLabelPrefix(), blank_count_++); }

Status ExecContext::AdoptBlanks(const rdf::Term& term) {
  if (term.is_triple()) {
    const rdf::TripleParts parts = term.Parts();
    QR_RETURN_IF_ERROR(AdoptBlanks(parts.subject));
    return AdoptBlanks(parts.object);
  }
  if (!term.is_blank() || !adopted_blanks_.insert(term.value).second) return OkStatus();
  return Charge(TermBytes(term));  // Given back with the whole query.
}

bool ExecContext::IsOwnBlankLabel(std::string_view label) const {
  return label.starts_with(BlankLabelPrefix()) || adopted_blanks_.contains(label);
}

}  // namespace quadraft::sparql

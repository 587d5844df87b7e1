#include "sparql/update/overlay_view.h"

#include <algorithm>
#include <utility>

#include "store/read/companion_request.h"
#include "store/read/mixed_lookup.h"
#include "store/read/shard_search.h"
#include "store/read/term_id.h"

namespace quadraft::sparql {
namespace {

using Key = OverlayView::Key;
using Rows = OverlayView::Rows;

// Sequences from here on are never the dictionary's.
constexpr uint64_t kOverlaySequence = uint64_t{1} << (store::kIdValueBits - store::kBucketBits - 1);
constexpr uint64_t kNumbersPerOverlay = kOverlaySequence / 4;
constexpr uint64_t kFirstNumberAbove = kNumbersPerOverlay, kFirstNumberBeneath = 2 * kNumbersPerOverlay;

bool IsOverlayId(TermId id) {
  const store::IdTag tag = store::TagOf(id);
  const bool in_dictionary = tag == store::IdTag::kIri || tag == store::IdTag::kBlank ||
                             tag == store::IdTag::kLiteral || tag == store::IdTag::kTriple;
  return in_dictionary && (store::IdValueOf(id) & ~(kOverlaySequence - 1)) ==
                              (store::kIdValueMask & ~(kOverlaySequence - 1));
}

TermId OverlayId(rdf::TermKind kind, uint64_t number) {
  const store::IdTag tag = kind == rdf::TermKind::kIri     ? store::IdTag::kIri
                           : kind == rdf::TermKind::kBlank ? store::IdTag::kBlank
                           : kind == rdf::TermKind::kTriple ? store::IdTag::kTriple
                                                           : store::IdTag::kLiteral;
  // All the bits above the number are set.
  return store::MakeTermId(tag, (store::kIdValueMask & ~(kOverlaySequence - 1)) | number);
}

// Compares the columns of `row` from `from` on with `part`, as far as `part` goes.
int Compare(const Key& row, size_t from, const std::vector<TermId>& part) {
  for (size_t i = 0; i < part.size() && from + i < row.size(); ++i) {
    if (row[from + i] != part[i]) return row[from + i] < part[i] ? -1 : 1;
  }
  return 0;
}

Key InOrderOf(size_t permutation, const Key& quad) {
  const auto columns = store::PermutationColumns(static_cast<store::Permutation>(permutation));
  Key row;
  for (size_t i = 0; i < row.size(); ++i) row[i] = quad[static_cast<size_t>(columns[i])];
  return row;
}

// The row that begins with `prefix` and has `rest` in its other columns.
Key Padded(const std::vector<TermId>& prefix, TermId rest) {
  Key row;
  row.fill(rest);
  std::copy(prefix.begin(), prefix.end(), row.begin());
  return row;
}

struct RowRange {
  Rows::const_iterator next, end;
};

RowRange WithPrefix(const Rows& rows, const std::vector<TermId>& prefix) {
  return {rows.lower_bound(Padded(prefix, store::kNoTerm)),
          rows.upper_bound(Padded(prefix, TermId(UINT64_MAX)))};
}

// Returns the quads with one of the predicates, or all if there are none. `rows` are in POSG.
std::vector<Key> QuadsWith(const Rows& rows, std::span<const TermId> predicates) {
  std::vector<Key> quads;
  for (size_t i = 0; i < std::max<size_t>(1, predicates.size()); ++i) {
    RowRange range = predicates.empty() ? WithPrefix(rows, {}) : WithPrefix(rows, {predicates[i]});
    for (; range.next != range.end; ++range.next) {
      const auto& [predicate, object, subject, graph] = *range.next;
      quads.push_back({subject, predicate, object, graph});
    }
  }
  return quads;
}

// The base's rows without the removed ones, merged with the added ones; a row in both comes once.
class MergedScan : public store::QuadScan {
 public:
  MergedScan(std::unique_ptr<store::QuadScan> base, const Rows& added, const Rows& removed,
             const store::ScanSpec& spec)
      : base_(std::move(base)),
        all_added_(added),
        all_removed_(removed),
        added_(WithPrefix(added, spec.prefix)),
        removed_(WithPrefix(removed, spec.prefix)),
        first_(Padded(spec.prefix, store::kNoTerm)),
        prefix_(spec.prefix.size()),
        next_rows_(std::clamp<size_t>(spec.first_rows, 1, store::kBatchRows)) {}

  StatusOr<size_t> Next(store::ColumnBatch* batch) override {
    const size_t width = 4 - prefix_;
    batch->columns.resize(width);
    for (auto& column : batch->columns) column.clear();
    size_t rows = 0;
    for (const size_t wanted = std::exchange(next_rows_, store::kBatchRows); rows < wanted; ++rows) {
      QR_RETURN_IF_ERROR(FindBaseRow());
      const bool has_added = added_.next != added_.end;
      if (base_done_ && !has_added) break;
      const int order = base_done_ ? 1 : !has_added ? -1 : CompareToBase(*added_.next);
      for (size_t i = 0; i < width; ++i) {
        batch->columns[i].push_back(order <= 0 ? buffer_.columns[i][at_]
                                               : (*added_.next)[prefix_ + i]);
      }
      if (order <= 0) ++at_;
      if (order >= 0) ++added_.next;
    }
    return rows;
  }

  Status SeekTo(const std::vector<TermId>& key) override {
    const auto before = [&](const Key& row) { return Compare(row, prefix_, key) < 0; };
    if (added_.next != added_.end && before(*added_.next)) {
      Key target = first_;
      for (size_t i = 0; i < key.size() && prefix_ + i < 4; ++i) target[prefix_ + i] = key[i];
      added_.next = all_added_.lower_bound(target);
    }
    for (; at_ < buffered_; ++at_) {
      if (!before(BaseRow())) return OkStatus();
    }
    return base_done_ ? OkStatus() : base_->SeekTo(key);
  }

 private:
  Key BaseRow() const {
    Key row = first_;
    for (size_t i = prefix_; i < 4; ++i) row[i] = buffer_.columns[i - prefix_][at_];
    return row;
  }

  // How the base's current row compares with `row`.
  int CompareToBase(const Key& row) const {
    for (size_t i = prefix_; i < 4; ++i) {
      const TermId base = buffer_.columns[i - prefix_][at_];
      if (base != row[i]) return base < row[i] ? -1 : 1;
    }
    return 0;
  }

  // Makes at_ stand on a base row that was not removed, or sets base_done_.
  Status FindBaseRow() {
    while (!base_done_) {
      if (at_ == buffered_) {
        at_ = 0;
        QR_ASSIGN_OR_RETURN(buffered_, base_->Next(&buffer_));
        base_done_ = buffered_ == 0;
        continue;
      }
      // Many removed rows may be ones that the base never had, so they are not stepped over.
      if (removed_.next != removed_.end && CompareToBase(*removed_.next) > 0) {
        removed_.next = all_removed_.lower_bound(BaseRow());
      }
      if (removed_.next == removed_.end || CompareToBase(*removed_.next) != 0) return OkStatus();
      ++at_;
      ++removed_.next;
    }
    return OkStatus();
  }

  const std::unique_ptr<store::QuadScan> base_;
  store::ColumnBatch buffer_;
  size_t buffered_ = 0, at_ = 0;
  bool base_done_ = false;
  const Rows& all_added_;
  const Rows& all_removed_;
  RowRange added_, removed_;
  const Key first_;  // The smallest row that has the prefix.
  const size_t prefix_;
  size_t next_rows_;  // The most rows that the next batch may have.
};

}  // namespace

OverlayTerms OverlayTerms::Beneath(std::shared_ptr<const store::ReadView> base) {
  OverlayTerms terms(std::move(base));
  terms.first_number_ = kFirstNumberBeneath;
  return terms;
}

OverlayTerms OverlayTerms::Above(std::shared_ptr<const store::ReadView> base) {
  OverlayTerms terms(std::move(base));
  terms.first_number_ = kFirstNumberAbove;
  return terms;
}

StatusOr<std::optional<TermId>> OverlayTerms::Find(const rdf::Term& term) const {
  // The overlay's own ids come first: the dictionary is shared, and may learn a term at any time.
  if (!ids_.empty()) {
    const auto it = ids_.find(rdf::EncodeTerm(term));
    if (it != ids_.end()) return std::optional<TermId>(it->second);
  }
  return base_->Find(term);
}

StatusOr<TermId> OverlayTerms::Intern(const rdf::Term& term) {
  QR_ASSIGN_OR_RETURN(const std::optional<TermId> known, Find(term));
  if (known.has_value()) return *known;
  const TermId id = OverlayId(term.kind, first_number_ + terms_.size());
  terms_.push_back(term);
  ids_.emplace(rdf::EncodeTerm(term), id);
  return id;
}

StatusOr<rdf::Term> OverlayTerms::Lookup(TermId id) const {
  if (!IsOverlayId(id)) return base_->Lookup(id);
  const uint64_t number = (store::IdValueOf(id) & (kOverlaySequence - 1)) - first_number_;
  if (number >= kNumbersPerOverlay) return base_->Lookup(id);
  if (number >= terms_.size()) return DataLoss("no term has the id ", id);
  return terms_[number];
}

Status OverlayTerms::LookupAll(std::span<const TermId> ids, store::EncodedTerms* out) const {
  const auto encode = [this](TermId id) -> StatusOr<std::string> {
    QR_ASSIGN_OR_RETURN(const rdf::Term term, Lookup(id));
    return rdf::EncodeTerm(term);
  };
  return store::LookupAllMixed(*base_, ids, &IsOverlayId, encode, out);
}

StatusOr<uint32_t> OverlayTerms::BucketOfSubject(TermId id) const {
  if (!IsOverlayId(id)) return base_->BucketOfSubject(id);
  QR_ASSIGN_OR_RETURN(const rdf::Term term, Lookup(id));
  return store::BucketOf(rdf::TermFingerprint(term));
}

StatusOr<std::shared_ptr<const OverlayView>> OverlayView::Make(
    OverlayTerms* terms, const std::vector<NetWrites::Entry>& changes) {
  auto view = std::make_shared<OverlayView>(terms);
  for (const NetWrites::Entry& change : changes) QR_RETURN_IF_ERROR(view->Apply(change, terms));
  return std::shared_ptr<const OverlayView>(std::move(view));
}

std::shared_ptr<const OverlayView> OverlayView::WithAdded(const OverlayTerms* terms,
                                                          const std::vector<Key>& quads) {
  auto view = std::make_shared<OverlayView>(terms);
  std::vector<Key> rows(quads.size());
  for (size_t p = 0; p < store::kPermutationCount; ++p) {
    for (size_t i = 0; i < quads.size(); ++i) rows[i] = InOrderOf(p, quads[i]);
    std::sort(rows.begin(), rows.end());  // Rows that come in order fill the tree's nodes.
    view->added_[p].insert(rows.begin(), rows.end());
  }
  return view;
}

Status OverlayView::Apply(const NetWrites::Entry& change, OverlayTerms* terms) {
  Key quad;
  const rdf::Term* const positions[] = {&change.quad.subject, &change.quad.predicate,
                                        &change.quad.object, &change.quad.graph};
  for (size_t i = 0; i < 4; ++i) {
    QR_ASSIGN_OR_RETURN(quad[i], terms->Intern(*positions[i]));
  }
  for (size_t p = 0; p < store::kPermutationCount; ++p) {
    const Key row = InOrderOf(p, quad);
    (change.inserted ? removed_ : added_)[p].erase(row);
    (change.inserted ? added_ : removed_)[p].insert(row);
  }
  ++changes_;
  return OkStatus();
}

std::unique_ptr<store::QuadScan> OverlayView::Scan(const store::ScanSpec& spec) const {
  const auto p = static_cast<size_t>(spec.permutation);
  if (spec.need == store::ScanNeed::kEachGraph && !removed_[p].empty()) {
    // The one row that the base has for a graph may be a removed one.
    return Scan({spec.permutation, spec.prefix, spec.first_rows});
  }
  return std::make_unique<MergedScan>(terms_->base()->Scan(spec), added_[p], removed_[p], spec);
}

Status OverlayView::CompanionsOf(const store::CompanionRequest& request,
                                 search::Companions* out) const {
  QR_RETURN_IF_ERROR(base()->CompanionsOf(request, out));
  std::vector<TermId> literals;
  for (const Key& quad : QuadsWith(added_[static_cast<size_t>(store::Permutation::kPosg)], request.predicates))
    literals.push_back(quad[static_cast<size_t>(store::Position::kObject)]);
  return store::IndexLiterals(*this, std::move(literals), request, out);
}

Status OverlayView::SearchShards(store::ShardSearch* search) const {
  for (const bool added : {true, false}) {
    const Rows& rows = (added ? added_ : removed_)[static_cast<size_t>(store::Permutation::kPosg)];
    for (const Key& quad : QuadsWith(rows, search->predicates)) search->changes.emplace(quad, added);
  }
  return base()->SearchShards(search);
}

// A large range is counted again only after changes of a quarter of its size, so that counting
// takes constant time for each change.
uint64_t OverlayView::Count(bool added, const store::ScanSpec& spec) const {
  const auto p = static_cast<size_t>(spec.permutation);
  RowRange range = WithPrefix(added ? added_[p] : removed_[p], spec.prefix);
  uint64_t rows = 0;
  for (; range.next != range.end && rows <= store::kExactCountRows; ++range.next) ++rows;
  if (range.next == range.end) return rows;
  LargeCount& known = large_[{added, spec.permutation, spec.prefix}];
  if (changes_ - known.changes >= known.rows / 4) {
    for (; range.next != range.end; ++range.next) ++rows;
    known = {rows, changes_};
  }
  return known.rows;
}

// What was removed counts: a graph that an earlier operation emptied is not there for the next one.
StatusOr<uint64_t> OverlayView::EstimateRows(const store::ScanSpec& spec) const {
  QR_ASSIGN_OR_RETURN(const uint64_t base, terms_->base()->EstimateRows(spec));
  const uint64_t rows = base + Count(true, spec), gone = Count(false, spec);
  if (gone == 0) return rows;
  if (is_gathered()) return rows - std::min(gone, rows);
  const auto scan = Scan(spec);
  store::ColumnBatch batch;
  uint64_t counted = 0;
  while (counted <= store::kExactCountRows) {
    QR_ASSIGN_OR_RETURN(const size_t more, scan->Next(&batch));
    if (more == 0) return counted;
    counted += more;
  }
  return std::max(counted, rows - std::min(gone, rows));
}

}  // namespace quadraft::sparql

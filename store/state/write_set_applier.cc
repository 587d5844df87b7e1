#include "store/state/write_set_applier.h"

#include <algorithm>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "core/rdf/term.h"
#include "core/txn/commit_placeholder.h"
#include "core/txn/unchanged_quads.h"
#include "store/runs/radix_sort.h"

namespace quadraft::store {
namespace {

constexpr size_t kGroupedFromInserts = 64;
constexpr size_t kTermsTogetherMin = 32, kTermsTogetherMax = 512;
constexpr uint64_t kCloserObjectsPart = 8;
constexpr size_t kSearchJobsMax = 32;
// Quads are sorted so many at a time, so that each block that says whether they are there is read once.
constexpr size_t kQuadsSortedFrom = 4096, kQuadsSortedTogether = 64u << 10;

// Returns true if `bytes` are the dictionary's encoding of a term that is not inline.
bool IsStoredAsItIs(std::string_view bytes) {
  if (IsPlainDictionaryTerm(bytes)) return true;
  const StatusOr<rdf::Term> term = rdf::DecodeTerm(bytes);
  return term.ok() && !InlineId(*term) && rdf::EncodeTerm(*term) == bytes;
}

StatusOr<std::shared_ptr<const RunSet>> RunsOfView(const ReadView& view) {
  const std::unique_ptr<QuadScan> scan = view.Scan({.permutation = Permutation::kSpog});
  RunSet runs;
  for (ColumnBatch batch;;) {
    QR_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&batch));
    if (rows == 0) return std::make_shared<const RunSet>(std::move(runs));
    const auto& columns = batch.columns;
    std::vector<QuadChange> changes;
    for (size_t i = 0; i < rows; ++i) changes.push_back({{columns[0][i], columns[1][i], columns[2][i], columns[3][i]}, Timestamp{1}});
    AddRecentChanges(changes, &runs.recent);
  }
}

}  // namespace

WriteSetApplier::WriteSetApplier(std::string_view encoded) {
  if (txn::IsClear(encoded)) {
    const auto clear = txn::DecodeClear(encoded, &encoded);
    if (clear.ok()) clear_ = *clear;
  }
  auto writes = txn::ParseWriteSet(encoded);
  if (!writes.ok()) {
    malformed_ = writes.status();
    part_ = Part::kDone;
    return;
  }
  writes_ = *std::move(writes);
  const auto has_placeholder = [this](const Numbers& quad) { return txn::HasCommitPlaceholder(writes_.terms[quad[3]]); };
  if (std::ranges::any_of(writes_.inserts, has_placeholder)) SetPlaceholdersApart();
  terms_.resize(writes_.terms.size());
  for (const Numbers& quad : writes_.inserts) {
    for (const uint32_t number : quad) terms_[number].inserted = true;
  }
  if (writes_.inserts.size() >= kGroupedFromInserts) GroupTerms();
}

// Each name gets a new number, because a user's object may be the same literal, which must stay as it is.
void WriteSetApplier::SetPlaceholdersApart() {
  std::vector<uint32_t> renumbered(writes_.terms.size());
  for (Numbers& quad : writes_.inserts) {
    const std::string_view graph = writes_.terms[quad[3]];
    if (!txn::HasCommitPlaceholder(graph)) continue;
    if (renumbered[quad[3]] == 0) {
      renumbered[quad[3]] = static_cast<uint32_t>(writes_.terms.size());
      writes_.terms.push_back(graph);
      placeholders_.emplace_back(graph);
    }
    quad[3] = renumbered[quad[3]];
  }
}

void WriteSetApplier::FillPlaceholders(Timestamp at) {
  size_t number = writes_.terms.size() - placeholders_.size();
  for (std::string& name : placeholders_) {
    name = txn::WithCommitTimestamp(name, at);
    writes_.terms[number++] = name;
  }
}

void WriteSetApplier::GroupTerms() {
  std::vector<uint64_t> groups(terms_.size());
  for (const Numbers& quad : writes_.inserts) {
    const std::string_view object = writes_.terms[quad[2]];
    if (groups[quad[2]] == 0 && !object.empty() && TagOfEncoded(object) == IdTag::kLiteral) groups[quad[2]] = quad[1] + uint64_t{1};
  }
  term_order_ = RowNumbers(terms_.size());
  StableSortByKey(groups, &term_order_);
}

// The order is by subject. Quads of one predicate whose objects lie closer together than their subjects are sorted by object first.
void WriteSetApplier::SortWindow(std::span<const Numbers> quads) {
  std::vector<uint64_t> subjects(quads.size()), objects(quads.size());
  bool one_predicate = true;
  for (size_t i = 0; i < quads.size(); ++i) {
    subjects[i] = terms_[quads[i][0]].id.value();
    objects[i] = terms_[quads[i][2]].id.value();
    one_predicate &= quads[i][1] == quads.front()[1];
  }
  quad_order_ = RowNumbers(quads.size());
  StableSortByKey(subjects, &quad_order_);
  const auto span_of = [](const std::vector<uint64_t>& ids) { return std::ranges::max(ids) - std::ranges::min(ids); };
  if (one_predicate && span_of(objects) < span_of(subjects) / kCloserObjectsPart) StableSortByKey(objects, &quad_order_);
}

const WriteSetApplier::Numbers& WriteSetApplier::QuadInTurn(std::span<const Numbers> quads, size_t item) {
  if (quads.size() < kQuadsSortedFrom) return quads[item];
  const size_t offset = item % kQuadsSortedTogether, first = item - offset;
  if (offset == 0) SortWindow(quads.subspan(first, std::min(kQuadsSortedTogether, quads.size() - first)));
  return quads[first + quad_order_[offset]];
}

size_t WriteSetApplier::ItemsOf(Part part) const {
  switch (part) {
    case Part::kTerms:
      return terms_.size();
    case Part::kWhatStays:
      return writes_.deletes.empty() && (!clear_ || moves_) ? 0 : writes_.inserts.size();
    case Part::kClear:
      return clear_ && !cleared_ ? SIZE_MAX : next_;
    case Part::kDeletes:
      return writes_.deletes.size();
    case Part::kInserts:
      return writes_.inserts.size();
    case Part::kDone:
      break;
  }
  return 0;
}

Status WriteSetApplier::Step(QuadWriter* writer, Timestamp at, size_t items_max) {
  for (; items_max > 0 && !done(); --items_max) {
    while (!done() && next_ == ItemsOf(part_)) {
      part_ = static_cast<Part>(static_cast<int>(part_) + 1);
      next_ = 0;
    }
    if (done()) break;
    // The first item also fills the placeholders.
    const size_t terms = next_ > 0 ? std::min({terms_left(), items_max, kTermsTogetherMax}) : 0;
    if (windows_.empty() && (terms >= kTermsTogetherMin || (terms > 1 && SIM_MAYBE("few-terms-together"))))
      windows_.push_back({next_, next_ + terms, TermSearch(writer->terms())});
    if (!windows_.empty()) {
      items_max -= std::min(items_max, windows_.front().end - next_) - 1;
      QR_RETURN_IF_ERROR(LookUpWindow(writer));
    } else {
      QR_RETURN_IF_ERROR(Do(writer, at, next_++));
    }
  }
  return OkStatus();
}

// New ids come from the loop, and so do the steps of a clear, which read a view and write into the index.
std::vector<std::function<Status()>> WriteSetApplier::NextJobs(QuadWriter* writer, Timestamp at, size_t items) {
  if (terms_left() > 0) return next_ > 0 ? SearchJobs(writer->terms(), items) : std::vector<std::function<Status()>>();
  if (done() || clear_) return {};
  return {[this, writer, at, items] {
    QR_RETURN_IF_ERROR(Step(writer, at, items));
    done() ? writer->Sort() : writer->SortIfMany();
    return OkStatus();
  }};
}

std::vector<std::function<Status()>> WriteSetApplier::SearchJobs(DictionaryWriter& dictionary, size_t items) {
  std::vector<std::function<Status()>> jobs;
  const bool awaits_timestamp = next_ == 0 && needs_timestamp();
  if (terms_left() == 0 || awaits_timestamp || !windows_.empty() || !TermSearch(dictionary).may_leave_loop()) return jobs;
  for (size_t item = next_; item < terms_.size() && jobs.size() < kSearchJobsMax;) {
    std::vector<TermWindow*> own;
    for (const size_t end = std::min(terms_.size(), item + items); item < end; item = windows_.back().end) {
      windows_.push_back({item, std::min(end, item + kTermsTogetherMax), TermSearch(dictionary)});
      own.push_back(&windows_.back());
    }
    jobs.emplace_back([this, own = std::move(own)] {
      for (TermWindow* const window : own) {
        Fill(window);
        QR_RETURN_IF_ERROR(window->search.Run());
      }
      return OkStatus();
    });
  }
  return jobs;
}

// A quad that has gone keeps its rows, so the terms of deletes get ids as well.
Status WriteSetApplier::LookUpTerms(QuadWriter* writer, Timestamp at, bool of_deletes) {
  for (size_t i = 0; of_deletes && i < writes_.deletes.size(); ++i) {
    for (const uint32_t number : writes_.deletes[i]) terms_[number].inserted = true;
  }
  return Step(writer, at, terms_left());
}

Status WriteSetApplier::SetVersions(QuadWriter* writer, Timestamp since, NextToggles next_toggles) {
  QR_RETURN_IF_ERROR(LookUpTerms(writer, since, /*of_deletes=*/true));
  part_ = Part::kDone;
  if (!malformed_.ok()) return OkStatus();
  writer->Reserve(writes_.deletes.size() + writes_.inserts.size());
  for (const bool there : {false, true}) {
    for (const Numbers& quad : there ? writes_.inserts : writes_.deletes) {
      const IdQuad ids = IdsOf(quad);
      QR_ASSIGN_OR_RETURN(const std::span<const uint64_t> toggles, next_toggles());
      QR_ASSIGN_OR_RETURN(const bool changed, writer->SetVersions(ids, there, since, toggles, [&] { return FingerprintOf(quad); }));
      if (changed) writer->CountObject(there, ids[2], writes_.terms[quad[2]].size());
    }
  }
  return OkStatus();
}

Status WriteSetApplier::Do(QuadWriter* writer, Timestamp at, size_t item) {
  switch (part_) {
    case Part::kTerms:
      if (item == 0 && needs_timestamp()) FillPlaceholders(at);
      return LookUp(writer, TermInTurn(item));
    case Part::kWhatStays:
      stays_.insert(IdsOf(writes_.inserts[item]));
      return OkStatus();
    case Part::kClear:
      return moves_ ? MoveNext(writer, at) : ClearNext(writer, at);
    case Part::kDeletes:
    case Part::kInserts:
      return Write(writer, at, item);
    case Part::kDone:
      break;
  }
  return OkStatus();
}

Status WriteSetApplier::Write(QuadWriter* writer, Timestamp at, size_t item) {
  static_assert(txn::kBatchQuadsMax < kQuadsSortedFrom, "listed quads keep their positions");
  const bool deletes = part_ == Part::kDeletes;
  const std::span<const Numbers> quads = deletes ? writes_.deletes : writes_.inserts;
  if (item == 0 && quads.size() >= kQuadsSortedFrom) writer->Reserve(std::min(quads.size(), kQuadsSortedTogether));
  const Numbers& quad = QuadInTurn(quads, item);
  const uint64_t changes = inserted_ + deleted_;
  QR_RETURN_IF_ERROR(deletes ? Delete(writer, at, quad) : Insert(writer, at, quad));
  if (changes == inserted_ + deleted_ && !clear_ && writes_.deletes.size() + writes_.inserts.size() <= txn::kBatchQuadsMax)
    unchanged_.push_back(static_cast<uint32_t>(deletes ? item : writes_.deletes.size() + item));
  return OkStatus();
}

Status WriteSetApplier::LookUp(QuadWriter* writer, size_t number) {
  Term& term = terms_[number];
  const std::string_view bytes = writes_.terms[number];

  if (IsPlainDictionaryTerm(bytes) && (term.inserted || writer->early())) {
    QR_ASSIGN_OR_RETURN(term.id, writer->terms().IdOfEncoded(bytes));
    return OkStatus();
  }
  const auto decoded = rdf::DecodeTerm(bytes);
  if (!decoded.ok()) {
    malformed_ = decoded.status();
    part_ = Part::kDone;
    return OkStatus();
  }
  if (term.inserted || writer->early()) {
    QR_ASSIGN_OR_RETURN(term.id, writer->terms().IdOf(*decoded));
    return OkStatus();
  }
  QR_ASSIGN_OR_RETURN(const auto known, writer->terms().dictionary()->Find(*decoded));
  term.id = known.value_or(kNoTerm);
  return OkStatus();
}

void WriteSetApplier::Fill(TermWindow* window) const {
  for (size_t item = window->begin; item < window->end; ++item) {
    const std::string_view bytes = writes_.terms[TermInTurn(item)];
    window->sought.push_back(IsStoredAsItIs(bytes));
    if (window->sought.back()) window->search.Add(bytes);
  }
}

Status WriteSetApplier::LookUpWindow(QuadWriter* writer) {
  TermWindow window = std::move(windows_.front());
  windows_.pop_front();
  if (window.sought.empty()) Fill(&window);
  QR_RETURN_IF_ERROR(window.search.Complete());
  for (size_t sought = 0; next_ < window.end && !done(); ++next_) {
    const size_t number = TermInTurn(next_);
    if (window.sought[next_ - window.begin]) {
      QR_ASSIGN_OR_RETURN(terms_[number].id, window.search.IdAt(sought++, terms_[number].inserted || writer->early()));
    } else {
      QR_RETURN_IF_ERROR(LookUp(writer, number));
    }
  }
  return OkStatus();
}

Status WriteSetApplier::FindSpared() {
  for (const rdf::Term& graph : clear_->spared) {
    QR_ASSIGN_OR_RETURN(const auto id, view_->Find(graph));
    if (id) spared_.push_back(*id);
  }
  std::ranges::sort(spared_);
  return OkStatus();
}

// Scans what is emptied, in the order of GSPO. False: that is nothing.
StatusOr<bool> WriteSetApplier::OpenScan() {
  QR_RETURN_IF_ERROR(FindSpared());
  ScanSpec spec{.permutation = Permutation::kGspo};
  if (clear_->target == txn::GraphClear::Target::kGraph) {
    QR_ASSIGN_OR_RETURN(const auto graph, view_->Find(clear_->graph));
    if (!graph) return false;
    only_ = graph_ = *graph;
    spec.prefix = {only_};
  }
  scan_ = view_->Scan(spec);
  return true;
}

StatusOr<bool> WriteSetApplier::NextRow() {
  if (scan_ == nullptr) {
    QR_ASSIGN_OR_RETURN(const bool some, OpenScan());
    if (!some) return false;
  }
  if (row_ < rows_) return true;
  row_ = 0;
  QR_ASSIGN_OR_RETURN(rows_, scan_->Next(&batch_));
  return rows_ > 0;
}

// The row at hand as ids_ and quad_.
Status WriteSetApplier::ReadQuad() {
  const auto column = [this](size_t i) { return batch_.columns[i][row_]; };
  const IdQuad row = only_ != kNoTerm ? IdQuad{column(0), column(1), column(2), only_} : IdQuad{column(1), column(2), column(3), column(0)};
  ++row_;
  return LookUpQuad(row);
}

// Neighbours share most of their terms.
Status WriteSetApplier::LookUpQuad(const IdQuad& ids) {
  rdf::Term* const terms[] = {&quad_.subject, &quad_.predicate, &quad_.object, &quad_.graph};
  for (size_t i = 0; i < 4; ++i) {
    if (ids[i] == ids_[i]) continue;
    ids_[i] = ids[i];
    QR_ASSIGN_OR_RETURN(*terms[i], view_->Lookup(ids[i]));
  }
  return OkStatus();
}

StatusOr<bool> WriteSetApplier::Empties(TermId graph, const Numbers* written) {
  using Target = txn::GraphClear::Target;
  if (IsInternalGraphId(graph) && !QR_MUTANT("drop-all-drops-internal")) return false;
  if (std::ranges::binary_search(spared_, graph)) return false;
  if (!clear_->in_one_dataset) return clear_->target == Target::kAll || (clear_->target == Target::kNamed ? graph != kDefaultGraphId : graph == graph_);
  if (graph != judged_) {
    QR_ASSIGN_OR_RETURN(const rdf::Term name, written == nullptr ? view_->Lookup(graph) : rdf::DecodeTerm(writes_.terms[(*written)[3]]));
    judged_ = graph;
    empties_judged_ = clear_->Empties(name);
  }
  return empties_judged_;
}

Status WriteSetApplier::ClearNext(QuadWriter* writer, Timestamp at) {
  QR_ASSIGN_OR_RETURN(const bool found, NextRow());
  if (!found) {
    cleared_ = true;
    scan_ = nullptr;
    view_ = nullptr;
    return OkStatus();
  }
  if (only_ == kNoTerm) {
    const TermId graph = batch_.columns[0][row_];
    QR_ASSIGN_OR_RETURN(const bool emptied, Empties(graph));
    // Passing over a graph is a step of its own, because other datasets may have millions.
    if (!emptied) {
      while (row_ < rows_ && batch_.columns[0][row_] == graph) ++row_;
      return row_ < rows_ ? OkStatus() : scan_->SeekTo({graph.Next()});
    }
  }
  QR_RETURN_IF_ERROR(ReadQuad());
  if (stays_.contains(ids_)) return OkStatus();
  writer->Remove(ids_, at, rdf::QuadFingerprint(quad_));
  writer->CountObject(false, ids_[2], quad_.object);
  ++deleted_;
  return OkStatus();
}

void WriteSetApplier::MoveTheRestFrom(std::shared_ptr<const ReadView> view, uint64_t quads, std::shared_ptr<const RunSet> runs,
                                      std::shared_ptr<const KvSnapshot> snapshot) {
  view_ = std::move(view);
  moves_ = true;
  deleted_ = quads;
  old_rows_ = std::make_unique<OldRows>(OldRows{.runs = std::move(runs), .snapshot = std::move(snapshot)});
}

Status WriteSetApplier::BeginMove() {
  OldRows& old = *old_rows_;
  QR_RETURN_IF_ERROR(FindSpared());
  if (old.runs == nullptr) {
    QR_ASSIGN_OR_RETURN(old.runs, RunsOfView(*view_));
  }
  if (clear_->target == txn::GraphClear::Target::kGraph) {
    QR_ASSIGN_OR_RETURN(const auto graph, view_->Find(clear_->graph));
    graph_ = graph.value_or(kNoTerm);
  }
  for (const Numbers& quad : writes_.deletes) {
    if (const IdQuad ids = IdsOf(quad); !stays_.contains(ids)) old.deleted.insert(ids);
  }
  const auto add = [&](const auto& run, const auto&... snapshot) {
    // The graphs of users may be many, so they are not passed over one by one.
    const bool all_named_go = clear_->target != txn::GraphClear::Target::kGraph && spared_.empty() && !clear_->in_one_dataset && !IsInternal(run);
    if (all_named_go && clear_->target == txn::GraphClear::Target::kAll) return;
    old.merge.Add(RunCursor(run, snapshot..., Permutation::kGspo, all_named_go ? KeyPrefix{kDefaultGraphId.value()} : KeyPrefix{}));
  };
  for (const auto& run : old.runs->recent) add(*run);
  for (const auto& run : old.runs->stored) add(*run, *old.snapshot);
  const uint64_t first[] = {kDefaultGraphId.value()};
  return old.merge.SeekTo(first);
}

Status WriteSetApplier::MoveNext(QuadWriter* writer, Timestamp at) {
  if (!std::exchange(old_rows_->begun, true)) QR_RETURN_IF_ERROR(BeginMove());
  RunMerge& merge = old_rows_->merge;
  QR_ASSIGN_OR_RETURN(const bool found, merge.Next());
  if (!found) {
    cleared_ = true;
    old_rows_ = nullptr;
    writer->Write();  // To be seen by what comes.
    return OkStatus();
  }
  const IdQuad ids = QuadOf(merge.ids(), Permutation::kGspo);
  std::vector<uint64_t>& toggles = *merge.mutable_toggles();
  DropToggles(&toggles, at.value());
  // The dictionary may have given up the name of a dead row's graph.
  if (toggles.empty() && clear_->in_one_dataset && ids[3] != judged_) return OkStatus();
  QR_ASSIGN_OR_RETURN(const bool emptied, Empties(ids[3]));
  if (emptied) {
    const uint64_t next_graph[] = {ids[3].value() + 1};
    return merge.SeekTo(next_graph);
  }
  if (old_rows_->deleted.contains(ids)) return OkStatus();
  for (uint64_t& toggle : toggles) toggle = std::max(toggle, at.value());
  const size_t there = toggles.size() % 2;
  for (size_t i = there; i < toggles.size(); ++i) writer->AddRow(ids, Timestamp(toggles[i]));
  if (there == 0) return OkStatus();
  QR_RETURN_IF_ERROR(LookUpQuad(ids));
  writer->Add(ids, Timestamp(toggles.front()), rdf::QuadFingerprint(quad_));
  writer->CountObject(true, ids[2], quad_.object);
  if (!IsInternalGraphId(ids[3])) --deleted_;
  return OkStatus();
}

Status WriteSetApplier::Delete(QuadWriter* writer, Timestamp at, const Numbers& quad) {
  const IdQuad ids = IdsOf(quad);
  for (const TermId id : ids) {
    if (id == kNoTerm) return OkStatus();
  }
  if (clear_) {
    QR_ASSIGN_OR_RETURN(const bool emptied, Empties(ids[3], &quad));
    if (emptied) return OkStatus();  // It has gone with its graph.
  }
  const bool stays = stays_.contains(ids);
  SIM_SOMETIMES(stays, "quad-deleted-and-inserted");
  if (stays) return OkStatus();
  QR_ASSIGN_OR_RETURN(const bool gone, writer->Delete(ids, at, [&] { return FingerprintOf(quad); }));
  if (gone) writer->CountObject(false, ids[2], writes_.terms[quad[2]].size());
  deleted_ += gone && !IsInternalGraphId(ids[3]);
  return OkStatus();
}

Status WriteSetApplier::Insert(QuadWriter* writer, Timestamp at, const Numbers& quad) {
  const IdQuad ids = IdsOf(quad);
  QR_ASSIGN_OR_RETURN(bool fresh, writer->Insert(ids, at, [&] { return FingerprintOf(quad); }));
  if (fresh) writer->CountObject(true, ids[2], writes_.terms[quad[2]].size());
  if (fresh && moves_) {
    QR_ASSIGN_OR_RETURN(const bool emptied, Empties(ids[3], &quad));
    if (emptied) {  // It may have been there all the time.
      ColumnBatch none;
      QR_ASSIGN_OR_RETURN(const size_t was, view_->Scan({.permutation = Permutation::kSpog, .prefix = {ids.begin(), ids.end()}})->Next(&none));
      deleted_ -= was;
      fresh = was == 0;
    }
  }
  (IsInternalGraphId(ids[3]) ? internal_inserted_ : inserted_) += fresh;
  return OkStatus();
}

IdQuad WriteSetApplier::IdsOf(const Numbers& quad) const {
  return {terms_[quad[0]].id, terms_[quad[1]].id, terms_[quad[2]].id, terms_[quad[3]].id};
}

// What rdf::QuadFingerprint makes of the terms themselves.
Hash128 WriteSetApplier::FingerprintOf(const Numbers& quad) {
  size_t bytes = 0;
  for (const uint32_t number : quad) bytes += txn::VarintBytes(writes_.terms[number].size()) + writes_.terms[number].size();
  // The buffer only grows, and is written without the checks of a string's append.
  if (quad_bytes_.size() < bytes) quad_bytes_.resize(bytes);
  char* out = quad_bytes_.data();
  for (const uint32_t number : quad) {
    const std::string_view term = writes_.terms[number];
    size_t length = term.size();
    for (; length >= 0x80; length >>= 7) *out++ = static_cast<char>(length | 0x80);
    *out++ = static_cast<char>(length);
    out = std::copy(term.begin(), term.end(), out);
  }
  return Fingerprint({quad_bytes_.data(), bytes});
}

}  // namespace quadraft::store

#include "store/dictionary/dictionary_writer.h"

#include <algorithm>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/check.h"
#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "store/dictionary/term_block.h"
#include "store/dictionary/term_marks.h"
#include "store/kv/keys.h"
#include "store/runs/radix_sort.h"

namespace quadraft::store {
namespace {

constexpr RunShape kFingerprintShape{.permutations = 1, .filter_first = true};
constexpr size_t kInlineEncodingBytesMax = 8;  // A longer plain string is never inline.

// This happens within one turn of the event loop, for tens of thousands of rows during a load.
std::vector<Row> SortedIndexRows(const std::vector<Row>& rows) {
  std::vector<uint64_t> keys(rows.size());
  std::vector<uint32_t> order = RowNumbers(rows.size());
  for (const size_t column : {1, 0}) {
    std::ranges::transform(rows, keys.begin(), [column](const Row& row) { return row.ids[column]; });
    if (!std::ranges::is_sorted(order, {}, [&keys](uint32_t row) { return keys[row]; })) StableSortByKey(keys, &order);
  }
  std::vector<Row> sorted;
  sorted.reserve(rows.size());
  for (const uint32_t row : order) sorted.push_back(rows[row]);
  return sorted;
}

}  // namespace

bool IsPlainDictionaryTerm(std::string_view bytes) {
  if (bytes.empty()) return false;
  const auto kind = static_cast<rdf::TermKind>(bytes.front());
  if (kind == rdf::TermKind::kLiteral) return bytes.size() > kInlineEncodingBytesMax;
  return kind == rdf::TermKind::kIri || kind == rdf::TermKind::kBlank;
}

StatusOr<std::shared_ptr<DictionaryWriter>> DictionaryWriter::Of(KvStore& kv,
                                                                 const Dictionary::Options& options) {
  QR_ASSIGN_OR_RETURN(auto dictionary, Dictionary::Of(kv, options));
  if (auto writer = dictionary->writer_.lock()) return writer;
  std::shared_ptr<DictionaryWriter> writer(new DictionaryWriter(kv, dictionary));
  QR_RETURN_IF_ERROR(writer->Open());
  dictionary->writer_ = writer;
  return writer;
}

// All copies of one handle share this. It keeps the next one alive, so it ends after all earlier ones.
struct DictionaryWriter::Holders {
  Holders(Executor& loop, std::shared_ptr<Dictionary> held) : executor(loop), dictionary(std::move(held)) {}
  ~Holders() {
    if (on_end) executor.Post(std::move(on_end));
  }

  Executor& executor;
  const std::shared_ptr<Dictionary> dictionary;
  std::shared_ptr<Holders> next;
  Closure on_end;
};

void DictionaryWriter::RenewHandle() {
  auto holders = std::make_shared<Holders>(kv_->env().executor(), dictionary_);
  if (holders_ != nullptr) holders_->next = holders;
  holders_ = std::move(holders);
  handle_ = std::shared_ptr<Dictionary>(holders_, dictionary_.get());
}

void DictionaryWriter::WhenHoldersEnd(Closure done) {
  holders_->on_end = std::move(done);
  RenewHandle();
}

void DictionaryWriter::ReviewIndex(uint64_t forgotten) {
  uint64_t rows = 0;
  for (const auto& run : runs_->runs()) rows += run->rows;
  runs_->AllowDropBefore(Timestamp(DenseIndexRow({}, 0).at), rows - std::min(rows, 2 * forgotten));
}

Status DictionaryWriter::Open() {
  incarnation_ = kv_->env().random("dictionary/incarnation").Next();
  RenewHandle();
  // First: a run that is begun from here on is marked as well.
  QR_RETURN_IF_ERROR(sweeper_.Resume({}));
  const bool dense = dictionary_->layout() == Layout::kDense;
  QR_ASSIGN_OR_RETURN(
      runs_, RunStore::Open(*kv_, kDictionaryGroup, dense ? kDenseDictionarySpace : kDictionarySpace,
                            {.shape = dense ? kDenseIndexShape : kFingerprintShape},
                            {.on_old_run = [this](SpaceId space, RunId run) { sweeper_.AddRun(space, run); },
                             .on_change = [this] { dictionary_->SetRuns(runs_->runs()); }}));
  dictionary_->SetRuns(runs_->runs());
  if (dense) ReviewIndex(0);
  QR_ASSIGN_OR_RETURN(const Dictionary::Extent extent, Dictionary::ReadExtent(*kv_));
  stored_ = extent.next;
  QR_ASSIGN_OR_RETURN(datatypes_, DatatypeFilter::Read(*kv_->Snapshot()));
  if (datatypes_.end() > 0) AllowDatatypeFilter();
  // What another writer of this store had put there, and not yet let go of.
  while (dictionary_->recent_.first_sequence() < stored_) dictionary_->recent_.DropFirst();
  return ReadTail();
}

Status DictionaryWriter::ReadTail() {
  const size_t count = dictionary_->SlotOf(stored_);
  tail_.clear();
  if (count == 0) return OkStatus();
  if (stored_ == 1) {  // There is no sequence 0.
    tail_.emplace_back();
    return OkStatus();
  }
  TermBlock block;
  const uint64_t number = dictionary_->BlockOf(stored_);
  QR_RETURN_IF_ERROR(dictionary_->ReadBlock(number, &block));
  if (block.terms.size() < count) return DataLoss("dictionary: block ", number, " is malformed");
  tail_.assign(block.terms.begin(), block.terms.begin() + static_cast<std::ptrdiff_t>(count));
  return OkStatus();
}

StatusOr<TermId> DictionaryWriter::IdOf(const rdf::Term& term) {
  if (const auto id = InlineId(term); id && !QR_MUTANT("inline-value-in-dictionary")) return *id;
  term_.clear();
  rdf::AppendTerm(&term_, term);
  return FindOrAdd(term_);
}

StatusOr<TermId> DictionaryWriter::IdOfEncoded(std::string_view bytes) {
  if (IsPlainDictionaryTerm(bytes)) return FindOrAdd(bytes);
  QR_ASSIGN_OR_RETURN(const rdf::Term term, rdf::DecodeTerm(bytes));
  return IdOf(term);
}

StatusOr<TermId> DictionaryWriter::FindOrAdd(std::string_view bytes) {
  const Hash128 fingerprint = dictionary_->options_.fingerprint(bytes);
  QR_ASSIGN_OR_RETURN(const auto known, dictionary_->FindEncoded(fingerprint, bytes));
  return UseOrAdd({fingerprint, bytes, known.value_or(kNoTerm)});
}

TermId DictionaryWriter::UseOrAdd(const SoughtTerm& term) {
  const auto& [fingerprint, bytes, known] = term;
  if (known != kNoTerm && marks_ != nullptr && !QR_MUTANT("revived-term-not-marked")) marks_->Mark(SequenceOf(known));
  if (known != kNoTerm) return known;
  const bool alone = bytes.size() >= kOwnBlockBytes || SIM_MAYBE("term-in-own-block");
  if (alone) SkipToNextBlock();
  const uint64_t sequence = next_sequence();
  QR_CHECK(sequence >> kSequenceBits == 0) << "the dictionary is full";
  const TermId id = dictionary_->MakeId(TagOfEncoded(bytes), fingerprint, sequence);
  dictionary_->recent_.Add(fingerprint, bytes, id);
  if (alone) SkipToNextBlock();
  return id;
}

void DictionaryWriter::SkipToNextBlock() {
  const uint64_t terms = dictionary_->terms_per_block();
  dictionary_->recent_.SkipTo((next_sequence() + terms - 1) / terms * terms);
}

std::string_view DictionaryWriter::TermAt(uint64_t sequence) const {
  if (sequence < stored_) {
    if (QR_MUTANT("term-block-forgets-tail")) return {};
    return tail_[dictionary_->SlotOf(sequence)];
  }
  return dictionary_->recent_.At(sequence).bytes;
}

StatusOr<bool> DictionaryWriter::FlushSlice(uint64_t sequence) {
  QR_RETURN_IF_ERROR(failed_.ok() ? runs_->failed() : failed_);
  if (!flush_ && stored_ < sequence) BeginFlush();
  if (flush_) {
    if (flush_->blocks < flush_->end) {
      failed_ = WriteBlocks();
    } else if (!flush_->run || !flush_->run->complete()) {
      failed_ = WriteRows();
    } else if (!flush_->stored) {
      failed_ = FinishFlush();
    } else {
      DropFlushed();
    }
  }
  QR_RETURN_IF_ERROR(failed_);
  return !flush_ && stored_ >= sequence;
}

Status DictionaryWriter::Flush() {
  for (bool done = false; !done;) {
    QR_ASSIGN_OR_RETURN(done, FlushSlice(next_sequence()));
  }
  return OkStatus();
}

void DictionaryWriter::BeginFlush() {
  flush_ = FlushTask();  // Clang 14 refuses emplace() for a type of this class whose members have initialisers.
  flush_->end = next_sequence();
  flush_->blocks = stored_;
  begun_bytes_ = dictionary_->recent_.bytes();
}

Status DictionaryWriter::WriteBlocks() {
  KvBatch batch;
  uint64_t at = flush_->blocks;
  const uint64_t slice = SIM_MAYBE("short-term-flush") ? 1 : kFlushedTermsPerSlice;
  const uint64_t end = std::min(flush_->end, at + slice);
  std::vector<std::string_view> terms;
  while (at < end) {
    const uint64_t block = dictionary_->BlockOf(at), first = block * dictionary_->terms_per_block();
    at = std::min(flush_->end, first + dictionary_->terms_per_block());
    terms.clear();
    for (uint64_t sequence = first; sequence < at; ++sequence) terms.push_back(TermAt(sequence));
    batch.Put(dictionary_->BlockKeyOf(block), dictionary_->EncodeTerms(terms));
  }
  for (uint64_t sequence = flush_->blocks; sequence < at; ++sequence) datatypes_.Add(sequence, TermAt(sequence));
  flush_->blocks = at;
  return kv_->Write(&batch, false);
}

// Under each fingerprint stand all its terms, the older first.
Status DictionaryWriter::WriteRows() {
  if (!flush_->run) {
    for (uint64_t sequence = stored_; sequence < flush_->end; ++sequence) {
      const RecentTerm& term = dictionary_->recent_.At(sequence);
      if (term.id == TermId()) continue;
      flush_->rows.push_back(dictionary_->IndexRow(term.fingerprint, term.id));
    }
    flush_->rows = SortedIndexRows(flush_->rows);
    flush_->run.emplace(runs_->NewRun(flush_->rows.size()));
    return flush_->run->Begin();
  }
  const size_t end = std::min<size_t>(flush_->rows.size(), flush_->rows_written + kFlushedRowsPerSlice);
  for (size_t& i = flush_->rows_written; i < end; ++i) {
    const Row& row = flush_->rows[i];
    const bool clash = i + 1 < flush_->rows.size() && flush_->rows[i + 1].ids[0] == row.ids[0];
    SIM_SOMETIMES(clash, "fingerprint-clash");
    if (clash && QR_MUTANT("clash-drops-older-term")) continue;
    QR_RETURN_IF_ERROR(flush_->run->Add(row));
  }
  return end == flush_->rows.size() ? flush_->run->EndPermutation() : OkStatus();
}

Status DictionaryWriter::FinishFlush() {
  KvBatch batch;
  if (!QR_MUTANT("ids-reused-after-restart")) {
    std::string extent;
    PutFixed<uint64_t>(&extent, flush_->end);
    PutFixed<uint64_t>(&extent, dictionary_->blocks_from_);
    batch.Put(NextTermKey(), dictionary_->layout() == Layout::kDense ? EncodeDenseExtent(flush_->end) : extent);
  }
  if (keeps_datatypes_) datatypes_.PutInto(&batch);
  QR_RETURN_IF_ERROR(runs_->Add(&*flush_->run, &batch));
  std::vector<std::string> tail;
  const uint64_t end = flush_->end;
  for (uint64_t sequence = end - dictionary_->SlotOf(end); sequence < end; ++sequence)
    tail.emplace_back(TermAt(sequence));
  tail_ = std::move(tail);
  stored_ = end;
  flush_->stored = true;
  flush_->rows = {};
  return OkStatus();
}

void DictionaryWriter::DropFlushed() {
  RecentTerms& recent = dictionary_->recent_;
  const size_t before = recent.bytes();
  const uint64_t end = std::min(flush_->end, recent.first_sequence() + kFlushedTermsPerSlice);
  while (recent.first_sequence() < end) recent.DropFirst();
  begun_bytes_ -= before - recent.bytes();
  if (end == flush_->end) flush_.reset();
}

Status DictionaryWriter::CheckTerm(TermId id, const Hash128& fingerprint, std::string* bytes) const {
  QR_ASSIGN_OR_RETURN(*bytes, dictionary_->StoredBytes(id));
  QR_ASSIGN_OR_RETURN(const rdf::Term term, rdf::DecodeTerm(*bytes));
  if (InlineId(term)) return DataLoss("dictionary: id ", id, " stands for a term that is inline");
  const Hash128 own = dictionary_->options_.fingerprint(*bytes);
  if (own != fingerprint) return DataLoss("dictionary: id ", id, ": another fingerprint");
  if (dictionary_->MakeId(TagOfEncoded(*bytes), own, SequenceOf(id)) != id)
    return DataLoss("dictionary: id ", id, ": wrong bits");
  if (SequenceOf(id) >= stored_) return DataLoss("dictionary: id ", id, " was never assigned");
  return OkStatus();
}

// Each stored term must be found under its own id. If the runs have as many rows as there are terms, they have no others.
StatusOr<uint64_t> DictionaryWriter::CheckRuns() const {
  const auto snapshot = kv_->Snapshot();
  RunMerge merge;
  for (const auto& run : runs_->runs()) merge.Add(RunCursor(*run, *snapshot, Permutation{0}, {}));
  QR_RETURN_IF_ERROR(merge.SeekTo({}));
  uint64_t ids = 0;
  while (true) {
    QR_ASSIGN_OR_RETURN(const bool found, merge.Next());
    if (!found) break;
    const TermId id(merge.ids()[1]);
    const bool dense = dictionary_->layout() == Layout::kDense;
    if (dense && merge.toggles().size() == 2) continue;  // Its term was forgotten.
    if (merge.toggles().size() != 1) return DataLoss("dictionary: id ", id, " appears in two runs");
    if (SequenceOf(id) >= stored_) return DataLoss("dictionary: id ", id, " was never assigned");
    if (SequenceOf(id) < dictionary_->blocks_from_)
      return DataLoss("dictionary: id ", id, " predates term blocks but appears in a run");
    ++ids;
  }
  QR_ASSIGN_OR_RETURN(const uint64_t expected, CheckBlocks());
  if (ids != expected) return DataLoss("dictionary: ", ids, " ids in runs, but ", expected, " terms");
  return ids;
}

StatusOr<uint64_t> DictionaryWriter::CheckBlocks() const {
  uint64_t count = 0;
  TermBlock block;
  const uint64_t terms = dictionary_->terms_per_block();
  for (uint64_t number = dictionary_->BlockOf(dictionary_->blocks_from_); stored_ > 1 && number * terms < stored_; ++number) {
    std::string bytes;
    QR_ASSIGN_OR_RETURN(const bool found, kv_->GetUncached(dictionary_->BlockKeyOf(number), &bytes));
    // A block goes with its last term. CheckRuns notices if the index names one of its terms.
    if (!found && dictionary_->layout() == Layout::kDense) continue;
    if (!found) return DataLoss("dictionary: block ", number, " is missing");
    QR_RETURN_IF_ERROR(dictionary_->DecodeTerms(number, bytes, &block));
    block.terms.resize(std::min(block.terms.size(), stored_ - number * terms));
    QR_RETURN_IF_ERROR(CheckFindable(number * terms, block.terms));
    for (const std::string_view term : block.terms) count += !term.empty();
  }
  return count;
}

Status DictionaryWriter::CheckFindable(uint64_t first_sequence, std::span<const std::string_view> terms) const {
  std::vector<SoughtTerm> sought;
  std::vector<TermId> ids;
  for (size_t i = 0; i < terms.size(); ++i) {
    if (terms[i].empty()) continue;
    QR_ASSIGN_OR_RETURN(const rdf::Term term, rdf::DecodeTerm(terms[i]));
    sought.push_back({dictionary_->options_.fingerprint(terms[i]), terms[i]});
    ids.push_back(dictionary_->MakeId(TagOfEncoded(terms[i]), sought.back().fingerprint, first_sequence + i));
    if (InlineId(term)) return DataLoss("dictionary: id ", ids.back(), " stands for a term that is inline");
  }
  QR_RETURN_IF_ERROR(dictionary_->FindInRuns(sought));
  for (size_t i = 0; i < ids.size(); ++i) {
    if (sought[i].id == kNoTerm) return DataLoss("dictionary: id ", ids[i], ": it has another fingerprint, or a filter hides its term");
    if (sought[i].id != ids[i]) return DataLoss("dictionary: id ", ids[i], ": its term has another id");
  }
  return OkStatus();
}

StatusOr<uint64_t> DictionaryWriter::CheckLists() const {
  uint64_t ids = 0, terms = 0;
  const auto it = kv_->NewIterator(false);
  const std::string by_fingerprint(1, kFingerprintKind), by_sequence(1, kTermKind);
  for (it->Seek(by_fingerprint); it->Valid() && it->key().starts_with(by_fingerprint); it->Next()) {
    const std::string_view list = it->value();
    if (it->key().size() != 17 || list.empty() || list.size() % sizeof(uint64_t) != 0)
      return DataLoss("dictionary: malformed fingerprint key");
    const Hash128 fingerprint{LoadBigEndian64(it->key().data() + 1),
                              LoadBigEndian64(it->key().data() + 9)};
    std::vector<std::string> same_key;
    for (size_t at = 0; at < list.size(); at += sizeof(uint64_t), ++ids) {
      const TermId id(LoadBigEndian64(list.data() + at));
      std::string bytes;
      QR_RETURN_IF_ERROR(CheckTerm(id, fingerprint, &bytes));
      if (std::find(same_key.begin(), same_key.end(), bytes) != same_key.end())
        return DataLoss("dictionary: id ", id, ": its term has another id");
      same_key.push_back(std::move(bytes));
    }
  }
  QR_RETURN_IF_ERROR(it->status());
  for (it->Seek(by_sequence); it->Valid() && it->key().starts_with(by_sequence); it->Next())
    ++terms;
  QR_RETURN_IF_ERROR(it->status());
  if (ids != terms) return DataLoss("dictionary: ", ids, " ids in lists, but ", terms, " terms");
  return ids;
}

StatusOr<uint64_t> DictionaryWriter::Check() const {
  QR_ASSIGN_OR_RETURN(const uint64_t new_ids, CheckRuns());
  // In a dense store such keys are left over from its conversion.
  if (dictionary_->layout() == Layout::kDense) return new_ids;
  QR_ASSIGN_OR_RETURN(const uint64_t old_ids, CheckLists());
  return new_ids + old_ids;
}

}  // namespace quadraft::store

#include "store/companions/companion_builder.h"

#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "store/companions/part_reader.h"

namespace quadraft::store {
namespace {

// A literal of a part takes about so much memory besides its postings, and as much work to list.
constexpr size_t kListedLiteralBytes = 64;
constexpr uint32_t kNoSource = UINT32_MAX;

// Returns the memory that a literal's postings take in a builder, on average over the donors.
size_t BytesPerLiteral(const StoredCompanions& donors) {
  uint64_t bytes = 0, literals = 1;
  for (const auto& donor : donors) {
    for (const PartMeta& part : donor->head.parts) {
      bytes += uint64_t{part.postings} * BuilderBytesOf(donor->head.payload_bytes);
      literals += part.literals;
    }
  }
  return bytes / literals;
}

Status CheckStorable(const search::PostingTable& postings, size_t payload_bytes) {
  bool storable = payload_bytes <= kPayloadBytesMax && postings.postings() <= UINT32_MAX;
  for (size_t key = 0; key < postings.key_count(); ++key) {
    const search::PostingList list = postings.ListAt(key);
    storable &= list.key.size() <= search::kKeyBytesMax && list.payload_bytes == payload_bytes;
  }
  return storable ? OkStatus()
                  : Internal("the indexer has made a key or a payload of a wrong size");
}

}  // namespace

CompanionBuilder::CompanionBuilder(const CompanionName& name, std::shared_ptr<const StoredRun> run,
                                   std::shared_ptr<const search::Indexer> indexer,
                                   CompanionCover donors, const CompanionLimits& limits)
    : name_(name),
      run_(std::move(run)),
      indexer_(std::move(indexer)),
      donors_(std::move(donors)),
      limits_(limits),
      head_{.fingerprint = indexer_->fingerprint(),
            .payload_bytes = static_cast<uint32_t>(indexer_->payload_bytes())} {
  const size_t each = std::max(kListedLiteralBytes, BytesPerLiteral(donors_.companions));
  part_literals_max_ = std::max<size_t>(limits.part_bytes / each, 1);
}

Status CompanionBuilder::Step(const KvSnapshot& snapshot, const Dictionary& dictionary,
                              KvBatch* batch) {
  const uint32_t values = head_.values;
  work_ = 0;
  do {
    switch (stage_) {
      case Stage::kList:
        QR_RETURN_IF_ERROR(List(snapshot, dictionary));
        break;
      case Stage::kInherit:
        QR_RETURN_IF_ERROR(Inherit(snapshot));
        break;
      case Stage::kAnalyse:
        QR_RETURN_IF_ERROR(Analyse(dictionary));
        break;
      case Stage::kSort:
        QR_RETURN_IF_ERROR(Sort());
        break;
      case Stage::kEncode:
        Encode(batch);
        break;
    }
  } while (work_ < limits_.slice_bytes && !head_.finished);
  if (head_.finished || head_.values != values)
    batch->Put(CompanionHeadKey(name_), EncodeCompanionHead(head_));
  return OkStatus();
}

Status CompanionBuilder::List(const KvSnapshot& snapshot, const Dictionary& dictionary) {
  if (listed_all_ || literals_.size() >= part_literals_max_) {
    head_.finished = literals_.empty();
    if (!head_.finished) BeginPart(std::min(literals_.size(), part_literals_max_));
    return OkStatus();
  }
  QR_ASSIGN_OR_RETURN(const Predicates predicates, PredicatesOf(*indexer_, dictionary));
  const size_t before = literals_.size();
  const size_t count =
      std::min(part_literals_max_ - before, limits_.slice_bytes / kListedLiteralBytes + 1);
  RunLiterals literals(*run_, snapshot, /*blocks=*/nullptr, predicates,
                       indexer_->indexes_numbers());
  QR_ASSIGN_OR_RETURN(listed_all_, literals.Read(next_literal_, count, &literals_));
  if (!listed_all_) next_literal_ = TermId(literals_.back().value() + 1);
  work_ += (literals_.size() - before) * kListedLiteralBytes;
  return OkStatus();
}

void CompanionBuilder::BeginPart(size_t count) {
  count_ = count;
  postings_ = std::make_unique<search::PostingTable::Builder>(head_.payload_bytes);
  sources_.clear();
  next_key_.clear();
  for (const auto& donor : donors_.companions) {
    for (const PartMeta& part : donor->head.parts) {
      if (part.low <= literals_[count - 1] && part.high >= literals_.front())
        sources_.push_back({donor.get(), &part});
    }
  }
  source_of_ = {};
  if (!sources_.empty()) {
    source_of_ = NumbersOfIds(literals_.front(), count);
    for (size_t i = 0; i < count; ++i) source_of_.At(literals_[i]) = kNoSource;
  }
  stage_ = Stage::kInherit;
}

Status CompanionBuilder::Inherit(const KvSnapshot& snapshot) {
  if (!sources_.empty()) {
    CompanionPartReader reader(*sources_.back().companion, *sources_.back().part, snapshot,
                               nullptr);
    QR_RETURN_IF_ERROR(reader.Open());
    const auto take = [this](const search::PostingList& list) {
      TakePostings(list);
      return OkStatus();
    };
    QR_ASSIGN_OR_RETURN(const bool ended, reader.VisitSlice(&next_key_, limits_.slice_bytes, take));
    if (!ShrinkIfTooLarge() && ended) sources_.pop_back();
    return OkStatus();
  }
  unknown_.clear();
  analysed_ = 0;
  const bool has_all = donors_.complete && !donors_.companions.empty();
  for (size_t i = 0; !has_all && i < count_; ++i) {
    const uint32_t source = source_of_.Get(literals_[i]);
    if (source == 0 || source == kNoSource) unknown_.push_back(literals_[i]);
  }
  stage_ = Stage::kAnalyse;
  return OkStatus();
}

// Only the run's literals are in source_of_. So this drops those without a row, and what Regroup
// has added.
void CompanionBuilder::TakePostings(const search::PostingList& list) {
  work_ += list.ids.size() * BuilderBytesOf(list.payload_bytes);
  const auto source = static_cast<uint32_t>(sources_.size());
  const auto first = std::ranges::lower_bound(list.ids, literals_.front()) - list.ids.begin();
  size_t end = std::ranges::upper_bound(list.ids, literals_[count_ - 1]) - list.ids.begin();
  if (end > 1 && QR_MUTANT("merge-loses-posting")) --end;
  for (size_t i = first; i < end; ++i) {
    const uint32_t known = source_of_.Get(list.ids[i]);
    if (known == kNoSource || (known == 0 && QR_MUTANT("erasure-keeps-word"))) {
      source_of_.At(list.ids[i]) = source;
    } else if (known != source) {
      continue;
    }
    postings_->Add(list.key, list.ids[i], {list.payload(i), list.payload_bytes});
  }
}

// The average has misjudged these literals. Some excess is cheaper than the second attempt.
bool CompanionBuilder::ShrinkIfTooLarge() {
  if (count_ == 1 || postings_->bytes() <= limits_.part_bytes + limits_.part_bytes / 2)
    return false;
  BeginPart(count_ / 2);
  return true;
}

Status CompanionBuilder::Analyse(const Dictionary& dictionary) {
  const auto add = [this](TermId literal, std::string_view key, std::string_view payload) {
    postings_->Add(key, literal, payload);
  };
  const size_t bytes = limits_.slice_bytes - work_;
  QR_ASSIGN_OR_RETURN(const size_t done, AnalyseLiterals(std::span(unknown_).subspan(analysed_),
                                                         bytes, *indexer_, dictionary, add));
  analysed_ += done;
  if (analysed_ < unknown_.size()) work_ += bytes;
  // Without inherited postings, the part can end at any literal.
  if (unknown_.size() == count_ && postings_->bytes() >= limits_.part_bytes) {
    count_ = analysed_;
    stage_ = Stage::kSort;
  } else if (!ShrinkIfTooLarge() && analysed_ == unknown_.size()) {
    stage_ = Stage::kSort;
  }
  return OkStatus();
}

Status CompanionBuilder::Sort() {
  source_of_ = {};
  unknown_ = {};
  work_ += postings_->bytes();
  std::unique_ptr<search::PostingTable> table = std::move(*std::exchange(postings_, {})).Finish();
  if (table->postings() > 0 && indexer_->regroups()) {
    const auto interrupted = [this] {
      return interrupted_ ? Aborted("the companion is no longer wanted") : OkStatus();
    };
    QR_ASSIGN_OR_RETURN(table, indexer_->Regroup(*table, interrupted));
  }
  if (table->postings() == 0) {
    EndPart();
    return OkStatus();
  }
  QR_RETURN_IF_ERROR(CheckStorable(*table, indexer_->payload_bytes()));
  const PartMeta meta{.low = literals_.front(),
                      .high = literals_[count_ - 1],
                      .literals = static_cast<uint32_t>(count_),
                      .first_value = head_.values};
  writer_ =
      std::make_unique<CompanionPartWriter>(std::move(table), meta, head_.payload_bytes, limits_);
  stage_ = Stage::kEncode;
  return OkStatus();
}

void CompanionBuilder::Encode(KvBatch* batch) {
  const std::string key = CompanionValueKey(name_, head_.values++), value = writer_->NextValue();
  if (!value.empty()) {
    batch->Put(key, value);
    head_.stored_bytes += key.size() + value.size();
    work_ += key.size() + value.size();
  }
  if (!writer_->done()) return;
  head_.parts.push_back(writer_->meta());
  writer_.reset();
  EndPart();
}

void CompanionBuilder::EndPart() {
  literals_.erase(literals_.begin(), literals_.begin() + static_cast<ptrdiff_t>(count_));
  stage_ = Stage::kList;
}

}  // namespace quadraft::store

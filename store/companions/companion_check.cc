#include "store/companions/companion_check.h"

#include "store/companions/part_reader.h"
#include "store/read/companion_request.h"

namespace quadraft::store {
namespace {

constexpr size_t kCheckedLiteralsPerListing = 16u << 10;

}  // namespace

void CompanionCheck::Add(std::string_view key, TermId literal, std::string_view payload,
                         Sum* sum) const {
  ++sum->postings;
  sum->hashes +=
      Fingerprint64(payload, Fingerprint64(indexer_->regroups() ? "" : key, literal.value()));
}

void CompanionCheck::Reject(std::string problem) {
  companion_->damaged = true;
  problem_ = std::move(problem);
  done_ = true;
}

Status CompanionCheck::Step(const KvSnapshot& snapshot, const Dictionary& dictionary) {
  if (next_part_ == companion_->head.parts.size()) return ReadRun(snapshot, dictionary);
  Status read = ReadStored(snapshot);
  if (!absl::IsDataLoss(read)) return read;
  Reject(std::string(Message(read)));
  return OkStatus();
}

Status CompanionCheck::ReadStored(const KvSnapshot& snapshot) {
  const PartMeta& part = companion_->head.parts[next_part_];
  const auto add = [&](const search::PostingList& list) -> Status {
    for (size_t i = 0; i < list.ids.size(); ++i) {
      const TermId id = list.ids[i];
      if (indexer_->regroups() && !IsIndexedId(id, indexer_->indexes_numbers())) continue;
      if (id < part.low || id > part.high)
        return DataLoss(DescribeCompanion(companion_->name), " has a literal in the wrong part");
      Add(list.key, id, {list.payload(i), list.payload_bytes}, &stored_);
    }
    return OkStatus();
  };
  CompanionPartReader reader(*companion_, part, snapshot, /*cache=*/nullptr);
  QR_RETURN_IF_ERROR(reader.Open());
  QR_ASSIGN_OR_RETURN(const bool ended, reader.VisitSlice(&next_key_, slice_bytes_, add));
  if (ended) ++next_part_;
  return OkStatus();
}

Status CompanionCheck::ReadRun(const KvSnapshot& snapshot, const Dictionary& dictionary) {
  if (literals_.empty() && !listed_all_) {
    QR_ASSIGN_OR_RETURN(const Predicates predicates, PredicatesOf(*indexer_, dictionary));
    RunLiterals literals(*run_, snapshot, /*blocks=*/nullptr, predicates,
                         indexer_->indexes_numbers());
    QR_ASSIGN_OR_RETURN(listed_all_,
                        literals.Read(next_literal_, kCheckedLiteralsPerListing, &literals_));
    if (!listed_all_) next_literal_ = TermId(literals_.back().value() + 1);
  }
  const auto add = [this](TermId literal, std::string_view key, std::string_view payload) {
    Add(key, literal, payload, &expected_);
  };
  QR_ASSIGN_OR_RETURN(const size_t analysed,
                      AnalyseLiterals(literals_, slice_bytes_, *indexer_, dictionary, add));
  literals_.erase(literals_.begin(), literals_.begin() + static_cast<ptrdiff_t>(analysed));
  done_ = literals_.empty() && listed_all_;
  if (!done_ || (stored_.postings == expected_.postings && stored_.hashes == expected_.hashes))
    return OkStatus();
  Reject(StrCat(DescribeCompanion(companion_->name), " differs from the run: it has ",
                stored_.postings, " postings, and the run's literals have ", expected_.postings));
  return OkStatus();
}

}  // namespace quadraft::store

#include "store/dictionary/term_search.h"

namespace quadraft::store {

TermSearch::TermSearch(DictionaryWriter& writer)
    : writer_(writer),
      dictionary_(writer.dictionary()),
      may_leave_loop_(dictionary_->used_terms() == nullptr),
      known_end_(writer.next_sequence()) {}

void TermSearch::Add(std::string_view bytes) {
  terms_.push_back({dictionary_->options_.fingerprint(bytes), bytes});
}

// A flush moves terms from memory into the runs, so memory comes first. Few of a load's terms come
// again soon, so the search bypasses the cache of single terms.
Status TermSearch::Run() {
  dictionary_->recent_.FindAll(terms_);
  QR_RETURN_IF_ERROR(dictionary_->FindInRuns(terms_));
  ran_ = true;
  return OkStatus();
}

// IdAt finds the terms that have come since the search began, unless they have left the memory.
Status TermSearch::Complete() {
  const RecentTerms& recent = dictionary_->recent_;
  const bool outdated = recent.first_sequence() > known_end_;
  if (!ran_ || outdated) QR_RETURN_IF_ERROR(dictionary_->FindInRuns(terms_));
  for (const SoughtTerm& term : terms_) {
    if (term.id == kNoTerm) recent.Prefetch(term.fingerprint);
  }
  return OkStatus();
}

StatusOr<TermId> TermSearch::IdAt(size_t number, bool adds) {
  SoughtTerm& term = terms_[number];
  if (term.id == kNoTerm)
    term.id = dictionary_->recent_.Find(term.fingerprint, term.bytes).value_or(kNoTerm);
  if (term.id == kNoTerm && dictionary_->blocks_from_ != 0) {
    QR_ASSIGN_OR_RETURN(const auto listed, dictionary_->FindInLists(term.fingerprint, term.bytes));
    term.id = listed.value_or(kNoTerm);
  }
  return adds ? writer_.UseOrAdd(term) : term.id;
}

}  // namespace quadraft::store

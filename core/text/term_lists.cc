#include "core/text/term_lists.h"

#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "core/text/literal_match.h"
#include "core/text/scoring.h"

namespace quadraft::text {
namespace {

// The corpus hears of work and memory after so many bytes of keys and postings.
constexpr size_t kReportedBytes = size_t{64} << 10;
// The words and positions of ordinary prose take about so many times the bytes of its text.
constexpr size_t kAnalysisGrowth = 8;

void SortDistinct(std::vector<TermId>* ids) {
  if (!std::ranges::is_sorted(*ids)) std::ranges::sort(*ids);
  ids->erase(std::unique(ids->begin(), ids->end()), ids->end());
}

// Appends the union of two ascending ranges of `from` that meet at `middle`.
void AppendUnion(const TermList& from, size_t begin, size_t middle, size_t end, TermList* to) {
  for (size_t left = begin, right = middle; left < middle || right < end;) {
    const bool takes_left = right == end || (left < middle && from.ids[left] <= from.ids[right]);
    const size_t taken = takes_left ? left++ : right++;
    const size_t twin =
        takes_left && right < end && from.ids[right] == from.ids[taken] ? right++ : taken;
    to->ids.push_back(from.ids[taken]);
    to->shares.push_back(std::max(from.shares[taken], from.shares[twin]));
  }
}

// The list of a word has one ascending range for each companion, language and form of the word.
// Each pass merges them in pairs. A literal that has both forms keeps the greater share.
void MergeRanges(TermList* list) {
  const auto end_of_range = [list](size_t at) {
    if (at < list->ids.size()) ++at;
    while (at < list->ids.size() && list->ids[at - 1] < list->ids[at]) ++at;
    return at;
  };
  while (end_of_range(0) < list->ids.size()) {
    TermList merged;
    merged.ids.reserve(list->ids.size());
    merged.shares.reserve(list->ids.size());
    for (size_t begin = 0; begin < list->ids.size();) {
      const size_t middle = end_of_range(begin), end = end_of_range(middle);
      AppendUnion(*list, begin, middle, end, &merged);
      begin = end;
    }
    list->ids = std::move(merged.ids);
    list->shares = std::move(merged.shares);
  }
}

// Reads the list of one matcher.
class TermListReader {
 public:
  TermListReader(const Query& query, size_t matcher, bool counted, double mean_length,
                 size_t held_bytes, search::Corpus& corpus)
      : query_(query),
        number_(matcher),
        matcher_(query.matchers[matcher]),
        counted_(counted),
        mean_length_(mean_length),
        held_bytes_(held_bytes),
        corpus_(corpus),
        meter_(&corpus) {}

  StatusOr<TermList> Read(const search::Companions& companions) && {
    for (const search::KeyRange& range : matcher_.Ranges()) {
      for (const auto& companion : companions) {
        QR_RETURN_IF_ERROR(companion->VisitSome(
            range, [this](std::string_view key) { return Wants(key); },
            [this](const search::PostingList& postings) { return Add(postings); }));
        QR_RETURN_IF_ERROR(status_);
      }
    }
    QR_RETURN_IF_ERROR(ReadInexact());
    Report();
    QR_RETURN_IF_ERROR(status_);
    if (matcher_.is_word()) {
      MergeRanges(&list_);
    } else {
      SortDistinct(&list_.ids);
    }
    SortDistinct(&list_.other_ids);
    return std::move(list_);
  }

 private:
  // Sorting a list takes as much memory again.
  size_t HeldBytes() const {
    return held_bytes_ + 2 * list_.bytes() + inexact_.capacity() * sizeof(TermId);
  }
  void Report() {
    status_.Update(meter_.status());
    if (status_.ok()) status_ = corpus_.CountWork(std::exchange(work_, 0));
    if (status_.ok()) status_ = corpus_.Hold(HeldBytes());
  }
  void Count(size_t work) {
    work_ += work;
    if (work_ >= kReportedBytes) Report();
  }

  // After an error it wants any key, so that Add can end the visit.
  bool Wants(std::string_view bytes) {
    Count(bytes.size());
    if (!status_.ok()) return true;
    const WordKey key = WordKey::Parse(bytes);
    return (counted_ || key.is_cut() || query_.language.Accepts(key.tag)) &&
           matcher_.Wants(key, query_.analyzer.StemmerFor(key.tag), meter_);
  }

  Status Add(const search::PostingList& postings) {
    if (!status_.ok()) return status_;
    const WordKey key = WordKey::Parse(postings.key);
    const auto append_to = [&](std::vector<TermId>& ids) {
      ids.insert(ids.end(), postings.ids.begin(), postings.ids.end());
    };
    if (key.is_cut() && !QR_MUTANT("cut-key-trusted")) {
      append_to(inexact_);
    } else if (!query_.language.Accepts(key.tag)) {
      append_to(list_.other_ids);
    } else if (!matcher_.is_word()) {
      append_to(list_.ids);
    } else {
      AddShares(postings);
    }
    Count(postings.ids.size() * (sizeof(TermId) + kPayloadBytes));
    return OkStatus();
  }

  void AddShares(const search::PostingList& postings) {
    size_t size = list_.ids.size();
    list_.ids.resize(size + postings.ids.size());
    list_.shares.resize(list_.ids.size());
    for (size_t i = 0; i < postings.ids.size(); ++i) {
      const WordCounts counts = WordCounts::Decode(postings.payload(i));
      if (counts.frequency == 0) {
        inexact_.push_back(postings.ids[i]);
        continue;
      }
      list_.ids[size] = postings.ids[i];
      list_.shares[size++] = Saturation(counts, mean_length_);
    }
    list_.ids.resize(size);
    list_.shares.resize(size);
  }

  Status ReadInexact() {
    if (inexact_.empty()) return OkStatus();
    SortDistinct(&inexact_);
    LiteralMatch match(query_, meter_);
    const auto check = [&](TermId id, uint32_t, const rdf::TermView& text) {
      match.Load(text);
      const std::optional<double> share = match.ShareOf(number_, mean_length_);
      if (share && query_.language.Accepts(text.LanguageTag())) {
        list_.ids.push_back(id);
        if (matcher_.is_word()) list_.shares.push_back(*share);
      } else if (share && counted_) {
        list_.other_ids.push_back(id);
      }
      return meter_.status();
    };
    return ReadVisibleTexts(inexact_, HeldBytes(), corpus_, check);
  }

  const Query& query_;
  const size_t number_;
  const Matcher& matcher_;
  const bool counted_;
  const double mean_length_;
  const size_t held_bytes_;
  search::Corpus& corpus_;
  WorkMeter meter_;

  TermList list_;
  std::vector<TermId> inexact_;
  size_t work_ = 0;
  Status status_;
};

}  // namespace

StatusOr<std::vector<TermList>> ReadTermLists(const Query& query, std::span<const size_t> counted,
                                              const search::Indexer& indexer,
                                              search::Corpus& corpus) {
  WorkMeter meter(&corpus);
  const auto needed = [&](std::string_view bytes, std::string_view) {
    const WordKey key = WordKey::Parse(bytes);
    const StemmerId stemmer = query.analyzer.StemmerFor(key.tag);
    return std::ranges::any_of(
        query.matchers, [&](const Matcher& matcher) { return matcher.Wants(key, stemmer, meter); });
  };
  QR_ASSIGN_OR_RETURN(const search::Companions companions, corpus.CompanionsOf(indexer, needed));
  QR_RETURN_IF_ERROR(meter.status());
  std::vector<TermList> lists;
  size_t held_bytes = 0;
  for (size_t matcher = 0; matcher < query.matchers.size(); ++matcher) {
    TermListReader reader(query, matcher, std::ranges::binary_search(counted, matcher),
                          indexer.definition().mean_length, held_bytes, corpus);
    QR_ASSIGN_OR_RETURN(TermList list, std::move(reader).Read(companions));
    held_bytes += list.bytes();
    lists.push_back(std::move(list));
  }
  return lists;
}

Status ChargeAnalysis(const rdf::TermView& text, size_t held_bytes, search::Corpus& corpus) {
  QR_RETURN_IF_ERROR(corpus.CountWork(text.value.size()));
  if (text.value.size() < kReportedBytes) return OkStatus();
  return corpus.Hold(held_bytes + kAnalysisGrowth * text.value.size());
}

Status ReadVisibleTexts(std::span<const TermId> ids, size_t held_bytes, search::Corpus& corpus,
                        TextVisitor visit) {
  if (ids.empty()) return OkStatus();
  std::vector<uint32_t> quads;
  QR_RETURN_IF_ERROR(corpus.CountQuads(ids, &quads));
  std::vector<TermId> visible;
  for (size_t i = 0; i < ids.size(); ++i) {
    if (quads[i] > 0) visible.push_back(ids[i]);
  }
  std::erase(quads, 0);
  return corpus.ReadLiterals(visible, [&](size_t i, const rdf::TermView& text) {
    QR_RETURN_IF_ERROR(ChargeAnalysis(text, held_bytes, corpus));
    return visit(visible[i], quads[i], text);
  });
}

}  // namespace quadraft::text

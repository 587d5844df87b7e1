// Two small indexers, and the comparison of a view's companions with brute force.
#ifndef QUADRAFT_STORE_COMPANIONS_COMPANION_TESTING_H_
#define QUADRAFT_STORE_COMPANIONS_COMPANION_TESTING_H_

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/str_split.h"
#include "core/search/posting_table.h"
#include "store/companions/companion_catalog.h"
#include "store/companions/companion_keeper.h"
#include "store/read/companion_request.h"
#include "store/state/history_testing.h"

namespace quadraft::store {

inline constexpr CompanionLimits kTinyLimits{
    .part_bytes = 1500, .slice_bytes = 300, .block_postings_max = 5, .page_keys = 3};

// The keys are the words of a string, behind the version. The payload has the word's count, which
// depends on the key, and the number of words, which does not.
class WordIndexer : public search::Indexer {
 public:
  explicit WordIndexer(std::vector<std::string> predicates, std::string version = "",
                       size_t payload_bytes = 2)
      : Indexer({.predicates = std::move(predicates)}, payload_bytes,
                StrCat(version, "/", payload_bytes)),
        version_(std::move(version)) {}

  void AddPostings(const rdf::TermView& literal, search::PostingSink add) const override {
    ++analysed;
    if (literal.datatype == rdf::kXsdInteger) return;
    std::map<std::string, char> counts;
    char length = 0;
    for (const auto word : absl::StrSplit(std::string(literal.value), ' ', absl::SkipEmpty())) {
      ++counts[version_ + std::string(word)];
      ++length;
    }
    for (const auto& [word, count] : counts) add(word, std::string{count, length});
  }

  // Counts the calls of AddPostings.
  mutable uint64_t analysed = 0;

 private:
  const std::string version_;
};

// Like the index of vectors, it has one long payload for each literal, and keys that depend on the
// other literals. The payload begins with the text.
class GroupingIndexer : public WordIndexer {
 public:
  static constexpr size_t kPayloadBytes = 48;

  GroupingIndexer() : WordIndexer({}, "", kPayloadBytes) {}

  void AddPostings(const rdf::TermView& literal, search::PostingSink add) const override {
    ++analysed;
    std::string payload(literal.value);
    payload.resize(kPayloadBytes);
    if (literal.datatype != rdf::kXsdInteger) add("", payload);
  }
  bool regroups() const override { return true; }
  StatusOr<std::unique_ptr<search::PostingTable>> Regroup(
      const search::PostingTable& postings,
      absl::FunctionRef<Status()> interrupted) const override {
    QR_RETURN_IF_ERROR(interrupted());
    search::PostingTable::Builder builder(kPayloadBytes);
    std::set<TermId> seen;
    QR_RETURN_IF_ERROR(postings.Visit({}, [&](const search::PostingList& list) -> Status {
      for (size_t i = 0; i < list.ids.size(); ++i) {
        if (!MayHavePostings(list.ids[i]) || !seen.insert(list.ids[i]).second)
          return Internal("Regroup got a centre, or a literal twice");
        const std::string_view payload(list.payload(i), kPayloadBytes);
        builder.Add(StrCat("list", seen.size() % 5), list.ids[i], payload);
        if (seen.size() == 1) builder.Add("centre", TermId(2), payload);
      }
      return OkStatus();
    }));
    return std::move(builder).Finish();
  }
};

inline std::string PredicateIri(uint64_t number) { return StrCat("http://example/p", number); }

inline Quad TextQuad(uint64_t subject, std::string text, uint64_t predicate = 0) {
  return {Term::Iri(StrCat("http://example/s", subject)), Term::Iri(PredicateIri(predicate)),
          Term::Literal(std::move(text)), Term::DefaultGraph()};
}

inline StatusOr<search::Companions> AllCompanions(const ReadView& view,
                                                  const search::Indexer& indexer,
                                                  const std::vector<TermId>& predicates = {}) {
  const auto needed = [](std::string_view, std::string_view) { return true; };
  const auto progress = [](size_t) { return OkStatus(); };
  search::Companions companions;
  QR_RETURN_IF_ERROR(view.CompanionsOf({indexer, predicates, needed, progress}, &companions));
  return companions;
}

// A key, a literal and a payload.
using TestPosting = std::tuple<std::string, TermId, std::string>;

// Also checks that the postings ascend.
inline StatusOr<std::vector<TestPosting>> PostingsIn(const search::Companion& companion,
                                                     const search::KeyRange& range = {}) {
  std::vector<TestPosting> postings;
  QR_RETURN_IF_ERROR(companion.Visit(range, [&](const search::PostingList& list) -> Status {
    for (size_t i = 0; i < list.ids.size(); ++i) {
      TestPosting next(list.key, list.ids[i], std::string(list.payload(i), list.payload_bytes));
      if (!postings.empty() && postings.back() >= next) return Internal("postings out of order");
      postings.push_back(std::move(next));
    }
    return OkStatus();
  }));
  return postings;
}

// Compares what the companions propose in `range` for the literals of `quads` with an analysis of
// those. Each companion must have all postings of a literal or none.
inline Status CompareWithBruteForce(const ReadView& view, const WordIndexer& indexer,
                                    const QuadSet& quads, const search::KeyRange& range = {}) {
  std::vector<TermId> predicates;
  for (const std::string& iri : indexer.definition().predicates) {
    QR_ASSIGN_OR_RETURN(const std::optional<TermId> id, view.Find(Term::Iri(iri)));
    predicates.push_back(id.value_or(MakeTermId(IdTag::kLocal, 1)));
  }
  std::map<TermId, std::set<TestPosting>> expected;
  const uint64_t analysed = indexer.analysed;
  for (const Quad& quad : UserQuadsOf(quads)) {
    if (!quad.object.is_literal() || !indexer.definition().Covers(quad.predicate.value)) continue;
    QR_ASSIGN_OR_RETURN(const std::optional<TermId> id, view.Find(quad.object));
    if (!id) return Internal("the view lacks the literal ", quad.object.value);
    indexer.AddPostings(rdf::TermView::Of(quad.object), [&](auto key, auto payload) {
      if (key >= range.low && (!range.high || key < *range.high))
        expected[*id].emplace(key, *id, payload);
    });
  }
  indexer.analysed = analysed;
  QR_ASSIGN_OR_RETURN(const auto companions, AllCompanions(view, indexer, predicates));
  std::set<TermId> proposed;
  for (const auto& companion : companions) {
    std::map<TermId, std::set<TestPosting>> found;
    QR_ASSIGN_OR_RETURN(const auto postings, PostingsIn(*companion, range));
    for (const auto& [key, id, payload] : postings) {
      if (key < range.low || (range.high && key >= *range.high)) return Internal("key ", key);
      if (expected.contains(id)) found[id].emplace(indexer.regroups() ? "" : key, id, payload);
    }
    for (const auto& [id, of_literal] : found) {
      if (of_literal != expected[id]) return Internal("the postings of ", id, " are wrong");
      proposed.insert(id);
    }
  }
  if (proposed.size() == expected.size()) return OkStatus();
  return Internal("the companions propose ", proposed.size(), " of ", expected.size(), " literals");
}

struct CompanionMachine : CutMachine {
  explicit CompanionMachine(Layout layout = Layout::kDense, uint64_t retention = 1'000'000)
      : CutMachine(layout, retention) {}

  // The states keep it alive.
  CompanionKeeper& keeper() const { return *CompanionKeeper::Of(*kv); }
  void Index(Indexers indexers) const {
    keeper().SetLimits(kTinyLimits);
    keeper().SetIndexers(std::move(indexers));
  }
  void RunEvents(uint64_t count) {
    while (count > 0 && env.RunOne()) --count;
  }
  void SetFreeBytes(uint64_t bytes) {
    env.memory_disk().set_space({.total_bytes = uint64_t{1} << 40, .free_bytes = bytes});
  }

  StatusOr<CompanionReport> Verify(const search::Indexer& indexer) {
    std::optional<StatusOr<CompanionReport>> report;
    keeper().Verify(indexer.fingerprint(), [&report](auto result) { report = std::move(result); });
    for (int i = 0; i < kEventsMax && !report && env.RunOne();) ++i;
    return report.value_or(Internal("the verification does not end"));
  }

  // Returns all keys of one kind, with their values.
  std::map<std::string, std::string> Stored(char kind) const {
    std::map<std::string, std::string> stored;
    const auto it = kv->NewIterator();
    for (it->Seek({&kind, 1}); it->Valid() && it->key().starts_with(kind); it->Next())
      stored.emplace(it->key(), it->value());
    return stored;
  }

  // Returns the keys in all pages of all companions, whether those are visible or not.
  std::set<std::string> StoredWords() const {
    std::set<std::string> words;
    for (const auto& [key, value] : Stored(kCompanionValueKind)) {
      const KeyPage page = KeyPage::Decode(value).value_or(KeyPage());
      for (size_t i = 0; i < page.size(); ++i) words.emplace(page.key(i));
    }
    return words;
  }

  // Lets all work end. Then each index is complete and right, and no other companion is left.
  Status Settle(const Indexers& indexers) {
    env.RunUntilIdle();
    std::map<Hash128, uint64_t> bytes;
    for (const auto& indexer : indexers) {
      const CompanionProgress progress = keeper().ProgressOf(indexer->fingerprint());
      if (progress.building || progress.rows_covered != progress.rows || !progress.obstacle.empty())
        return Internal("an idle store has an unfinished index: ", progress.obstacle);
      QR_ASSIGN_OR_RETURN(const CompanionReport report, Verify(*indexer));
      if (report.wrong > 0) return Internal(report.problems.front());
      if (report.rows_unchecked > 0) return Internal("some rows were not checked");
      bytes[indexer->fingerprint()] = progress.stored_bytes;
    }
    std::set<CoverKey> covered;
    uint64_t counted = 0, stored = 0;
    for (const auto& [key, value] : Stored(kCompanionHeadKind)) {
      QR_ASSIGN_OR_RETURN(const CompanionName name, DecodeCompanionHeadKey(key));
      QR_ASSIGN_OR_RETURN(const CompanionHead head, DecodeCompanionHead(value));
      QR_ASSIGN_OR_RETURN(const bool named, IsNamed(*kv, name.run));
      if (!head.finished || !named || !bytes.contains(head.fingerprint) ||
          !covered.emplace(name.run, head.fingerprint).second) {
        return Internal("a companion of run ", name.run.run, " is left over");
      }
    }
    for (const auto& [fingerprint, of_index] : bytes) counted += of_index;
    for (const auto& [key, value] : Stored(kCompanionValueKind))
      stored += key.size() + value.size();
    if (stored != counted) return Internal(stored, " bytes are stored, and ", counted, " counted");
    return OkStatus();
  }
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_COMPANIONS_COMPANION_TESTING_H_

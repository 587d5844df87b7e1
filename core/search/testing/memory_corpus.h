// A corpus in memory, for the tests and benchmarks of the kinds of search.
//
//   MemoryCorpus corpus;
//   corpus.Add(rdf::Term::Literal("a red fox"));
//   corpus.Add(rdf::Term::Literal("a hidden fox"), /*quads=*/0);
//   corpus.Index(*indexer, /*companions=*/2);   // Without this, searches scan.
#ifndef QUADRAFT_CORE_SEARCH_TESTING_MEMORY_CORPUS_H_
#define QUADRAFT_CORE_SEARCH_TESTING_MEMORY_CORPUS_H_

#include <memory>
#include <utility>
#include <vector>

#include "core/rdf/term.h"
#include "core/search/posting_table.h"
#include "core/search/search.h"

namespace quadraft::search {

class MemoryCorpus final : public Corpus {
 public:
  // Adds a new literal. One without quads is still proposed, as a deleted or hidden one is.
  TermId Add(rdf::Term literal, uint32_t quads = 1) {
    literals_.push_back({std::move(literal), quads});
    all_quads_ += quads;
    return TermId(kFirstId + literals_.size() - 1);
  }
  const rdf::Term& TermOf(TermId id) const { return literals_[id.value() - kFirstId].term; }
  uint32_t QuadsOf(TermId id) const { return literals_[id.value() - kFirstId].quads; }
  uint64_t literals_read() const { return literals_read_; }

  // Deals the literals out to so many companions. With several, some literals lie in two.
  void Index(const Indexer& indexer, size_t companions = 1) {
    companions_.clear();
    for (size_t part = 0; part < companions; ++part) {
      auto table = Build(
          indexer, [&](size_t i) { return i % companions == part || (part == 0 && i % 7 == 0); },
          [](std::string_view, std::string_view) { return true; });
      if (indexer.regroups()) table = *indexer.Regroup(*table, [] { return OkStatus(); });
      companions_.push_back(std::move(table));
    }
  }

  StatusOr<Companions> CompanionsOf(const Indexer& indexer, PostingTest needed) override {
    if (!companions_.empty()) return companions_;
    return Companions{Build(indexer, [](size_t) { return true; }, needed)};
  }
  StatusOr<uint64_t> CountAll() override { return all_quads_; }
  Status CountQuads(std::span<const TermId> literals, std::vector<uint32_t>* counts) override {
    counts->clear();
    for (size_t i = 0; i < literals.size(); ++i) {
      if (i > 0 && literals[i - 1] >= literals[i]) return Internal("the literals do not ascend");
      counts->push_back(QuadsOf(literals[i]));
    }
    return OkStatus();
  }
  StatusOr<std::vector<TermId>> AllLiterals() override {
    std::vector<TermId> ids;
    for (size_t i = 0; i < literals_.size(); ++i) {
      if (literals_[i].quads > 0) ids.emplace_back(kFirstId + i);
    }
    return ids;
  }
  Status ReadLiterals(std::span<const TermId> literals, LiteralVisitor visit) override {
    for (size_t i = 0; i < literals.size(); ++i, ++literals_read_) {
      if (QuadsOf(literals[i]) == 0) return DataLoss("the search read a literal without a quad");
      QR_RETURN_IF_ERROR(visit(i, rdf::TermView::Of(TermOf(literals[i]))));
    }
    return OkStatus();
  }
  Status CountWork(size_t) override { return OkStatus(); }
  Status Hold(size_t) override { return OkStatus(); }

 private:
  static constexpr uint64_t kFirstId = uint64_t{3} << 60;
  struct Literal {
    rdf::Term term;
    uint32_t quads;
  };

  std::unique_ptr<PostingTable> Build(const Indexer& indexer, absl::FunctionRef<bool(size_t)> takes,
                                      PostingTest needed) const {
    PostingTable::Builder builder(indexer.payload_bytes());
    for (size_t i = 0; i < literals_.size(); ++i) {
      if (!takes(i)) continue;
      indexer.AddPostings(rdf::TermView::Of(literals_[i].term),
                          [&](std::string_view key, std::string_view payload) {
                            if (needed(key, payload))
                              builder.Add(key, TermId(kFirstId + i), payload);
                          });
    }
    return std::move(builder).Finish();
  }

  std::vector<Literal> literals_;
  uint64_t all_quads_ = 0, literals_read_ = 0;
  Companions companions_;
};

}  // namespace quadraft::search

#endif  // QUADRAFT_CORE_SEARCH_TESTING_MEMORY_CORPUS_H_

// A ReadView over quads held in memory, for tests: sorted vectors and a dictionary of its own.
//
//   auto view = MemoryView::Of({quad1, quad2});
//   auto after = view->With(effect.writes);          // A new view; the old one stays as it is.
//   EXPECT_EQ(after->Quads(), ...);
//
// Ids follow store/read/term_id.h, and two views do not share them. By default the view is like a
// bucketed store, whose ids are in no useful order, so that no test can rely on one by accident.
#ifndef QUADRAFT_SPARQL_TESTING_MEMORY_VIEW_H_
#define QUADRAFT_SPARQL_TESTING_MEMORY_VIEW_H_

#include <array>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/rdf/term.h"
#include "core/txn/write_set.h"
#include "store/read/characteristic_sets.h"
#include "store/read/read_view.h"

namespace quadraft::sparql {

class MemoryView : public store::ReadView {
 public:
  using Key = std::array<TermId, 4>;

  static std::shared_ptr<const MemoryView> Of(std::vector<rdf::Quad> quads);
  // A view like a dense store's. It has all eight orders, and numbers the terms in the order in
  // which `quads` first uses them.
  static std::shared_ptr<const MemoryView> Dense(std::vector<rdf::Quad> quads);
  std::shared_ptr<const MemoryView> With(const txn::WriteSet& writes) const;
  // All quads, sorted by rdf::Quad's order, each once.
  const std::vector<rdf::Quad>& Quads() const { return quads_; }

  Timestamp timestamp() const override { return Timestamp(1); }
  std::unique_ptr<store::QuadScan> Scan(const store::ScanSpec& spec) const override;
  StatusOr<uint64_t> EstimateRows(const store::ScanSpec& spec) const override;
  StatusOr<std::optional<uint64_t>> EstimateDistinct(const store::ScanSpec& spec) const override;
  StatusOr<std::shared_ptr<const store::CharacteristicSets>> SetsOf(TermId graph) const override {
    return store::CharacteristicSets::Collect(*this, graph);
  }
  StatusOr<std::optional<TermId>> Find(const rdf::Term& term) const override;
  StatusOr<rdf::Term> Lookup(TermId id) const override;
  bool HasOrder(store::Permutation order) const override {
    return dense_ || ReadView::HasOrder(order);
  }

 private:
  MemoryView(std::vector<rdf::Quad> quads, bool dense);
  TermId Intern(const rdf::Term& term);
  // The rows of the permutation that start with the prefix: [first, second).
  std::pair<const Key*, const Key*> Range(const store::ScanSpec& spec) const;

  const bool dense_;
  std::vector<rdf::Quad> quads_;
  std::map<std::string, TermId> ids_;  // By EncodeTerm.
  std::map<TermId, rdf::Term> terms_;
  std::array<std::vector<Key>, store::kOrderCount>
      rows_;  // Columns in the permutation's order.
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_TESTING_MEMORY_VIEW_H_

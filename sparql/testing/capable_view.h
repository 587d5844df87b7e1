// A view that offers every optional feature of ReadView, for tests of what a wrapper passes on.
#ifndef QUADRAFT_SPARQL_TESTING_CAPABLE_VIEW_H_
#define QUADRAFT_SPARQL_TESTING_CAPABLE_VIEW_H_

#include <memory>
#include <string>
#include <vector>

#include "sparql/testing/memory_view.h"
#include "store/read/forwarding_view.h"
#include "store/read/term_id.h"

namespace quadraft::sparql {

class CapableView : public store::ForwardingView {
 public:
  explicit CapableView(const std::vector<rdf::Quad>& quads)
      : ForwardingView(MemoryView::Dense(quads)) {}

  bool is_gathered() const override { return true; }
  bool has_column_scans() const override { return true; }
  std::unique_ptr<store::QuadScan> ScanColumns(const store::ScanSpec& spec,
                                               const store::ColumnNeed&) const override {
    return Scan(spec);
  }
  std::vector<TermId> SampleKeys(const store::ScanSpec&, size_t) const override {
    return {store::kDefaultGraphId};
  }
  bool is_thread_safe() const override { return true; }
  std::vector<const ReadView*> Parts() const override { return {base().get()}; }
};

// Lists the optional features that `view` offers.
inline std::string FeaturesOf(const store::ReadView& view) {
  std::string features;
  if (view.SetsOf(store::kDefaultGraphId).value() != nullptr) features += "sets ";
  if (view.is_gathered()) features += "gathered ";
  if (view.HasOrder(store::Permutation::kPsog)) features += "orders ";
  if (view.has_column_scans()) features += "columns ";
  if (view.ScanColumns({}, {}) != nullptr) features += "column-scan ";
  if (!view.SampleKeys({}, 1).empty()) features += "keys ";
  if (view.is_thread_safe()) features += "threads ";
  if (!view.Parts().empty()) features += "parts ";
  if (!features.empty()) features.pop_back();
  return features;
}

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_TESTING_CAPABLE_VIEW_H_

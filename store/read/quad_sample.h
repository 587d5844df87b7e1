// About how many quads of a view match a pattern, for views that cannot tell from their indexes:
// read off the quads of some subjects.
//
//   QR_ASSIGN_OR_RETURN(const QuadSample sample, QuadSample::Collect(view));
//   sample.Rows({.permutation = Permutation::kPosg, .prefix = {predicate}})
//
// The subjects are drawn from the whole range of ids (subject_sample.h).
#ifndef QUADRAFT_STORE_READ_QUAD_SAMPLE_H_
#define QUADRAFT_STORE_READ_QUAD_SAMPLE_H_

#include <array>
#include <cstdint>
#include <optional>
#include <vector>

#include "store/read/read_view.h"

namespace quadraft::store {

class QuadSample {
 public:
  // About this many quads are read.
  static constexpr size_t kRows = 1024;
  // The same for a sample of one graph, where most patterns are matched.
  static constexpr size_t kGraphRows = 8192;
  // Of one subject; further ones are passed over.
  static constexpr size_t kSubjectRows = 256;

  // The part of all subjects, IRIs or blank nodes as this one is, that have lower ids; more than 0.
  // This holds only for the ids of a bucketed store, so the sample does not use it.
  static double PartBefore(TermId subject);

  // The view's errors.
  static StatusOr<QuadSample> Collect(const ReadView& view);
  // A sample of one graph, which answers only for prefixes that name that graph.
  static StatusOr<QuadSample> Collect(const ReadView& view, TermId graph);

  // About how many rows ReadView::Scan has; 0: fewer than the sample can show.
  uint64_t Rows(const ScanSpec& spec) const;
  // As ReadView::EstimateDistinct.
  std::optional<uint64_t> Distinct(const ScanSpec& spec) const;

 private:
  using Quad = std::array<TermId, 4>;  // By position.
  struct Part {
    std::vector<Quad> quads;
    double weight = 1;  // How many quads of the view each stands for.
  };

  std::vector<Part> parts_;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_READ_QUAD_SAMPLE_H_

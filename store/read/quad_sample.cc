#include "store/read/quad_sample.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "store/read/subject_sample.h"
#include "store/read/term_id.h"

namespace quadraft::store {
namespace {

bool Matches(const std::array<TermId, 4>& quad, const ScanSpec& spec) {
  const auto columns = PermutationColumns(spec.permutation);
  for (size_t i = 0; i < spec.prefix.size(); ++i) {
    if (quad[static_cast<size_t>(columns[i])] != spec.prefix[i]) return false;
  }
  return true;
}

}  // namespace

double QuadSample::PartBefore(TermId subject) {
  const uint64_t bucket = IdValueOf(subject) >> (kIdValueBits - kBucketBits);
  return static_cast<double>(std::max<uint64_t>(bucket, 1)) / kBucketCount;
}

StatusOr<QuadSample> QuadSample::Collect(const ReadView& view) { return Collect(view, kNoTerm); }

StatusOr<QuadSample> QuadSample::Collect(const ReadView& view, TermId graph) {
  const bool all = graph == kNoTerm;
  const ScanSpec spec = all ? ScanSpec{Permutation::kSpog} : ScanSpec{Permutation::kGspo, {graph}};
  QR_ASSIGN_OR_RETURN(std::vector<SubjectWindow> windows,
                      SampleSubjects(view, spec, {all ? kRows : kGraphRows, kSubjectRows}));
  QuadSample sample;
  for (SubjectWindow& window : windows) {
    if (!all) {
      for (Quad& quad : window.rows) quad[static_cast<size_t>(Position::kGraph)] = graph;
    }
    sample.parts_.push_back({std::move(window.rows), window.weight});
  }
  return sample;
}

uint64_t QuadSample::Rows(const ScanSpec& spec) const {
  double rows = 0;
  for (const Part& part : parts_) {
    const auto matches = [&spec](const Quad& quad) { return Matches(quad, spec); };
    const auto found = std::count_if(part.quads.begin(), part.quads.end(), matches);
    rows += part.weight * static_cast<double>(found);
  }
  return static_cast<uint64_t>(rows);
}

// A subject is in the sample with all its quads, so that they are counted like rows. Of other
// values each that was met in one part stands for many such, and those that were met in several
// are taken for all of their kind (Charikar and others: "Towards estimation error guarantees for
// distinct values", PODS 2000).
std::optional<uint64_t> QuadSample::Distinct(const ScanSpec& spec) const {
  const Position position = PermutationColumns(spec.permutation)[spec.prefix.size()];
  std::vector<std::pair<TermId, size_t>> values;  // Each with the number of its part.
  for (size_t part = 0; part < parts_.size(); ++part) {
    for (const Quad& quad : parts_[part].quads) {
      if (Matches(quad, spec)) values.emplace_back(quad[static_cast<size_t>(position)], part);
    }
  }
  std::sort(values.begin(), values.end());
  values.erase(std::unique(values.begin(), values.end()), values.end());
  double distinct = 0;
  for (auto at = values.begin(); at != values.end();) {
    const auto next =
        std::find_if(at, values.end(), [at](const auto& one) { return one.first != at->first; });
    const double weight = parts_[at->second].weight;
    if (position == Position::kSubject) {
      distinct += weight;
    } else {
      distinct += next - at == 1 ? std::sqrt(weight) : 1;
    }
    at = next;
  }
  return distinct < 1 ? std::optional<uint64_t>() : static_cast<uint64_t>(distinct);
}

}  // namespace quadraft::store

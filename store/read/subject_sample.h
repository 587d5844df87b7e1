// Draws a weighted sample of the subjects of a scan, each with its rows.
//
//   QR_ASSIGN_OR_RETURN(const std::vector<SubjectWindow> windows,
//                       SampleSubjects(view, {Permutation::kGspo, {graph}}, {.rows = 8192}));
//   for (const SubjectWindow& window : windows) rows += window.weight * window.rows.size();
//
// Dense ids follow the order in which terms were first written, so no single range of them is a
// random sample. They also have gaps of any size, because all kinds of terms, all graphs and all
// shards share one sequence. The sampler therefore reads short windows of neighboring subjects,
// and always places the next one in the unread range that is likely to hold the most rows. A
// window's weight is the ratio of the ids that it stands for to those that it covers. This also
// works for bucketed ids, which are spread evenly. A cluster of subjects can be missed if it has
// less than about 1/sqrt(rows) of the ids and lies between thinly spread ones.
//
// The sample is a function of the scan's rows alone. No estimate of the view is used, so rows that
// a view hides have no effect on it.
#ifndef QUADRAFT_STORE_READ_SUBJECT_SAMPLE_H_
#define QUADRAFT_STORE_READ_SUBJECT_SAMPLE_H_

#include <array>
#include <cstddef>
#include <vector>

#include "store/read/read_view.h"

namespace quadraft::store {

struct SubjectWindow {
  // The columns after the scan's prefix, in the scan's order. Unused columns are kNoTerm.
  std::vector<std::array<TermId, 4>> rows;
  // How many rows of the scan each of them stands for. It is 1 if no row was left unread.
  double weight = 1;
};

struct SampleSize {
  // The sampler stops once it has this many rows. It exceeds them by at most one window, and opens
  // at most about 4 * sqrt(rows) scans.
  size_t rows = 1024;
  // Further rows of one subject are left out.
  size_t subject_rows_max = 256;
};

// The first column after the prefix of `spec` must be the subject. Returns the view's errors.
StatusOr<std::vector<SubjectWindow>> SampleSubjects(const ReadView& view, const ScanSpec& spec,
                                                    SampleSize size);

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_READ_SUBJECT_SAMPLE_H_

#include "store/read/subject_sample.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <numbers>
#include <utility>

#include "store/read/term_id.h"

namespace quadraft::store {
namespace {

// Fewer subjects say too little about the distances between ids.
constexpr size_t kWindowSubjectsMin = 4;
// The rows that are fetched beyond a window's size, which usually hold the end of its last subject.
constexpr size_t kSpareRows = 32;
// Probes that find a gap add no rows, so their number has a bound of its own.
constexpr size_t kProbesPerWindow = 4;
// The search for the last subject multiplies its range by kGallop, and then halves it.
constexpr uint64_t kGallop = 8;
constexpr int kBisectionsMax = 16;
constexpr uint64_t kEndPrecision = 4096;
// The ranges on each side of a range that show how much of it lies in gaps.
constexpr size_t kNeighbors = 8;

// The ids in [begin, end). The window has the subjects below `unread`, which is the id of a subject
// or else `end`.
struct IdRange {
  uint64_t begin = 0, unread = 0, end = 0;
  // True if the probe that made this range fell into a gap wider than the window.
  bool after_gap = false;
  double rows_per_id = 0;
  SubjectWindow window;

  double unread_ids() const { return static_cast<double>(end - unread); }
  void Measure() {
    rows_per_id = static_cast<double>(window.rows.size()) / static_cast<double>(unread - begin);
  }
};

class SubjectSampler {
 public:
  SubjectSampler(const ReadView& view, ScanSpec spec, SampleSize size)
      : view_(view),
        spec_(std::move(spec)),
        size_(size),
        window_rows_(static_cast<size_t>(std::sqrt(static_cast<double>(size.rows))) + 1) {}

  StatusOr<std::vector<SubjectWindow>> Run() {
    for (const IdTag tag : {IdTag::kIri, IdTag::kBlank}) QR_RETURN_IF_ERROR(AddKind(tag));
    for (size_t probe = 0; probe < kProbesPerWindow * window_rows_ && rows_ < size_.rows; ++probe) {
      QR_ASSIGN_OR_RETURN(const bool more, Refine(probe));
      if (!more) break;
    }
    std::vector<SubjectWindow> windows;
    windows.reserve(ranges_.size());
    for (size_t i = 0; i < ranges_.size(); ++i) {
      IdRange& range = ranges_[i];
      const auto read = static_cast<double>(range.unread - range.begin);
      range.window.weight = 1 + Occupancy(i) * range.unread_ids() / read;
      windows.push_back(std::move(range.window));
    }
    return windows;
  }

 private:
  // Adds ranges for all subjects that have the tag. One window lies at each end, so that a first or
  // a recent load is seen even if it has a tiny share of the ids.
  Status AddKind(IdTag tag) {
    const uint64_t first = MakeTermId(tag, 0).value();
    IdRange range{.begin = first, .unread = first, .end = first + kIdValueMask + 1};
    QR_RETURN_IF_ERROR(Read(window_rows_, &range));
    if (range.window.rows.empty()) return OkStatus();
    range.begin = range.window.rows.front()[0].value();
    range.Measure();
    IdRange& added = ranges_.emplace_back(std::move(range));
    if (added.unread == added.end) return OkStatus();
    QR_ASSIGN_OR_RETURN(const uint64_t last, FindEnd(&added));
    return SplitAt(ranges_.size() - 1, last);
  }

  // Lowers range->end to a little above the last subject, and returns a subject close to it.
  StatusOr<uint64_t> FindEnd(IdRange* range) {
    uint64_t last = range->unread;
    for (int bisections = 0; bisections < kBisectionsMax;) {
      const uint64_t known = last - range->begin, half = (range->end - last) / 2;
      if (half <= std::max<uint64_t>(known / kEndPrecision, kWindowSubjectsMin)) break;
      const bool gallops = known * kGallop < half;
      bisections += gallops ? 0 : 1;
      const uint64_t at = last + (gallops ? known * kGallop : half);
      QR_ASSIGN_OR_RETURN(const auto scan, ScanFrom(at, 1));
      QR_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&batch_));
      if (rows > 0 && batch_.columns[0][0].value() < range->end) {
        last = batch_.columns[0][0].value();
      } else {
        range->end = at;
      }
    }
    return last;
  }

  // Reads more of the range with the most unread rows. Returns false if all rows have been read.
  StatusOr<bool> Refine(size_t probe) {
    size_t chosen = 0;
    double most = 0, all = 0;
    for (size_t i = 0; i < ranges_.size(); ++i) {
      // The unread subjects may be like those on either side.
      const double next = ranges_[std::min(i + 1, ranges_.size() - 1)].rows_per_id;
      const double rows = ranges_[i].unread_ids() * std::max(ranges_[i].rows_per_id, next);
      all += rows;
      if (rows > most) {
        most = rows;
        chosen = i;
      }
    }
    if (most == 0) return false;
    const size_t left = size_.rows - rows_;
    const bool all_fits = all <= static_cast<double>(left);
    IdRange& range = ranges_[chosen];
    if (all_fits || most <= static_cast<double>(window_rows_)) {
      // Half of the rows are kept back in case the estimate is wrong.
      QR_RETURN_IF_ERROR(Read(std::max(window_rows_, all_fits ? left / 2 : 0), &range));
      range.Measure();
      return true;
    }
    // The exact middle could fall into step with data that repeats its shape.
    const double jitter = std::fmod(static_cast<double>(probe) * std::numbers::phi, 1.0);
    const auto offset = static_cast<uint64_t>(range.unread_ids() * (0.375 + jitter / 4));
    QR_RETURN_IF_ERROR(SplitAt(chosen, range.unread + offset));
    return true;
  }

  // Ends a range at one of its unread ids, and starts a new one if a subject follows.
  Status SplitAt(size_t index, uint64_t at) {
    IdRange upper{.begin = at, .unread = at, .end = std::exchange(ranges_[index].end, at)};
    QR_RETURN_IF_ERROR(Read(window_rows_, &upper));
    if (upper.window.rows.empty()) return OkStatus();
    const uint64_t first = upper.window.rows.front()[0].value();
    upper.after_gap = first - at > upper.unread - first;
    if (upper.after_gap) upper.begin = first;
    upper.Measure();
    ranges_.insert(ranges_.begin() + static_cast<ptrdiff_t>(index) + 1, std::move(upper));
    return OkStatus();
  }

  // Adds whole subjects to the range's window until it has `wanted` more rows.
  Status Read(size_t wanted, IdRange* range) {
    QR_ASSIGN_OR_RETURN(const auto scan, ScanFrom(range->unread, wanted + kSpareRows));
    const size_t enough = rows_ + wanted;
    size_t subjects = 0, subject_rows = 0;
    TermId subject;
    while (true) {
      QR_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&batch_));
      if (rows == 0) break;
      for (size_t row = 0; row < rows; ++row) {
        if (batch_.columns[0][row] != subject) {
          subject = batch_.columns[0][row];
          range->unread = std::min(subject.value(), range->end);
          if (range->unread == range->end) return OkStatus();
          if (subjects++ >= kWindowSubjectsMin && rows_ >= enough) return OkStatus();
          subject_rows = 0;
        }
        if (++subject_rows > size_.subject_rows_max) continue;
        std::array<TermId, 4>& ids = range->window.rows.emplace_back();
        for (size_t i = 0; i < batch_.columns.size(); ++i) ids[i] = batch_.columns[i][row];
        ++rows_;
      }
      if (subject_rows > size_.subject_rows_max) QR_RETURN_IF_ERROR(scan->SeekTo({subject.Next()}));
    }
    range->unread = range->end;
    return OkStatus();
  }

  StatusOr<std::unique_ptr<QuadScan>> ScanFrom(uint64_t subject, size_t first_rows) {
    spec_.first_rows = std::min(first_rows, kBatchRows);
    std::unique_ptr<QuadScan> scan = view_.Scan(spec_);
    QR_RETURN_IF_ERROR(scan->SeekTo({TermId(subject)}));
    return scan;
  }

  // Returns the share of a range's unread ids that lie outside gaps. Where there are more gaps than
  // probes, most remain unseen, and the probes nearby show how likely an id is to fall into one.
  double Occupancy(size_t index) const {
    const size_t first = index - std::min(index, kNeighbors);
    const size_t end = std::min(ranges_.size(), index + kNeighbors + 1);
    double hits = 0;
    for (size_t i = first; i < end; ++i) hits += ranges_[i].after_gap ? 0 : 1;
    const double least = 0.5 / static_cast<double>(ranges_.size());
    return std::max(hits / static_cast<double>(end - first), least);
  }

  const ReadView& view_;
  ScanSpec spec_;
  const SampleSize size_;
  // The size of a window, and about the number of windows.
  const size_t window_rows_;
  // The ranges in ascending order. Every subject lies in one of them.
  std::vector<IdRange> ranges_;
  size_t rows_ = 0;
  ColumnBatch batch_;
};

}  // namespace

StatusOr<std::vector<SubjectWindow>> SampleSubjects(const ReadView& view, const ScanSpec& spec,
                                                    SampleSize size) {
  return SubjectSampler(view, spec, size).Run();
}

}  // namespace quadraft::store

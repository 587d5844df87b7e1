// Keeps the last day of /metrics in memory, so that charts work without Prometheus. A restart
// clears it.
//
//   MetricsHistory history;
//   history.Begin(clock.WallNow());                            // Every kSampleInterval.
//   history.Add("quadraft_queries_total", "counter", "", 17);  // Once for each value.
//   HistoryRange range = history.Range(seconds(3600), {});     // Cheap: shares complete blocks.
//   std::string json = range.Json();  // Slow with many series, so run it on a worker.
//
// Most values are the same as ten seconds before, so a value is stored as those bytes of its double
// that differ from the previous value. That takes 1 byte for an unchanged value, 3 or 4 for a
// moving counter, and at most 9. The 300 series of a busy node with two peers take about 7 MB a
// day. The samples of an hour form a block. When all blocks take more than kHistoryBytesMax, the
// oldest is dropped, so a node with very many series keeps less than a day.
//
// Samples belong to fixed ten-second slots of the wall clock, so those of several nodes can be
// added up. If the clock is set back by less than kClockBackMax, the history waits for it to catch
// up. If it is set back further, the history starts over.
#ifndef QUADRAFT_NODE_BASE_METRICS_HISTORY_H_
#define QUADRAFT_NODE_BASE_METRICS_HISTORY_H_

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "core/env/time.h"

namespace quadraft::node {

inline constexpr Duration kSampleInterval = seconds(10);
inline constexpr Duration kHistoryKept = seconds(86'400);
inline constexpr size_t kHistoryBytesMax = 12u << 20;
// The most values of one series in a response. Longer ranges are downsampled.
inline constexpr size_t kHistoryValuesMax = 1000;
inline constexpr Duration kClockBackMax = seconds(60);

// Turns the labels of a series, such as {peer="2"}, into a JSON object.
std::string LabelsJson(std::string_view labels);

namespace history_internal {

// The values of one series in one block. It has one value for each sample, up to the last sample
// that contained the series.
class Column {
 public:
  // `sample` is the sample's number in the block, and must exceed all earlier ones. Skipped numbers
  // become gaps.
  void Add(size_t sample, double value);
  // Returns the values up to the last one added, with NaN for each gap.
  std::vector<double> Values() const;
  size_t bytes() const { return bytes_.capacity(); }
  void Shrink() { bytes_.shrink_to_fit(); }

 private:
  std::string bytes_;
  size_t samples_ = 0;
  // The bits of the last value.
  uint64_t last_ = 0;
};

struct Key {
  // These have the same meaning as in Gauge.
  std::string name, type, labels;
};
// The name and the labels of a series.
using KeyView = std::tuple<std::string_view, std::string_view>;
struct KeyLess {
  using is_transparent = void;
  static KeyView Of(const Key& key) { return {key.name, key.labels}; }
  static KeyView Of(const KeyView& key) { return key; }
  template <typename A, typename B>
  bool operator()(const A& a, const B& b) const {
    return Of(a) < Of(b);
  }
};

struct Block {
  // The slot of the block's first sample, which is the Unix time divided by kSampleInterval.
  int64_t first = 0;
  // The number of slots from `first` on.
  size_t samples = 0;
  std::map<Key, Column, KeyLess> columns;
  // The approximate size of the whole block.
  size_t bytes = 0;
};

}  // namespace history_internal

// A snapshot of a range of the history, which any thread may format.
class HistoryRange {
 public:
  // Returns JSON of this form:
  //
  //   {"step_s": 10, "end": 1798675200,
  //    "series": [{"name": ..., "type": ..., "labels": {...}, "values": [1, 2, null, 5]}]}
  //
  // There is one value every step_s seconds, and the last one is at `end`. Steps that are longer
  // than kSampleInterval have the newest value within them, and end at multiples of step_s. Series
  // without a value in the range are omitted.
  std::string Json() const;

  struct Series {
    std::string name, type, labels;
    // The values up to the end of the range, with NaN for each gap.
    std::vector<double> values;
  };
  // Returns every sample of the range, by name and labels.
  std::vector<Series> Samples() const { return Thinned(1); }

 private:
  friend class MetricsHistory;
  // Returns the newest value in every `step` slots, up to the last multiple of `step`.
  std::vector<Series> Thinned(int64_t step) const;

  std::vector<std::shared_ptr<const history_internal::Block>> blocks_;
  // The last slot.
  int64_t end_ = 0;
  // The number of slots in the range, which ends at `end_`.
  size_t samples_ = 0;
  std::set<std::string, std::less<>> names_;
};

class MetricsHistory {
 public:
  // Begins the sample for `now`. Returns false if that sample exists already or the clock was set
  // back a little. The caller must not call Add then.
  bool Begin(WallTime now);
  // Each combination of name and labels may be added at most once in a sample.
  void Add(std::string_view name, std::string_view type, std::string_view labels, double value);

  // Returns the samples of the last `length` for the metrics in `names`, or for all metrics if
  // `names` is empty.
  HistoryRange Range(Duration length, std::set<std::string, std::less<>> names) const;

  // Returns the approximate size, which is at most kHistoryBytesMax.
  size_t bytes() const;

 private:
  using Block = history_internal::Block;
  void Seal();
  void DropOldest();

  // The complete blocks, oldest first.
  std::deque<std::shared_ptr<const Block>> sealed_;
  size_t sealed_bytes_ = 0;
  Block open_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_BASE_METRICS_HISTORY_H_

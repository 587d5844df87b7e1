// What /metrics said in the last day, in memory, so that charts work without Prometheus. A restart begins it anew.
//
//   MetricsHistory history;
//   history.Begin(clock.WallNow());                       // Every kSampleInterval,
//   history.Add("quadraft_queries_total", "counter", "", 17);  // then each value once.
//   HistoryRange range = history.Range(seconds(3600), {});     // Cheap: it shares what is complete.
//   std::string json = range.Json();                           // Slow with many series: for an Offload worker.
//
// Why this shape: most values are the same as ten seconds before, so a value is stored as the bytes of its double that differ from the
// one before it: 1 byte when it is the same, 3 or 4 for a counter that moves, 9 at most. The 300 series of a busy node with
// two peers take some 7 MB a day. An hour's samples are a block; when all blocks take more than kHistoryBytesMax the oldest goes, so a
// node with very many series remembers less than a day.
//
// Samples belong to fixed ten seconds of the wall clock, so those of several nodes can be added up. A clock that is set back by less
// than kClockBackMax makes the history wait for it; one that is set back further begins it anew.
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
inline constexpr size_t kHistoryValuesMax =
    1000;  // Of one series in an answer; longer ranges are thinned.
inline constexpr Duration kClockBackMax = seconds(60);

namespace history_internal {

// The values of one series in one block, one for each of its samples until the last one that the series was in.
class Column {
 public:
  // `sample`: its number in the block; more than any before. Those between are gaps.
  void Add(size_t sample, double value);
  // NaN where there is none; as many as there are, up to the last one added.
  std::vector<double> Values() const;
  size_t bytes() const { return bytes_.capacity(); }
  void Shrink() { bytes_.shrink_to_fit(); }

 private:
  std::string bytes_;
  size_t samples_ = 0;
  uint64_t last_ = 0;  // The bits of the last value.
};

struct Key {
  std::string name, type, labels;  // As Gauge has them.
};
using KeyView = std::tuple<std::string_view, std::string_view>;  // Name and labels.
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
  int64_t first = 0;   // The slot of its first sample: unix time / kSampleInterval.
  size_t samples = 0;  // Slots from `first` on.
  std::map<Key, Column, KeyLess> columns;
  size_t bytes = 0;  // About, of all of it.
};

}  // namespace history_internal

// Samples of one moment's history, to be made into text by any thread.
class HistoryRange {
 public:
  // {"step_s": 10, "end": 1798675200, "series": [{"name": ..., "type": ..., "labels": {...}, "values": [1, 2, null, 5]}]}: a value each
  // step_s seconds, the last one at `end`. Steps longer than kSampleInterval have the newest value in each, and end at multiples of step_s.
  // Series without a value in the range are left out.
  std::string Json() const;

  struct Series {
    std::string name, type, labels;
    std::vector<double> values;  // Up to the end of the range; NaN where there is none.
  };
  // Every sample of the range, by name and labels.
  std::vector<Series> Samples() const { return Thinned(1); }

 private:
  friend class MetricsHistory;
  // The newest value in each `step` slots, up to the last multiple of `step`.
  std::vector<Series> Thinned(int64_t step) const;

  std::vector<std::shared_ptr<const history_internal::Block>> blocks_;
  int64_t end_ = 0;     // The last slot.
  size_t samples_ = 0;  // Up to it.
  std::set<std::string, std::less<>> names_;
};

class MetricsHistory {
 public:
  // Begins the sample of `now`. False: there is one, or the clock was set back a little; Add must not be called then.
  bool Begin(WallTime now);
  // Each name with its labels at most once in a sample.
  void Add(std::string_view name, std::string_view type, std::string_view labels, double value);

  // The samples of the last `length`; `names`: only of these, or of all when there are none.
  HistoryRange Range(Duration length, std::set<std::string, std::less<>> names) const;

  size_t bytes() const;  // About; at most kHistoryBytesMax.

 private:
  using Block = history_internal::Block;
  void Seal();
  void DropOldest();

  std::deque<std::shared_ptr<const Block>> sealed_;  // Oldest first.
  size_t sealed_bytes_ = 0;
  Block open_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_BASE_METRICS_HISTORY_H_

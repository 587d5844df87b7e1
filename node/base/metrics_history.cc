#include "node/base/metrics_history.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <limits>
#include <utility>

#include "core/base/strings.h"

namespace quadraft::node {

using history_internal::Block;
using history_internal::Column;
using history_internal::KeyView;

namespace {

constexpr int64_t kSlotMicros = kSampleInterval / microseconds(1);
constexpr int64_t kSlotSeconds = kSampleInterval / seconds(1);
constexpr int64_t kSlotsKept = kHistoryKept / kSampleInterval;
constexpr int64_t kSlotsPerBlock = seconds(3600) / kSampleInterval;
// A block that is larger ends early: the oldest one goes as a whole.
constexpr size_t kOpenBytesMax = kHistoryBytesMax / 8;
constexpr size_t kSeriesBytes = 160;  // Of a column in its map, beside its texts and values, about.

// The first byte of a value: it is the one before it, there is none, or how many zero bytes lead
// the difference (upper half) and how many bytes of it follow (lower half).
constexpr unsigned char kSame = 0, kGap = 0xff;
constexpr int kBytes = sizeof(uint64_t);

double None() { return std::numeric_limits<double>::quiet_NaN(); }

void AppendSeries(const HistoryRange::Series& series, std::string* out) {
  StrAppend(out, "{\"name\": \"", series.name, "\", \"type\": \"", series.type,
            "\", \"labels\": ", LabelsJson(series.labels), ", \"values\": [");
  for (size_t i = 0; i < series.values.size(); ++i) {
    if (i > 0) *out += ',';
    if (std::isfinite(series.values[i])) {
      StrAppend(out, series.values[i]);
    } else {
      *out += "null";
    }
  }
  *out += "]}";
}

}  // namespace

// What Prometheus escapes, JSON escapes alike.
std::string LabelsJson(std::string_view labels) {
  std::string json = "{";
  for (size_t at = 1; at < labels.size() && labels[at] != '}';) {
    const size_t equals = labels.find('=', at);
    size_t end = equals + 2;
    while (end < labels.size() && labels[end] != '"') end += labels[end] == '\\' ? 2 : 1;
    StrAppend(&json, json.size() > 1 ? ", " : "", "\"", labels.substr(at, equals - at),
              "\": ", labels.substr(equals + 1, end - equals));
    at = end + 1;
    if (at < labels.size() && labels[at] == ',') ++at;
  }
  return json + "}";
}

void Column::Add(size_t sample, double value) {
  bytes_.append(sample - samples_, static_cast<char>(kGap));
  samples_ = sample + 1;
  const uint64_t bits = std::bit_cast<uint64_t>(value), difference = bits ^ last_;
  last_ = bits;
  if (difference == 0) {
    bytes_ += static_cast<char>(kSame);
    return;
  }
  const int leading = std::countl_zero(difference) / 8,
            count = kBytes - leading - std::countr_zero(difference) / 8;
  bytes_ += static_cast<char>(leading << 4 | count);
  for (int i = 0; i < count; ++i)
    bytes_ += static_cast<char>(difference >> (8 * (kBytes - 1 - leading - i)));
}

std::vector<double> Column::Values() const {
  std::vector<double> values;
  values.reserve(samples_);
  uint64_t last = 0;
  for (size_t at = 0; at < bytes_.size();) {
    const auto head = static_cast<unsigned char>(bytes_[at++]);
    if (head == kGap) {
      values.push_back(None());
      continue;
    }
    const int leading = head >> 4, count = head & 15;
    for (int i = 0; i < count; ++i)
      last ^= uint64_t{static_cast<unsigned char>(bytes_[at++])}
              << (8 * (kBytes - 1 - leading - i));
    values.push_back(std::bit_cast<double>(last));
  }
  return values;
}

bool MetricsHistory::Begin(WallTime now) {
  const int64_t slot = now.unix_us / kSlotMicros;
  const int64_t last = open_.first + static_cast<int64_t>(open_.samples) - 1;
  const bool empty = open_.samples == 0 && sealed_.empty();
  if (!empty && slot <= last && (last - slot) * kSampleInterval <= kClockBackMax) return false;
  if (empty || slot <= last) {
    sealed_.clear();
    sealed_bytes_ = 0;
    open_ = {.first = slot};
  } else if (slot - open_.first >= kSlotsPerBlock || open_.bytes > kOpenBytesMax) {
    Seal();
    open_ = {.first = slot};
  }
  open_.samples = static_cast<size_t>(slot - open_.first) + 1;
  while (!sealed_.empty() &&
         sealed_.front()->first + static_cast<int64_t>(sealed_.front()->samples) <=
             slot - kSlotsKept)
    DropOldest();
  return true;
}

void MetricsHistory::DropOldest() {
  sealed_bytes_ -= sealed_.front()->bytes;
  sealed_.pop_front();
}

void MetricsHistory::Add(std::string_view name, std::string_view type, std::string_view labels,
                         double value) {
  auto found = open_.columns.find(KeyView(name, labels));
  if (found == open_.columns.end()) {
    found = open_.columns.try_emplace({std::string(name), std::string(type), std::string(labels)})
                .first;
    open_.bytes += kSeriesBytes + name.size() + type.size() + labels.size();
  }
  open_.bytes -= found->second.bytes();
  found->second.Add(open_.samples - 1, value);
  open_.bytes += found->second.bytes();
  while (bytes() > kHistoryBytesMax && !sealed_.empty()) DropOldest();
}

void MetricsHistory::Seal() {
  for (auto& [key, column] : open_.columns) {
    open_.bytes -= column.bytes();
    column.Shrink();
    open_.bytes += column.bytes();
  }
  sealed_bytes_ += open_.bytes;
  sealed_.push_back(std::make_shared<const Block>(std::move(open_)));
}

size_t MetricsHistory::bytes() const { return sealed_bytes_ + open_.bytes; }

HistoryRange MetricsHistory::Range(Duration length,
                                   std::set<std::string, std::less<>> names) const {
  HistoryRange range;
  range.names_ = std::move(names);
  range.end_ = open_.first + static_cast<int64_t>(open_.samples) - 1;
  // Before the first slot.
  const int64_t begin = range.end_ - std::clamp<int64_t>(length / kSampleInterval, 1, kSlotsKept);
  for (const auto& block : sealed_) {
    if (block->first + static_cast<int64_t>(block->samples) > begin + 1)
      range.blocks_.push_back(block);
  }
  Block open{.first = open_.first, .samples = open_.samples};
  for (const auto& column : open_.columns) {
    if (range.names_.empty() || range.names_.contains(column.first.name))
      open.columns.insert(open.columns.end(), column);
  }
  range.blocks_.push_back(std::make_shared<const Block>(std::move(open)));
  range.samples_ =
      static_cast<size_t>(range.end_ - std::max(begin, range.blocks_.front()->first - 1));
  return range;
}

std::vector<HistoryRange::Series> HistoryRange::Thinned(int64_t step) const {
  const int64_t end = end_ / step * step, count = static_cast<int64_t>(samples_) / step,
                begin = end - count * step;
  std::map<KeyView, Series> all;
  for (const auto& block : blocks_) {
    for (const auto& [key, column] : block->columns) {
      if (!names_.empty() && !names_.contains(key.name)) continue;
      const std::vector<double> values = column.Values();
      Series* series = nullptr;
      for (size_t i = 0; i < values.size(); ++i) {
        const int64_t slot = block->first + static_cast<int64_t>(i);
        if (slot <= begin || slot > end || std::isnan(values[i])) continue;
        if (series == nullptr) {
          series = &all.try_emplace(KeyView(key.name, key.labels),
                                    Series{key.name, key.type, key.labels, {}})
                        .first->second;
          series->values.resize(static_cast<size_t>(count), None());
        }
        series->values[static_cast<size_t>((slot - begin - 1) / step)] = values[i];
      }
    }
  }
  std::vector<Series> sorted;
  sorted.reserve(all.size());
  for (auto& [key, series] : all) sorted.push_back(std::move(series));
  return sorted;
}

std::string HistoryRange::Json() const {
  const int64_t step = static_cast<int64_t>(
      std::max<size_t>(1, (samples_ + kHistoryValuesMax - 1) / kHistoryValuesMax));
  const int64_t end = end_ / step * step;
  std::string out =
      StrCat("{\"step_s\": ", step * kSlotSeconds,
             ", \"end\": ", std::max<int64_t>(end, 0) * kSlotSeconds, ", \"series\": [");
  bool first = true;
  for (const Series& series : Thinned(step)) {
    if (!std::exchange(first, false)) out += ",\n";
    AppendSeries(series, &out);
  }
  return out + "]}\n";
}

}  // namespace quadraft::node

#include "sparql/exec/prefix_sort.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstring>
#include <numeric>
#include <string_view>

#include "sparql/exec/shared_work.h"
#include "store/read/id_vectors.h"

namespace quadraft::sparql {
namespace {

// A row is sorted so many times for one key at most. Real texts branch in a few places, and the
// bound keeps texts that branch everywhere from taking quadratic time.
constexpr uint32_t kPrefixRoundsMax = 12;
// With fewer rows, the counters of a radix sort cost more than comparing the prefixes.
constexpr size_t kRadixRowsMin = 256;
// A pass over the values costs as much for each row as so many rows of ids (ThreadsFor).
constexpr size_t kIdsPerSortedValue = 4;
// With so many shares of the groups for each thread, the threads end at about the same time.
constexpr size_t kSortSharesPerThread = 8;

constexpr uint64_t kPrefixSignBit = uint64_t{1} << 63;

// Returns a number that ascends with the classes of OrderCompare.
uint64_t ClassPrefix(const Value& value) {
  if (value.kind == ValueKind::kTriple) return static_cast<uint64_t>(ValueKind::kOther) + 1;
  return static_cast<uint64_t>(value.is_numeric() ? ValueKind::kInteger : value.kind);
}

bool IsOrderedByText(const Value& value) {
  return value.is_string() || value.kind == ValueKind::kIri || value.kind == ValueKind::kBlank;
}

uint64_t TextPrefix(std::string_view text) {
  uint64_t bytes = 0;
  std::memcpy(&bytes, text.data(), std::min(text.size(), sizeof(bytes)));
  return __builtin_bswap64(bytes);
}

// NaN comes first, and the two zeros are equal.
uint64_t NumberPrefix(double number) {
  if (std::isnan(number)) return 0;
  const auto magnitude = std::bit_cast<uint64_t>(std::fabs(number));
  return number < 0 ? kPrefixSignBit - magnitude : kPrefixSignBit + magnitude;
}

// Microseconds cover 290,000 years to either side of 1970.
uint64_t TimePrefix(const DateTime& time) {
  const Int128 microseconds = time.WideUtcSeconds() * 1'000'000 + time.nanosecond / 1000;
  return static_cast<uint64_t>(std::clamp<Int128>(microseconds + kPrefixSignBit, 0, UINT64_MAX));
}

// Orders the values of one class. All their texts begin with the same `shared_bytes`.
uint64_t PrefixInClass(const Value& value, size_t shared_bytes) {
  if (IsOrderedByText(value)) return TextPrefix(std::string_view(value.text).substr(shared_bytes));
  if (value.is_numeric()) return NumberPrefix(value.AsDouble());
  if (value.kind == ValueKind::kDateTime || value.kind == ValueKind::kDate)
    return TimePrefix(value.datetime());
  return value.kind == ValueKind::kBoolean && value.boolean() ? 1 : 0;
}

// These are at least two rows, in ascending order, that are equal in the keys before `key`.
struct TiedRows {
  std::span<uint32_t> rows;
  uint32_t key = 0;
  uint32_t rounds = 0;
};

// A row has a prefix and three numbers. It is one of at least two in a group, which may be listed
// both for all threads and by one of them.
constexpr size_t kPrefixBytesPerRow = sizeof(TermId) + 3 * sizeof(uint32_t) + sizeof(TiedRows);

// Each task has its own.
class PrefixSorter {
 public:
  PrefixSorter(const SortValues& values, const QueryLimits& limits, ComparingSort fallback)
      : values_(values), keys_(values.descending.size()), limits_(limits), fallback_(fallback) {}

  // Lets helpers share each pass. Only the sorter on the query's own thread may do so.
  void SharePasses(ExecContext* context) { sharing_ = context; }

  // Sorts `all`, except for the groups of at most `left_rows_max`, which it appends to *left.
  Status Sort(const TiedRows& all, size_t left_rows_max = 0,
              std::vector<TiedRows>* left = nullptr) {
    pending_.push_back(all);
    while (!pending_.empty() && status_.ok()) {
      const TiedRows group = pending_.back();
      pending_.pop_back();
      if (left != nullptr && group.rows.size() <= left_rows_max) {
        left->push_back(group);
      } else {
        Refine(group);
      }
    }
    return status_;
  }

 private:
  const Value& ValueAt(const TiedRows& group, size_t i) const {
    return values_.values[group.rows[i] * keys_ + group.key];
  }

  // These two return false once the query has to stop.
  bool GoesOn() {
    work_ = 0;
    if (status_.ok()) status_ = CheckInterrupted(limits_);
    return status_.ok();
  }
  bool Visit(const Value& value) {
    work_ += sizeof(Value) + value.text.size();
    return work_ < kWorkPerLook ? status_.ok() : GoesOn();
  }

  void Refine(TiedRows group) {
    for (; HasEqualValues(group); group.rounds = 0) {
      if (++group.key == keys_) return;
    }
    if (++group.rounds <= kPrefixRoundsMax && MakePrefixes(group)) {
      if (OrderPrefixes()) Split(group);
    } else if (status_.ok()) {
      status_ = fallback_(group.rows);
    }
  }

  bool HasEqualValues(const TiedRows& group) {
    const Value& first = ValueAt(group, 0);
    for (size_t i = 1; i < group.rows.size(); ++i) {
      const Value& value = ValueAt(group, i);
      const bool same_term = value.id != kNoTerm && value.id == first.id;
      if (!Visit(value) || (!same_term && OrderCompare(first, value) != 0)) return false;
    }
    return true;
  }

  // Divides the group into parts, and calls visit(part, i, value) for its rows in each, until that
  // returns false. Returns false if the query has to stop.
  template <typename Visitor>
  bool VisitInParts(const TiedRows& group, size_t parts, const Visitor& visit) {
    const auto walk = [&](size_t part, PrefixSorter* own) {
      const size_t end = (part + 1) * group.rows.size() / parts;
      for (size_t i = part * group.rows.size() / parts; i < end; ++i) {
        const Value& value = ValueAt(group, i);
        if (!own->Visit(value) || !visit(part, i, value)) return;
      }
    };
    if (parts == 1) {
      walk(0, this);
    } else {
      status_.Update(RunTasks(limits_, parts, [&](size_t part) {
        PrefixSorter own(values_, limits_, fallback_);
        walk(part, &own);
        return own.status_;
      }));
    }
    return status_.ok();
  }

  // Returns false if the prefixes are all equal, or the query has to stop.
  bool MakePrefixes(const TiedRows& group) {
    const size_t parts =
        sharing_ == nullptr ? 1 : ThreadsFor(limits_, kIdsPerSortedValue * group.rows.size());
    const Value& first = ValueAt(group, 0);
    const std::string_view text = first.text;
    shared_bytes_.assign(parts, IsOrderedByText(first) ? std::ssize(text) : 0);
    const auto compare = [&](size_t part, size_t, const Value& value) {
      ptrdiff_t& bytes = shared_bytes_[part];
      const std::string_view shared(text.data(), static_cast<size_t>(bytes));
      if (ClassPrefix(value) != ClassPrefix(first)) {
        bytes = -1;
      } else if (!value.text.starts_with(shared)) {
        bytes = std::ranges::mismatch(shared, value.text).in1 - shared.begin();
      }
      return bytes >= 0;
    };
    if (!VisitInParts(group, parts, compare)) return false;
    const ptrdiff_t shared = std::ranges::min(shared_bytes_);
    const uint64_t inverted = values_.descending[group.key] ? UINT64_MAX : 0;
    prefixes_.resize(group.rows.size());
    const auto make = [&](size_t, size_t i, const Value& value) {
      const uint64_t prefix =
          shared < 0 ? ClassPrefix(value) : PrefixInClass(value, static_cast<size_t>(shared));
      prefixes_[i] = TermId(prefix ^ inverted);
      return true;
    };
    return VisitInParts(group, parts, make) &&
           std::ranges::any_of(prefixes_, [this](TermId one) { return one != prefixes_[0]; });
  }

  // Sets order_ to the stable order of the prefixes. Returns false if the query has to stop.
  bool OrderPrefixes() {
    if (sharing_ != nullptr) {
      status_ = OrderByIdsTogether(sharing_, prefixes_, &order_);
      return status_.ok();
    }
    if (prefixes_.size() >= kRadixRowsMin)
      return store::OrderByIds(prefixes_, &order_, [this] { return GoesOn(); });
    order_.resize(prefixes_.size());
    std::iota(order_.begin(), order_.end(), 0u);
    std::sort(order_.begin(), order_.end(), [this](uint32_t a, uint32_t b) {
      return prefixes_[a] != prefixes_[b] ? prefixes_[a] < prefixes_[b] : a < b;
    });
    return true;
  }

  // Puts the rows into order_, and makes a group of each run of equal prefixes.
  void Split(const TiedRows& group) {
    unsorted_.assign(group.rows.begin(), group.rows.end());
    for (size_t first = 0, end = 1; end <= order_.size(); ++end) {
      if (end % kWorkPerLook == 0 && !GoesOn()) return;
      group.rows[end - 1] = unsorted_[order_[end - 1]];
      if (end < order_.size() && prefixes_[order_[end]] == prefixes_[order_[first]]) continue;
      if (end - first > 1)
        pending_.push_back({group.rows.subspan(first, end - first), group.key, group.rounds});
      first = end;
    }
  }

  const SortValues values_;
  const size_t keys_;
  const QueryLimits& limits_;
  const ComparingSort fallback_;
  ExecContext* sharing_ = nullptr;
  Status status_;
  // This is the work since the last look at the deadline.
  size_t work_ = 0;
  std::vector<TiedRows> pending_;
  // The texts of each part begin with so many bytes of the group's first. It is negative if the
  // part has a value of another class.
  std::vector<ptrdiff_t> shared_bytes_;
  // The prefixes have the type of ids only because the radix sort takes that.
  std::vector<TermId> prefixes_;
  std::vector<uint32_t> order_, unsorted_;
};

}  // namespace

Status SortByPrefixes(const SortValues& values, ExecContext* context, ComparingSort fallback,
                      std::span<uint32_t> rows) {
  if (rows.size() < 2) return OkStatus();
  MemoryCharge charge(context);
  if (!charge.Set(rows.size() * kPrefixBytesPerRow).ok()) return fallback(rows);
  const QueryLimits& limits = context->limits();
  const size_t threads = ThreadsFor(limits, kIdsPerSortedValue * rows.size());
  if (threads == 1) return PrefixSorter(values, limits, fallback).Sort({rows});

  QR_RETURN_IF_ERROR(CheckInterrupted(limits));
  // All threads together split the groups that are more than one thread's part.
  std::vector<TiedRows> groups;
  {
    PrefixSorter sorter(values, limits, fallback);
    sorter.SharePasses(context);
    QR_RETURN_IF_ERROR(sorter.Sort({rows}, rows.size() / threads, &groups));
  }
  const size_t shares = std::min(groups.size(), threads * kSortSharesPerThread);
  return RunTasks(limits, shares, [&](size_t share) {
    PrefixSorter sorter(values, limits, fallback);
    const size_t end = (share + 1) * groups.size() / shares;
    for (size_t i = share * groups.size() / shares; i < end; ++i)
      QR_RETURN_IF_ERROR(sorter.Sort(groups[i]));
    return OkStatus();
  });
}

}  // namespace quadraft::sparql

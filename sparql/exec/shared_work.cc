#include "sparql/exec/shared_work.h"

#include <array>
#include <atomic>

#include "store/read/id_vectors.h"

namespace quadraft::sparql {
namespace {

constexpr size_t kSamplesPerKeyRange = 128;
// A range holds its ids and their indexes, in vectors that may double, and two orders.
constexpr size_t kRangeSortBytesPerId =
    2 * (sizeof(TermId) + sizeof(uint32_t)) + 2 * sizeof(uint32_t);

Status OrderAlone(const QueryLimits& limits, std::span<const TermId> ids,
                  std::vector<uint32_t>* order) {
  const bool sorted =
      store::OrderByIds(ids, order, [&limits] { return CheckInterrupted(limits).ok(); });
  return sorted ? OkStatus() : CheckInterrupted(limits);
}

// Returns the lowest ids of at most `count` ranges that have about equally many of `ids`.
std::vector<TermId> BeginsOfRanges(std::span<const TermId> ids, size_t count) {
  std::vector<TermId> sample(std::min(ids.size(), count * kSamplesPerKeyRange));
  for (size_t i = 0; i < sample.size(); ++i) sample[i] = ids[i * ids.size() / sample.size()];
  store::ThinOutKeys(count - 1, &sample);
  sample.insert(sample.begin(), TermId(0));
  sample.erase(std::unique(sample.begin(), sample.end()), sample.end());
  return sample;
}

// Orders the indexes of the ids within `range`, of which there are about `expected`.
Status OrderRange(const QueryLimits& limits, std::span<const TermId> ids, store::IdBounds range,
                  size_t expected, std::vector<uint32_t>* order) {
  std::vector<TermId> own;
  std::vector<uint32_t> indexes;
  own.reserve(expected + expected / 4);
  indexes.reserve(own.capacity());
  std::array<uint32_t, kBatchRows> picked;
  for (size_t first = 0; first < ids.size(); first += kBatchRows) {
    if (first % kWorkPerLook == 0) QR_RETURN_IF_ERROR(CheckInterrupted(limits));
    const auto some = ids.subspan(first, std::min(kBatchRows, ids.size() - first));
    const size_t count =
        store::FastestIdKernels().select_range(some, range.lowest, range.highest, picked.data());
    own.resize(own.size() + count);
    TermId* const to = own.data() + indexes.size();
    for (size_t i = 0; i < count; ++i) {
      to[i] = some[picked[i]];
      picked[i] += static_cast<uint32_t>(first);
    }
    indexes.insert(indexes.end(), picked.data(), picked.data() + count);
  }
  QR_RETURN_IF_ERROR(OrderAlone(limits, own, order));
  for (uint32_t& index : *order) index = indexes[index];
  return OkStatus();
}

}  // namespace

Status RunTasks(const QueryLimits& limits, size_t count, absl::FunctionRef<Status(size_t)> task) {
  if (count == 1) return task(0);
  std::vector<Status> results(count);
  std::atomic<size_t> next = 0;
  const auto take_tasks = [&] {
    for (size_t i = next++; i < count; i = next++) {
      results[i] = CheckInterrupted(limits);
      if (results[i].ok()) results[i] = task(i);
      if (!results[i].ok()) next = count;
    }
  };
  if (limits.helpers == nullptr || count == 0) {
    take_tasks();
  } else {
    limits.helpers->RunTogether(std::min(count, limits.helpers->threads()) - 1, take_tasks);
  }
  for (const Status& result : results) QR_RETURN_IF_ERROR(result);
  return OkStatus();
}

Status OrderByIdsTogether(ExecContext* context, std::span<const TermId> ids,
                          std::vector<uint32_t>* order) {
  const QueryLimits& limits = context->limits();
  const size_t threads = std::min(ThreadsFor(limits, ids.size()), kKeyRangesMax);
  const size_t bytes = ids.size() * kRangeSortBytesPerId;
  MemoryCharge charge(context);
  if (threads == 1 || std::is_sorted(ids.begin(), ids.end()) || !context->HasRoomFor(bytes) ||
      !charge.Set(bytes).ok())
    return OrderAlone(limits, ids, order);
  const std::vector<TermId> begins = BeginsOfRanges(ids, threads);
  std::vector<std::vector<uint32_t>> orders(begins.size());
  QR_RETURN_IF_ERROR(RunTasks(limits, begins.size(), [&](size_t i) {
    const TermId last(i + 1 < begins.size() ? begins[i + 1].value() - 1 : UINT64_MAX);
    return OrderRange(limits, ids, {begins[i], last}, ids.size() / begins.size(), &orders[i]);
  }));
  order->clear();
  order->reserve(ids.size());
  for (const std::vector<uint32_t>& part : orders)
    order->insert(order->end(), part.begin(), part.end());
  return OkStatus();
}

}  // namespace quadraft::sparql

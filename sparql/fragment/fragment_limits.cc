#include "sparql/fragment/fragment_limits.h"

#include "sparql/own_limit.h"

namespace quadraft::sparql {
namespace {

// A page must fit into one message between nodes (core/env/network.h).
constexpr size_t kSentPageBytesMax = 60u << 20;

}  // namespace

FragmentRequest RequestWithin(const QueryLimits& limits, std::string_view fragment,
                              size_t page_bytes) {
  FragmentRequest request{.fragment = fragment,
                          .memory_bytes_max = limits.memory_bytes_max,
                          .spill_bytes_max = limits.spill == nullptr ? 0 : limits.spill_bytes_max,
                          .page_bytes = page_bytes,
                          .eager = limits.fast_paths.eager};
  if (limits.clock != nullptr && limits.deadline != MonotonicTime::max())
    request.timeout = limits.deadline - limits.clock->Now();
  return request;
}

QueryLimits LimitsOfFragment(QueryLimits limits, const FragmentRequest& request, WallTime now) {
  limits.LowerTo(request.memory_bytes_max, request.spill_bytes_max, LimitSource::kAskingNode);
  if (limits.spill_bytes_max == 0) limits.spill = nullptr;
  if (request.timeout && limits.clock != nullptr)
    limits.deadline = limits.clock->Now() + *request.timeout;
  limits.now = now;
  limits.fast_paths.eager = request.eager;
  limits.progress = nullptr;
  limits.measure = limits.estimate_only = false;
  return limits;
}

Status CheckPageSize(std::string_view page) {
  if (page.size() <= kSentPageBytesMax) return OkStatus();
  return OverOwnLimit("a row has more than the ", kSentPageBytesMax,
                      " bytes that a shard can send; select fewer long literals at once");
}

bool IsErrorOfQuery(const Status& status) {
  return absl::IsResourceExhausted(status) || absl::IsDeadlineExceeded(status) ||
         absl::IsUnimplemented(status) || absl::IsInvalidArgument(status);
}

}  // namespace quadraft::sparql

#include "node/operations/forecasts.h"

#include <cmath>
#include <memory>
#include <optional>
#include <utility>

#include "core/env/executor.h"
#include "node/operations/forecast_page.h"

namespace quadraft::node {
namespace {

struct ForecastInput {
  capacity::UsageHistory history;
  capacity::Usage levels, limits;
  int64_t now_s = 0;
};

std::optional<proto::ResourceUse> ResourceUseOf(const ForecastInput& input,
                                                capacity::Quantity quantity) {
  using enum capacity::Quantity;
  if (std::isnan(input.levels[quantity]) || !(input.limits[quantity] > 0)) return std::nullopt;
  proto::ResourceUse use;
  use.set_used(input.levels[quantity]);
  use.set_limit(input.limits[quantity]);
  use.set_peak(input.history.Peak(quantity, input.now_s));
  const std::optional<capacity::Trend> trend = quantity == kDisk || quantity == kClusterDisk
                                                   ? input.history.LevelTrend(quantity, input.now_s)
                                                   : input.history.PeakTrend(quantity, input.now_s);
  if (!trend) return use;
  proto::ResourceTrend& out = *use.mutable_trend();
  out.set_level(trend->level);
  out.set_per_second(trend->per_second);
  out.set_per_second_error(trend->per_second_error);
  out.set_error(trend->error);
  out.set_window_s(trend->window_s);
  return use;
}

proto::NodeForecast ForecastOfNode(const ForecastInput& input) {
  using enum capacity::Quantity;
  proto::NodeForecast out;
  const auto& samples = input.history.samples();
  out.set_samples(samples.size());
  if (!samples.empty()) out.set_span_s(samples.back().unix_s - samples.front().unix_s);
  out.set_requests_per_second(input.history.Peak(kRequests, input.now_s));
  if (const auto use = ResourceUseOf(input, kDisk)) *out.mutable_disk() = *use;
  if (const auto use = ResourceUseOf(input, kMemory)) *out.mutable_memory() = *use;
  if (const auto use = ResourceUseOf(input, kProcessor)) *out.mutable_processor() = *use;
  if (const auto use = ResourceUseOf(input, kClusterDisk)) *out.mutable_cluster_disk() = *use;
  if (const auto use = ResourceUseOf(input, kClusterProcessor))
    *out.mutable_cluster_processor() = *use;
  return out;
}

}  // namespace

Forecasts::Forecasts(const OperationsContext& context, MemberCalls& calls, LocalHistory& history,
                     const UsageMeter& meter)
    : context_(context), calls_(calls), history_(history), meter_(meter) {
  calls.ServeLater(MemberCalls::Request::FORECAST,
                   [this](const MemberCalls::Request&) { return OwnForecast(); });
}

Task<MemberCalls::Reply> Forecasts::OwnForecast() const {
  const auto reply = std::make_shared<proto::OperationsReply>();
  ForecastInput input{history_.usage(), meter_.Levels(), meter_.Limits(), context_.UnixSeconds()};
  Closure work = [reply, input = std::move(input)] {
    *reply->mutable_forecast() = ForecastOfNode(input);
  };
  co_await RunOffloaded(context_.env.executor(), std::move(work));
  const auto updates = static_cast<double>(context_.metrics.updates_total.value());
  const auto queries = static_cast<double>(context_.metrics.queries_total.value());
  reply->mutable_forecast()->set_update_share(updates > 0 ? updates / (updates + queries) : 0);
  co_return std::move(*reply);
}

Task<StatusOr<std::string>> Forecasts::Page(uint64_t added) {
  MemberCalls::Request request = MemberCalls::RequestOf(MemberCalls::Request::FORECAST);
  QR_CO_ASSIGN_OR_RETURN(const MemberCalls::Replies replies,
                         co_await calls_.AskAll(std::move(request)));
  const ForecastCluster cluster{.policy = context_.placement.policy(),
                                .nodes_wanted = context_.placement.summary().nodes_wanted};
  co_return ForecastJson(replies, cluster, added);
}

}  // namespace quadraft::node

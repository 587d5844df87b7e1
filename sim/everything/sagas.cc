// The orders of `everything`, which are sagas that call another system. In the end each has had
// all of its effects there once, or none.
#include "sim/everything/workload.h"

namespace quadraft::sim::everything {
namespace {

constexpr std::string_view kOrderSteps[] = {"charge", "ship", "notify"};

}  // namespace

Task<void> Workload::DefineOrders(Client& client) {
  std::string steps, after;
  for (const std::string_view name : kOrderSteps) {
    StrAppend(&steps, steps.empty() ? "" : ", ", R"({"name": ")", name, R"(", "after": [)", after,
              R"(], "timeout": 1, "do": {"post": ")", SagaService::kUrl, name,
              R"("}, "undo": {"post": ")", SagaService::kUrl, "undo-", name, R"("}})");
    after = StrCat("\"", name, "\"");
  }
  co_await Establish(client, "/settings/saga-allow", std::string(SagaService::kUrl));
  co_await Establish(client, PathOf(kSagas, "/sagas/order"), StrCat(R"({"steps": [)", steps, "]}"));
}

Task<void> Workload::PlaceOrder(Client& client) {
  const size_t number = cancelled_orders_.size();
  cancelled_orders_.push_back(false);
  const std::string path = StrCat(PathOf(kSagas, "/sagas/order/"), number);
  co_await AsAdmin(client, "PUT", path, StrCat(R"({"number": )", number, "}"));
  if (client.random().OneIn(2)) co_return;
  co_await Sleep(client.env().executor(), milliseconds(client.random().Between(0, 100)));
  const Answer cancelled = co_await AsAdmin(client, "POST", path + "/cancel", "");
  cancelled_orders_[number] = cancelled.ok();
}

Task<Status> Workload::CheckOrders(Client& client) {
  for (size_t number = 0; number < cancelled_orders_.size(); ++number) {
    const Answer shown =
        co_await AsAdmin(client, "GET", StrCat(PathOf(kSagas, "/sagas/order/"), number), "");
    const std::string state = shown.status == 404 ? "undone" : MemberIn(shown, "state");
    const bool done = state == "done";
    if (done ? cancelled_orders_[number] : state != "undone")
      co_return Internal("saga: order ", number, " must not end as ", shown.body);
    if (done) succeeded_.set(kSagas);
    for (const std::string_view step : kOrderSteps) {
      const int effects = service_.Effects(static_cast<int64_t>(number), std::string(step));
      if (effects != (done ? 1 : 0))
        Fail(Internal("saga: order ", number, " is ", state, ", and the service has done ", step,
                      " ", effects, " times"));
    }
  }
  co_return OkStatus();
}

}  // namespace quadraft::sim::everything

#include "sim/applications/saga_service.h"

#include <charconv>
#include <memory>

#include "core/base/check.h"
#include "core/base/task.h"

namespace quadraft::sim {
namespace {

// This is longer than the timeout of a step, so an undo can overtake a call.
constexpr int64_t kCallDelayMaxMs = 2500;
constexpr std::string_view kUndoPathPrefix = "/undo-";

// Returns the member "number" of a call's body, or -1.
int64_t TransferOfCall(std::string_view body) {
  constexpr std::string_view kMember = "\"number\": ";
  const size_t at = body.find(kMember);
  int64_t number = -1;
  if (at != std::string_view::npos)
    std::from_chars(body.data() + at + kMember.size(), body.data() + body.size(), number);
  return number;
}

}  // namespace

class SagaService::Server : public Program {
 public:
  Server(Env& env, SagaService* service)
      : env_(env), service_(*service), random_(env.random("saga/service")), web_(env, {}) {
    const auto handle = [this](http::Request request, http::ResponseWriter writer) {
      tasks_.Spawn(Serve(std::move(request), std::move(writer)));
    };
    QR_CHECK(web_.Start("payments:80", handle).ok());
  }

 private:
  enum class Trouble : uint8_t { kLost, kUnavailable, kAnswerLost, kLate, kTwice, kNone };

  Task<void> Serve(http::Request request, http::ResponseWriter writer) {
    ++service_.calls_;
    if (TransferOfCall(request.body) >= service_.forbidden_from_)
      service_.fail_(Internal("saga: a restored cluster called out before it was resumed"));
    const bool troubled =
        !service_.healthy_ && random_.Chance(static_cast<uint64_t>(service_.trouble_percent_), 100);
    const Trouble trouble =
        troubled ? static_cast<Trouble>(random_.Below(static_cast<uint64_t>(Trouble::kNone)))
                 : Trouble::kNone;
    const Duration delay = milliseconds(random_.Between(1, kCallDelayMaxMs));
    if (trouble == Trouble::kLate) co_await Sleep(env_.executor(), delay);
    http::Response response;
    response.status = 503;
    if (trouble != Trouble::kLost && trouble != Trouble::kUnavailable)
      response.status = service_.Apply(request, random_);
    if (trouble == Trouble::kLost || trouble == Trouble::kAnswerLost)
      co_return writer.Abort("lost");
    response.body = StrCat("{\"receipt\": ", TransferOfCall(request.body), "}");
    writer.Respond(std::move(response)).IgnoreError();
    if (trouble != Trouble::kTwice) co_return;
    co_await Sleep(env_.executor(), delay);
    service_.Apply(request, random_);
  }

  Env& env_;
  SagaService& service_;
  Random& random_;
  http::HttpServer web_;
  TaskScope tasks_;
};

SagaService::SagaService(World* world, int trouble_percent, std::function<void(const Status&)> fail)
    : world_(world), trouble_percent_(trouble_percent), fail_(std::move(fail)) {
  world_->AddProcess(kId, "payments",
                     [this](Env& env) { return std::make_unique<Server>(env, this); });
}

SagaService::~SagaService() { world_->process(kId).Crash(CrashKind::kKill); }

int SagaService::Effects(int64_t transfer, const std::string& step) const {
  const auto found = effects_.find({transfer, step});
  return found == effects_.end() ? 0 : found->second;
}

int SagaService::Apply(const http::Request& request, Random& random) {
  const int64_t transfer = TransferOfCall(request.body);
  const bool undoes = request.path.starts_with(kUndoPathPrefix);
  const std::string step = request.path.substr(undoes ? kUndoPathPrefix.size() : 1);
  Key& key = keys_[std::string(http::Find(request.headers, "idempotency-key"))];
  if (!key.body.empty() && key.body != request.body)
    fail_(Internal("saga: two calls with one key differ: ", key.body, " and ", request.body));
  key.body = request.body;
  if (key.status != 0) return key.status;
  if (!undoes) {
    key.in_effect = !random.OneIn(16);
    effects_[{transfer, step}] += key.in_effect ? 1 : 0;
    return key.status = key.in_effect ? 200 : 402;
  }
  if (step == "charge" && Effects(transfer, "ship") > 0)
    fail_(Internal("saga: the charge of transfer ", transfer, " is undone before its shipment"));
  Key& undone = keys_[std::string(http::Find(request.headers, "quadraft-undoes"))];
  if (undone.status == 0) undone.status = 410;
  effects_[{transfer, step}] -= std::exchange(undone.in_effect, false) ? 1 : 0;
  return key.status = 200;
}

}  // namespace quadraft::sim

#include "node/alerts/couriers.h"

#include <algorithm>
#include <utility>

#include "node/alerts/letters.h"

namespace quadraft::alerts {
namespace {

constexpr Duration kPostTimeout = seconds(15), kMailTimeout = seconds(45);
constexpr size_t kAnswerBytesMax = 1u << 20;

}  // namespace

Task<http::Posted> Deliver(Env& env, const Receiver& receiver, std::vector<Alert> alerts) {
  Letter letter = LetterOf(receiver, alerts, NowMs(env));
  if (receiver.kind == Receiver::kMail) {
    http::Posted posted;
    posted.status = co_await SendMail(env, receiver.mail, std::move(letter.body), kMailTimeout);
    co_return posted;
  }
  http::HttpClient client(env, receiver.url.address, {.body_bytes_max = kAnswerBytesMax});
  co_return co_await http::Post(client, receiver.url, std::move(letter.headers),
                                std::move(letter.body), kPostTimeout);
}

void Couriers::Wake(std::shared_ptr<const Config> config) {
  config_ = std::move(config);
  board_.ExcuseFromResolved([this](const std::string& name) {
    const Receiver* const receiver = config_->FindReceiver(name);
    return receiver == nullptr || !receiver->send_resolved;
  });
  std::erase_if(couriers_, [this](const auto& entry) {
    return !entry.second.under_way && config_->FindReceiver(entry.first) == nullptr;
  });
  for (const Receiver& receiver : config_->receivers) {
    if (!std::exchange(couriers_[receiver.name].under_way, true)) tasks_.Spawn(Run(receiver.name));
  }
}

Couriers::Stats Couriers::StatsOf(const std::string& receiver) const {
  const auto found = couriers_.find(receiver);
  return found == couriers_.end() ? Stats() : found->second.stats;
}

std::vector<Alert> Couriers::NewsFor(const Receiver& receiver, Courier* courier) const {
  const Board::Alerts& all = board_.alerts();
  const int64_t now_ms = NowMs(env_);
  std::vector<Alert> news;
  auto next = all.upper_bound(courier->last_id);
  for (size_t i = 0; i < all.size() && news.size() < AlertsPerLetter(receiver); ++i, ++next) {
    if (next == all.end()) next = all.begin();
    const auto& [id, alert] = *next;
    if (!IsNews(alert, receiver.name, receiver.repeat_ms, now_ms)) continue;
    const bool wanted =
        alert.resolved() ? receiver.send_resolved : promql::Matches(receiver.match, alert.labels);
    if (!wanted || !hooks_.may_tell(alert)) continue;
    news.push_back(alert);
    courier->last_id = id;
  }
  return news;
}

void Couriers::Count(const Receiver& receiver, const Status& outcome, Stats* stats) {
  ++(outcome.ok() ? stats->delivered : stats->failed);
  if (std::exchange(stats->last, outcome).ok() == outcome.ok()) return;
  if (outcome.ok())
    return env_.Log(LogLevel::kInfo, StrCat("alerts reach ", receiver.name, " again"));
  env_.Log(LogLevel::kWarning, StrCat("alerts do not reach ", receiver.name, ": ",
                                      outcome.message(), "; it is tried again until they do"));
}

Task<void> Couriers::Run(std::string name) {
  Courier& courier = couriers_[name];
  Duration pause = kFirstPause;
  while (true) {
    const std::shared_ptr<const Config> config = config_;
    const Receiver* const receiver = config->FindReceiver(name);
    if (receiver == nullptr) break;
    const std::vector<Alert> news = NewsFor(*receiver, &courier);
    if (news.empty()) break;
    const http::Posted posted = co_await Deliver(env_, *receiver, news);
    Count(*receiver, posted.status, &courier.stats);
    if (!posted.status.ok()) {
      co_await Sleep(env_.executor(), std::max(pause, posted.retry_after));
      pause = std::min(2 * pause, kPauseMax);
      continue;
    }
    pause = kFirstPause;
    for (const Alert& alert : news)
      board_.NoteTold(alert, name, NowMs(env_), receiver->kind != Receiver::kAlertmanager);
    hooks_.on_told();
  }
  courier.under_way = false;
}

}  // namespace quadraft::alerts

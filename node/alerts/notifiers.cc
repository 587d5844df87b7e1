#include "node/alerts/notifiers.h"

#include <algorithm>
#include <utility>

#include "node/alerts/notifications.h"

namespace quadraft::alerts {
namespace {

constexpr Duration kPostTimeout = seconds(15), kMailTimeout = seconds(45);
constexpr size_t kAnswerBytesMax = 1u << 20;

// Whether a final HTTP status is about the one message. Others would meet every message.
bool RefusesThisMessage(int code) { return code == 400 || code == 413 || code == 422; }

}  // namespace

Task<http::Posted> Deliver(Env& env, const Receiver& receiver, std::vector<Alert> alerts,
                           std::vector<std::string>* recipients) {
  Notification notification = NotificationOf(receiver, alerts, NowMs(env));
  http::Posted posted;
  if (receiver.kind == Receiver::kMail) {
    MailRoute route = receiver.mail;
    if (recipients != nullptr) route.to = *recipients;
    posted.status =
        co_await SendMail(env, route, std::move(notification.body), kMailTimeout, recipients);
    co_return posted;
  }
  http::HttpClient client(env, receiver.url.address, {.body_bytes_max = kAnswerBytesMax});
  posted = co_await http::Post(client, receiver.url, std::move(notification.headers),
                               std::move(notification.body), kPostTimeout);
  if (absl::IsInvalidArgument(posted.status) && !RefusesThisMessage(posted.code))
    posted.status = Status(absl::StatusCode::kPermissionDenied, posted.status.message());
  co_return posted;
}

void Notifiers::Wake(std::shared_ptr<const Config> config) {
  // The operator may have corrected what was refused.
  const bool changed = config_ != nullptr && config_->receivers_file != config->receivers_file;
  const MonotonicTime now = env_.clock().Now();
  for (auto& [name, notifier] : notifiers_) {
    if (changed) notifier.paused_until = now;
    std::erase_if(notifier.refused_until, [&](const auto& entry) {
      return changed || now >= entry.second || !board_.alerts().contains(entry.first);
    });
    // A message that is held back keeps counting as failed, for QuadraftAlertsNotDelivered.
    const bool held = now < notifier.paused_until || !notifier.refused_until.empty();
    if (held && now - notifier.failed_at >= kPauseMax) {
      ++notifier.stats.failed;
      notifier.failed_at = now;
    }
  }
  config_ = std::move(config);
  board_.ExcuseFromResolved([this](const std::string& name) {
    const Receiver* const receiver = config_->FindReceiver(name);
    return receiver == nullptr || !receiver->send_resolved;
  });
  std::erase_if(notifiers_, [this](const auto& entry) {
    return !entry.second.under_way && config_->FindReceiver(entry.first) == nullptr;
  });
  for (const Receiver& receiver : config_->receivers) {
    if (!std::exchange(notifiers_[receiver.name].under_way, true)) tasks_.Spawn(Run(receiver.name));
  }
}

Notifiers::Stats Notifiers::StatsOf(const std::string& receiver) const {
  const auto found = notifiers_.find(receiver);
  return found == notifiers_.end() ? Stats() : found->second.stats;
}

std::vector<Alert> Notifiers::NewsFor(const Receiver& receiver, Notifier* notifier) const {
  const Board::Alerts& all = board_.alerts();
  const int64_t now_ms = NowMs(env_);
  std::vector<Alert> news;
  auto next = all.upper_bound(notifier->last_id);
  for (size_t i = 0; i < all.size() && news.size() < AlertsPerNotification(receiver); ++i, ++next) {
    if (next == all.end()) next = all.begin();
    const auto& [id, alert] = *next;
    if (!IsNews(alert, receiver.name, receiver.repeat_ms, now_ms)) continue;
    const bool wanted =
        alert.resolved() ? receiver.send_resolved : promql::Matches(receiver.match, alert.labels);
    if (!wanted || notifier->refused_until.contains(id)) continue;
    const bool renews = receiver.kind == Receiver::kAlertmanager && hooks_.may_renew &&
                        alert.told.contains(receiver.name);
    if (!(renews ? hooks_.may_renew() : hooks_.may_tell(alert))) continue;
    news.push_back(alert);
    notifier->last_id = id;
  }
  return news;
}

void Notifiers::Count(const Receiver& receiver, const Status& outcome, Notifier* notifier) {
  Stats* const stats = &notifier->stats;
  if (!outcome.ok()) notifier->failed_at = env_.clock().Now();
  ++(outcome.ok() ? stats->delivered : stats->failed);
  if (std::exchange(stats->last, outcome).ok() == outcome.ok()) return;
  if (outcome.ok())
    return env_.Log(LogLevel::kInfo, StrCat("alerts reach ", receiver.name, " again"));
  env_.Log(LogLevel::kWarning, StrCat("alerts do not reach ", receiver.name, ": ",
                                      outcome.message(), "; it is tried again until they do"));
}

bool Notifiers::HoldBack(const Receiver& receiver, const std::vector<Alert>& sent,
                         const Status& outcome, Notifier* notifier) {
  const MonotonicTime until = env_.clock().Now() + kRefusedPause;
  if (absl::IsPermissionDenied(outcome)) {
    notifier->paused_until = until;
    return true;
  }
  // Alertmanager takes the valid alerts of a request that it refuses, and those must not lapse.
  if (!absl::IsInvalidArgument(outcome) || receiver.kind == Receiver::kAlertmanager) return false;
  for (const Alert& alert : sent) notifier->refused_until[IdOf(alert.labels)] = until;
  return true;
}

void Notifiers::NoteDelivered(const Receiver& receiver, const Alert& alert,
                              const std::vector<std::string>& deferred, Notifier* notifier) {
  const bool manager = receiver.kind == Receiver::kAlertmanager;
  board_.NoteTold(alert, receiver.name, NowMs(env_), !manager);
  const std::string id = IdOf(alert.labels);
  notifier->follow_ups.erase(id);
  if (manager ? !alert.resolved() : deferred.empty()) return;
  if (notifier->follow_ups.size() >= kAlertsMax) {
    return env_.Log(LogLevel::kWarning,
                    StrCat(TitleOf(alert), " is not sent to ", receiver.name,
                           " again: ", kAlertsMax, " messages wait for that already"));
  }
  const MonotonicTime now = env_.clock().Now();
  const Duration pause = manager ? milliseconds(receiver.repeat_ms) : kDeferredFirstPause;
  notifier->follow_ups[id] = {.alert = alert,
                              .recipients = deferred,
                              .due = now + pause,
                              .until = now + (manager ? kResolvedResentFor : kDeferredFor),
                              .pause = pause};
}

// A follow-up is stale when its time is over, or when the alert has fired again or has ended.
void Notifiers::DropStaleFollowUps(Notifier* notifier) const {
  std::erase_if(notifier->follow_ups, [this](const auto& entry) {
    const auto present = board_.alerts().find(entry.first);
    const bool fires = present != board_.alerts().end() && present->second.firing();
    return env_.clock().Now() > entry.second.until || fires != entry.second.alert.firing();
  });
}

Task<bool> Notifiers::SendFollowUps(const Receiver& receiver, Notifier* notifier) {
  DropStaleFollowUps(notifier);
  const bool mail = receiver.kind == Receiver::kMail;
  const MonotonicTime now = env_.clock().Now();
  std::vector<Alert> alerts;
  std::vector<std::string> recipients;
  for (auto& [id, follow_up] : notifier->follow_ups) {
    if (alerts.size() == AlertsPerNotification(receiver)) break;
    if (now < follow_up.due || !hooks_.may_tell(follow_up.alert)) continue;
    if (mail) follow_up.pause = std::min(2 * follow_up.pause, kDeferredPauseMax);
    follow_up.due = now + follow_up.pause;
    alerts.push_back(follow_up.alert);
    recipients = follow_up.recipients;
  }
  if (alerts.empty()) co_return false;
  const std::string first_id = IdOf(alerts.front().labels);
  // The file of receivers may have lost some of the addresses since.
  std::erase_if(recipients, [&to = receiver.mail.to](const std::string& one) {
    return std::find(to.begin(), to.end(), one) == to.end();
  });
  if (receiver.kind != Receiver::kAlertmanager && recipients.empty()) {
    notifier->follow_ups.erase(first_id);
    co_return true;
  }
  const http::Posted posted = co_await Deliver(env_, receiver, alerts, &recipients);
  Count(receiver, posted.status, notifier);
  if (absl::IsPermissionDenied(posted.status)) HoldBack(receiver, alerts, posted.status, notifier);
  if (mail && absl::IsInvalidArgument(posted.status)) recipients.clear();
  if (mail) notifier->follow_ups[first_id].recipients = std::move(recipients);
  co_return posted.status.ok();
}

Task<void> Notifiers::Run(std::string name) {
  Notifier& notifier = notifiers_[name];
  Duration pause = kFirstPause;
  while (env_.clock().Now() >= notifier.paused_until) {
    const std::shared_ptr<const Config> config = config_;
    const Receiver* const receiver = config->FindReceiver(name);
    if (receiver == nullptr) break;
    const std::vector<Alert> news = NewsFor(*receiver, &notifier);
    if (news.empty()) {
      const bool sent = co_await SendFollowUps(*receiver, &notifier);
      if (!sent) break;
      continue;
    }
    std::vector<std::string> recipients = receiver->mail.to;
    const http::Posted posted = co_await Deliver(env_, *receiver, news, &recipients);
    Count(*receiver, posted.status, &notifier);
    if (posted.status.ok()) {
      pause = kFirstPause;
      for (const Alert& alert : news) NoteDelivered(*receiver, alert, recipients, &notifier);
      hooks_.on_told();
    } else if (config != config_ || !HoldBack(*receiver, news, posted.status, &notifier)) {
      co_await Sleep(env_.executor(), std::max(pause, posted.retry_after));
      pause = std::min(2 * pause, kPauseMax);
    }
  }
  notifier.under_way = false;
}

}  // namespace quadraft::alerts

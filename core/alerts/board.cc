#include "core/alerts/board.h"

#include <algorithm>
#include <set>
#include <utility>

#include "core/base/hash.h"
#include "core/proto/alerts.pb.h"

namespace quadraft::alerts {
namespace {

using NamedTexts = google::protobuf::RepeatedPtrField<proto::NamedText>;

void EncodeLabels(const Labels& labels, NamedTexts* out) {
  for (const auto& [name, text] : labels) {
    proto::NamedText* const one = out->Add();
    one->set_name(name);
    one->set_text(text);
  }
}

Labels DecodeLabels(const NamedTexts& texts) {
  Labels labels;
  for (const proto::NamedText& one : texts) promql::SetLabel(one.name(), one.text(), &labels);
  return labels;
}

// Forgets that an alert has fired once nobody is left to hear of its end. True: nothing remains.
bool Settle(int64_t now_ms, Alert* alert) {
  if (alert->resolved() && (alert->told.empty() || now_ms - alert->resolved_ms > kResolvedKeptMs)) {
    alert->told.clear();
    alert->fired_ms = alert->resolved_ms = kNever;
  }
  return alert->pending() && alert->active_ms == kNever;
}

}  // namespace

std::string_view Alert::state() const {
  if (resolved()) return "resolved";
  return pending() ? "pending" : "firing";
}

std::string Alert::Encode() const {
  proto::Alert out;
  EncodeLabels(labels, out.mutable_labels());
  EncodeLabels(annotations, out.mutable_annotations());
  out.set_value(value);
  out.set_active_ms(active_ms);
  out.set_fired_ms(fired_ms);
  out.set_missing_ms(missing_ms);
  out.set_resolved_ms(resolved_ms);
  for (const auto& [receiver, at_ms] : told) {
    proto::Alert::Told* const one = out.add_told();
    one->set_receiver(receiver);
    one->set_at_ms(at_ms);
  }
  return out.SerializeAsString();
}

StatusOr<Alert> Alert::Decode(const std::string& bytes) {
  proto::Alert in;
  if (!in.ParseFromString(bytes)) return DataLoss("an alert cannot be decoded");
  Alert alert;
  alert.labels = DecodeLabels(in.labels());
  alert.annotations = DecodeLabels(in.annotations());
  alert.value = in.value();
  alert.active_ms = in.active_ms();
  alert.fired_ms = in.fired_ms();
  alert.missing_ms = in.missing_ms();
  alert.resolved_ms = in.resolved_ms();
  for (const proto::Alert::Told& one : in.told()) alert.told[one.receiver()] = one.at_ms();
  return alert;
}

std::string IdOf(const Labels& labels) {
  return Fingerprint(promql::LabelsText(labels)).ToHex().substr(0, 16);
}

bool IsNews(const Alert& alert, std::string_view receiver, int64_t repeat_ms, int64_t now_ms) {
  const auto told = alert.told.find(receiver);
  if (told == alert.told.end()) return alert.firing();
  // A time far in the future comes from a wrong clock, and must not hold reminders back.
  return alert.resolved() || (repeat_ms != 0 && std::abs(now_ms - told->second) >= repeat_ms);
}

bool Board::OnFound(const Rule& rule, const Finding& finding, int64_t now_ms, Alert* alert) {
  static_cast<Finding&>(*alert) = finding;
  // A beginning in the future comes from a wrong clock, and must not hold the alert back.
  const bool begins = alert->active_ms == kNever || alert->active_ms > now_ms;
  if (begins) alert->active_ms = now_ms;
  const bool fires = !alert->firing() && now_ms - alert->active_ms >= rule.for_ms;
  if (fires) {
    alert->fired_ms = now_ms;
    alert->resolved_ms = kNever;
  }
  const bool returns = std::exchange(alert->missing_ms, kNever) != kNever;
  if (begins || fires || returns) Touch(alert);
  return fires;
}

bool Board::OnMissing(int64_t keep_firing_ms, int64_t now_ms, Alert* alert) {
  if (alert->active_ms == kNever) return false;
  if (alert->missing_ms == kNever || alert->missing_ms > now_ms) {
    alert->missing_ms = now_ms;
    Touch(alert);
  }
  const bool fired = alert->firing();
  if (fired && now_ms - alert->missing_ms < keep_firing_ms) return false;
  alert->active_ms = alert->missing_ms = kNever;
  if (fired) alert->resolved_ms = std::max(now_ms, alert->fired_ms);
  Touch(alert);
  return fired;
}

Board::Changes Board::Update(std::span<const Rule> rules, std::span<const Findings> findings,
                             int64_t now_ms, absl::FunctionRef<bool(const Alert&)> unknown) {
  Changes changes;
  std::set<std::string> found;
  std::set<std::string_view> failed;
  std::map<std::string_view, int64_t> keep_firing_ms;
  for (size_t i = 0; i < rules.size(); ++i) {
    const Rule& rule = rules[i];
    keep_firing_ms[rule.name] = std::max(keep_firing_ms[rule.name], rule.keep_firing_ms);
    if (!findings[i].ok()) {
      failed.insert(rule.name);
      continue;
    }
    for (const Finding& finding : *findings[i]) {
      const std::string& id = *found.insert(IdOf(finding.labels)).first;
      if (alerts_.size() >= kAlertsMax && !alerts_.contains(id)) {
        ++changes.without_room;
        continue;
      }
      Alert& alert = alerts_[id];
      if (OnFound(rule, finding, now_ms, &alert)) changes.fired_or_resolved.push_back(alert);
    }
  }
  for (auto& [id, alert] : alerts_) {
    const auto keep = keep_firing_ms.find(alert.name());
    const bool has_rule = keep != keep_firing_ms.end();
    if (found.contains(id) || failed.contains(alert.name()) || (has_rule && unknown(alert)))
      continue;
    if (OnMissing(has_rule ? keep->second : 0, now_ms, &alert))
      changes.fired_or_resolved.push_back(alert);
  }
  for (auto it = alerts_.begin(); it != alerts_.end();)
    it = Settle(now_ms, &it->second) ? alerts_.erase(it) : std::next(it);
  return changes;
}

void Board::NoteTold(const Alert& sent, const std::string& receiver, int64_t now_ms,
                     bool reminders_count) {
  const auto [entry, had_left] = alerts_.try_emplace(IdOf(sent.labels));
  Alert& alert = entry->second;
  if (had_left) static_cast<Finding&>(alert) = sent;
  bool reminder = false;
  if (sent.resolved()) {
    alert.told.erase(receiver);
  } else {
    reminder = !alert.told.insert_or_assign(receiver, now_ms).second;
    if (alert.pending()) {
      // It has ended while the message was under way, which the receiver must hear next.
      alert.fired_ms = sent.fired_ms;
      alert.resolved_ms = std::max(now_ms, sent.fired_ms);
    }
  }
  if (!reminder || reminders_count) Touch(&alert);
  if (Settle(now_ms, &alert)) alerts_.erase(entry);
}

void Board::ExcuseFromResolved(absl::FunctionRef<bool(const std::string&)> excused) {
  for (auto& [id, alert] : alerts_) {
    if (alert.resolved() &&
        std::erase_if(alert.told, [&](const auto& told) { return excused(told.first); }) > 0)
      Touch(&alert);
  }
}

void Board::Restore(Alert alert) {
  Touch(&alert);
  alert.saved_revision = alert.revision;
  const std::string id = IdOf(alert.labels);
  alerts_[id] = std::move(alert);
}

void Board::Merge(const Alert& other) {
  Alert& alert = alerts_.try_emplace(IdOf(other.labels), other).first->second;
  if (alert.pending() && (!other.pending() || other.active_ms < alert.active_ms)) alert = other;
  for (const auto& [receiver, at_ms] : other.told)
    alert.told[receiver] = std::max(alert.told[receiver], at_ms);
  Touch(&alert);
}

void Board::NoteSaved(std::string_view id, uint64_t revision) {
  if (const auto found = alerts_.find(id); found != alerts_.end())
    found->second.saved_revision = revision;
}

void Board::DropSaved() {
  std::erase_if(alerts_, [](const auto& entry) { return entry.second.saved(); });
}

}  // namespace quadraft::alerts

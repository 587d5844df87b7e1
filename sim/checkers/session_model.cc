#include "sim/checkers/session_model.h"

#include <algorithm>

#include "core/base/bytes.h"

namespace quadraft::sim {

SessionModel::Ruling SessionModel::Append(const txn::SessionCommand& command, LogIndex index) {
  clock_ms_ = std::max(clock_ms_, command.time_ms);
  std::erase_if(sessions_, [this](const auto& item) { return item.second.used_ms + item.second.timeout_ms < clock_ms_; });
  if (command.kind == txn::SessionCommand::Kind::kRegister) {
    while (sessions_.size() >= command.sessions_max) DropSoonestToExpire();
    sessions_[index] = {.key = command.session.key, .timeout_ms = command.timeout_ms, .used_ms = clock_ms_};
    return Ruling::kNothing;
  }
  if (command.kind == txn::SessionCommand::Kind::kRemoveMessages) {
    RemoveMessages();
    return Ruling::kNothing;
  }
  const auto found = sessions_.find(command.session.index);
  if (found == sessions_.end() || found->second.key != command.session.key) return Ruling::kNothing;
  if (command.kind == txn::SessionCommand::Kind::kClose) {
    sessions_.erase(found);
    return Ruling::kNothing;
  }
  Session& session = found->second;
  session.used_ms = clock_ms_;
  session.kept_from = std::max(session.kept_from, command.kept_from);
  std::erase_if(session.outcomes, [&](const auto& item) { return item.first < session.kept_from; });
  const bool within = command.sequence >= session.kept_from && command.sequence - session.kept_from < txn::kSessionWindow;
  return within && !session.outcomes.contains(command.sequence) ? Ruling::kDo : Ruling::kNothing;
}

Status SessionModel::Load(const txn::SessionTable& table) {
  clock_ms_ = table.summary().clock_ms;
  for (const LogIndex number : table.Numbers()) {
    const std::string encoded = table.Encode(number);
    std::string_view in = encoded;
    Session& session = sessions_[number];
    uint64_t index = 0, deadline_ms = 0, outcomes = 0;
    bool good = GetVarint(&in, &index) && GetFixed(&in, &session.key) && GetVarint(&in, &session.timeout_ms) &&
                GetVarint(&in, &deadline_ms) && GetVarint(&in, &session.kept_from) && GetVarint(&in, &outcomes);
    session.used_ms = deadline_ms - session.timeout_ms;
    for (uint64_t sequence = 0; good && outcomes > 0; --outcomes)
      good = GetVarint(&in, &sequence) && txn::GetOutcome(&in, &session.outcomes[sequence]);
    if (!good) return Internal("sessions: session ", number, " cannot be decoded");
  }
  return OkStatus();
}

void SessionModel::RemoveMessages() {
  for (auto& [index, session] : sessions_) {
    for (auto& [sequence, outcome] : session.outcomes) {
      if (!outcome.message.empty()) outcome.message = txn::kRemovedMessage;
    }
  }
}

void SessionModel::DropSoonestToExpire() {
  const auto soonest = std::min_element(sessions_.begin(), sessions_.end(), [](const auto& a, const auto& b) {
    return a.second.used_ms + a.second.timeout_ms < b.second.used_ms + b.second.timeout_ms;  // Of equals the first.
  });
  sessions_.erase(soonest);
}

txn::SessionSummary SessionModel::Summary() const {
  txn::SessionSummary summary{.clock_ms = clock_ms_, .count = sessions_.size()};
  for (const auto& [index, session] : sessions_) {
    const txn::SessionId id{index, session.key};
    summary.digest.Add(
        txn::SessionFingerprint(id, session.timeout_ms, session.used_ms + session.timeout_ms, session.kept_from));
    for (const auto& [sequence, outcome] : session.outcomes)
      summary.digest.Add(txn::OutcomeFingerprint(id, sequence, outcome));
  }
  return summary;
}

}  // namespace quadraft::sim

// What each kind of receiver is sent, in the form that its makers publish. Pure.
#ifndef QUADRAFT_NODE_ALERTS_NOTIFICATIONS_H_
#define QUADRAFT_NODE_ALERTS_NOTIFICATIONS_H_

#include <cstdint>
#include <span>
#include <string>

#include "core/alerts/board.h"
#include "node/alerts/config.h"

namespace quadraft::alerts {

struct Notification {
  http::Headers headers;  // Of the POST, with the receiver's own.
  std::string body;       // Of the POST, or a whole mail.
};

// How many alerts go into one letter at most.
size_t AlertsPerLetter(const Receiver& receiver);
// `alerts` fire or are resolved, and there is at least one.
Notification NotificationOf(const Receiver& receiver, std::span<const Alert> alerts,
                            int64_t now_ms);

// One line: "[FIRING] QuadraftNodeDown (production): node-2 does not answer".
std::string TitleOf(const Alert& alert);

}  // namespace quadraft::alerts

#endif  // QUADRAFT_NODE_ALERTS_NOTIFICATIONS_H_

// Pure functions that format the notification for each kind of receiver, as its vendor specifies.
#ifndef QUADRAFT_NODE_ALERTS_NOTIFICATIONS_H_
#define QUADRAFT_NODE_ALERTS_NOTIFICATIONS_H_

#include <cstdint>
#include <span>
#include <string>

#include "core/alerts/board.h"
#include "node/alerts/config.h"

namespace quadraft::alerts {

struct Notification {
  // The headers of the POST, including the receiver's own.
  http::Headers headers;
  // The body of the POST, or a whole mail.
  std::string body;
};

// Returns the most alerts that one notification may contain.
size_t AlertsPerNotification(const Receiver& receiver);
// `alerts` must not be empty, and each of them must be firing or resolved.
Notification NotificationOf(const Receiver& receiver, std::span<const Alert> alerts,
                            int64_t now_ms);

// Returns a line like "[FIRING] QuadraftNodeDown (production): node-2 does not answer".
std::string TitleOf(const Alert& alert);

}  // namespace quadraft::alerts

#endif  // QUADRAFT_NODE_ALERTS_NOTIFICATIONS_H_

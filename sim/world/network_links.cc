// Links with limited bandwidth (NetworkConditions::link_bytes_per_second). They follow
// net/env/peer_mesh.h: each channel is a queue, and the most urgent channel that has a message goes
// next. The messages of a channel arrive in order, as they do over a connection.
#include <algorithm>

#include "sim/world/network.h"
#include "sim/world/process.h"
#include "sim/world/world.h"

namespace quadraft::sim {
namespace {

// An urgent message can wait behind this much, as it does in the buffers of a real connection.
constexpr size_t kLinkBurstBytes = 256u << 10;

}  // namespace

void SimNetwork::QueueOnLink(Departure departure) {
  const Pending& message = pending_[departure.slot];
  SlowLink& link = slow_links_[{message.from, message.to}];
  link.channels[static_cast<size_t>(message.channel)].push_back(departure);
  if (link.busy) {
    ++counters_.throttled;
  } else {
    TransmitNext(link);
  }
}

void SimNetwork::TransmitNext(SlowLink& link) {
  auto* const queue = std::find_if(link.channels.begin(), link.channels.end(),
                                   [](const auto& channel) { return !channel.empty(); });
  link.busy = queue != link.channels.end();
  if (!link.busy) return;
  const size_t bytes = std::min(queue->front().bytes_left, kLinkBurstBytes);
  queue->front().bytes_left -= bytes;
  // The limit may have been lifted while messages were waiting.
  const uint64_t rate = now_.link_bytes_per_second;
  const Duration takes =
      rate == 0 ? Duration(0)
                : Duration(seconds(1)) * static_cast<int64_t>(bytes) / static_cast<int64_t>(rate);
  world_->After(takes, [this, &link, queue] {
    if (const Departure sent = queue->front(); sent.bytes_left == 0) {
      queue->pop_front();
      const uint32_t from = pending_[sent.slot].from, to = pending_[sent.slot].to;
      if (world_->process_at(from).running() && world_->process_at(to).running()) {
        Duration& arrival = link.last_arrival[queue - link.channels.begin()];
        arrival = std::max(arrival + Duration(1), world_->now() + sent.delay);
        world_->Schedule(arrival - world_->now(), EventKind::kMessage, to, sent.digest,
                         Delivery(this, sent.slot));
      } else {
        NoteArrival(sent.slot, false);
        Discard(sent.slot);
      }
    }
    TransmitNext(link);
  });
}

}  // namespace quadraft::sim

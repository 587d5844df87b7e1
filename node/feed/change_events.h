// Sends changes as server-sent events, until the client goes away or the stream must end.
//
//   event: change     One patch with one change, or the last part of one.
//   event: part       Another part of a patch that is longer than kPartBytes.
//   event: progress   A cursor. The consumer has all changes up to it.
//   event: reset      The consumer's copy is wrong, and it must start again.
//   event: end        The stream ends, and the consumer may resume on any node.
//
// The id of a change follows it in a block of its own, so no client adopts it too early.
#ifndef QUADRAFT_NODE_FEED_CHANGE_EVENTS_H_
#define QUADRAFT_NODE_FEED_CHANGE_EVENTS_H_

#include <cstddef>
#include <string>
#include <string_view>

#include "node/feed/change_consumer.h"

namespace quadraft::node {

class ChangeEvents : public ChangeConsumer {
 public:
  // A part ends between two rows, so only a single longer row makes it longer than this.
  static constexpr size_t kPartBytes = 1u << 20;

  using ChangeConsumer::ChangeConsumer;

 private:
  Task<Status> Run() override;
  void End(const Status& why) override;
  bool BeginChange(Timestamp at, Timestamp known) override;
  void AddRow(std::string_view row) override;
  void EndChange(Timestamp at) override;
  void Flush() override;
  void OnWindow() override;
  void SendProgress(Timestamp at);

  // The part of the open change that is in no event yet.
  std::string patch_;
  // The events that are not written yet.
  std::string events_;
  MonotonicTime progress_at_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_FEED_CHANGE_EVENTS_H_

// One bandwidth limit for all bulk transfers of a node: snapshot streams and backups.
//
// The throttle is a queue in time. A sender sends first and pays afterwards: Reserve puts its bytes
// behind those of all other senders and returns when they are paid for. Senders that wait for that
// moment therefore take turns. A Pacer does this for one sender, and follows changes of the rate.
//
//   Pacer pacer(&host.throttle());
//   while (!pacer.MaySend(clock.Now())) SleepUntil(pacer.next_check());
//   const std::string chunk = reader.NextChunk(pacer.Portion(kChunkBytes));
//   pacer.Sent(chunk.size(), clock.Now());
//
// Bytes are counted before compression. All calls are on the loop.
#ifndef QUADRAFT_CORE_REPLICA_THROTTLE_H_
#define QUADRAFT_CORE_REPLICA_THROTTLE_H_

#include <cstddef>
#include <cstdint>

#include "core/env/time.h"

namespace quadraft::replica {

class Throttle {
 public:
  // Zero means no limit, which is the default. Bytes that are not yet paid for get the new rate.
  void SetRate(uint64_t bytes_per_second) { rate_ = bytes_per_second; }
  uint64_t rate() const { return rate_; }

  // Accounts for `bytes` that the caller sends now, and returns when it may send its next bytes.
  // A caller that sleeps until then misses a higher rate meanwhile, so it should use a Pacer.
  MonotonicTime Reserve(uint64_t bytes, MonotonicTime now);

 private:
  uint64_t rate_ = 0;
  uint64_t queue_rate_ = 0;  // The rate with which `paid_at_` was computed.
  MonotonicTime paid_at_;    // When all reserved bytes are paid for.
};

// One sender's place in the queue of a Throttle.
class Pacer {
 public:
  // A waiting sender looks at the rate this often.
  static constexpr Duration kCheckInterval = milliseconds(250);

  // `throttle` must outlive the pacer. If it is null, there is no limit.
  explicit Pacer(Throttle* throttle) : throttle_(throttle) {}

  // Returns how many bytes to send at once, at most `wanted`. A low rate gives small portions, so
  // that the traffic is even and no other sender waits long.
  size_t Portion(size_t wanted) const;
  void Sent(uint64_t bytes, MonotonicTime now);
  // Returns whether the sender's turn has come. If not, ask again at next_check().
  bool MaySend(MonotonicTime now);
  // Whether the last call of Sent or MaySend found that the sender must wait.
  bool waiting() const { return waiting_; }
  MonotonicTime next_check() const { return next_check_; }

 private:
  Throttle* const throttle_;
  uint64_t rate_ = 0;  // The rate with which `turn_at_` was computed.
  MonotonicTime turn_at_;
  MonotonicTime next_check_;
  bool waiting_ = false;
};

}  // namespace quadraft::replica

#endif  // QUADRAFT_CORE_REPLICA_THROTTLE_H_

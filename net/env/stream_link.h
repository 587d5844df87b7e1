// A connection during its stay on an I/O thread. The link turns calls on the node's loop into
// closures for that thread, and the stream's callbacks into closures for the loop.
//
//   auto link = StreamLink::Open(thread, std::move(transport), peer, tuning, receiver);
//   link->Write("HTTP/1.1 200 OK...");
//   link->Close();  // Or Recall, to go on with the connection on the loop.
//
// Invariants:
// 1. Calls reach the socket in their order, and events reach the receiver in theirs.
// 2. The thread stops reading while more than kUndeliveredBytesMax are not credited, so a slow loop
//    or a paused reader holds the client back as it does without threads.
// 3. The two sides share only the two atomic counters and constants.
//
// All public methods belong to the node's loop. Internal to net/env.
#ifndef QUADRAFT_NET_ENV_STREAM_LINK_H_
#define QUADRAFT_NET_ENV_STREAM_LINK_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "core/env/network.h"
#include "core/env/preparing_stream.h"
#include "net/env/io_threads.h"
#include "net/env/tcp_stream.h"
#include "net/env/transport.h"

namespace quadraft::net {

inline constexpr size_t kUndeliveredBytesMax = 64u << 10;

// One call of a handler of Stream::Handlers.
struct StreamEvent {
  enum class Kind { kData, kEnd, kClose };
  Kind kind = Kind::kData;
  // These two are for kData.
  std::string bytes;
  std::unique_ptr<PreparedRead> prepared;
  // This is for kClose.
  Status status;

  // Returns what a data event counts towards kUndeliveredBytesMax. The fixed part bounds the memory
  // of a client that sends many tiny pieces.
  size_t charge() const { return bytes.size() + kEventBytes; }
  static constexpr size_t kEventBytes = 1024;
};

class StreamLink : public std::enable_shared_from_this<StreamLink> {
 public:
  // The link calls these on the node's loop, for as long as the receiver exists.
  class Receiver {
   public:
    virtual ~Receiver() = default;
    virtual void OnEvent(StreamEvent event) = 0;
    // Answers AwaitDrain.
    virtual void OnDrained() = 0;
  };
  struct Options {
    std::string peer;
    StreamTuning tuning;
    // Whether the stream's owner has set Handlers::on_end.
    bool reports_end = false;
    // This may be null.
    PreparingStream::Prepare prepare;
  };

  static std::shared_ptr<StreamLink> Open(IoThread& thread, std::unique_ptr<Transport> transport,
                                          Options options, std::weak_ptr<Receiver> receiver);
  // Use Open.
  StreamLink(IoThread& thread, std::weak_ptr<Receiver> receiver)
      : thread_(thread), receiver_(std::move(receiver)) {}

  // These four are as in Stream.
  void Write(std::string bytes);
  size_t unsent_bytes() const { return written_ - taken_.load(std::memory_order_relaxed); }
  void CloseWhenSent();
  void BreakUnlessClosed();

  // Says that the receiver has passed on a data event.
  void Credit(const StreamEvent& event);
  // Asks for OnDrained once at most `bytes` of all that was written so far are unsent.
  void AwaitDrain(size_t bytes);

  // Asks for the connection back. `done` comes behind all events, and gets null if the connection
  // stays because it has unsent bytes or has begun to end. Until then, only Credit may be called.
  void Recall(absl::AnyInvocable<void(std::unique_ptr<Transport>)> done);
  // Does what destroying a Stream does. It is the last call, also after a successful Recall.
  void Close();

 private:
  // These run on the I/O thread.
  void Attach(std::unique_ptr<Transport> transport, const Options& options);
  void OnData(std::string_view bytes);
  void Report(StreamEvent event);
  void NoteProgress();

  IoThread& thread_;
  const std::weak_ptr<Receiver> receiver_;

  // This belongs to the node's loop.
  uint64_t written_ = 0;

  // The bytes that the socket has taken, or that were dropped because the connection has ended.
  std::atomic<uint64_t> taken_{0};
  std::atomic<size_t> undelivered_{0};

  // These belong to the I/O thread.
  std::unique_ptr<Stream> stream_;
  PreparingStream::Prepare prepare_;
  uint64_t queued_ = 0;
  std::optional<size_t> drained_at_;
};

}  // namespace quadraft::net

#endif  // QUADRAFT_NET_ENV_STREAM_LINK_H_

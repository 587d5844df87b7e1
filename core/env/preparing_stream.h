// A stream that can do a part of its owner's work on the thread that reads the socket. An owner
// finds out with dynamic_cast whether its stream is one. The simulator's streams are not.
//
//   preparing->PrepareReads([limits](std::string_view bytes) { return Parse(bytes, limits); });
//   stream->SetHandlers({.on_data = [=](std::string_view bytes) {
//     if (auto parsed = preparing->TakePrepared()) ... else ...
//   }});
//
// Preparing is only a shortcut: on_data gets all bytes as before, and the owner must reach the same
// result from them alone.
#ifndef QUADRAFT_CORE_ENV_PREPARING_STREAM_H_
#define QUADRAFT_CORE_ENV_PREPARING_STREAM_H_

#include <functional>
#include <memory>
#include <string_view>

#include "core/env/network.h"

namespace quadraft {

// The owner derives the type of its results from this.
class PreparedRead {
 public:
  virtual ~PreparedRead() = default;
};

class PreparingStream : public Stream {
 public:
  // This is a pure function of the bytes of one on_data, because it may run on any thread and
  // outlive the stream. It returns null if it can make nothing of them.
  using Prepare = std::function<std::unique_ptr<PreparedRead>(std::string_view bytes)>;

  // The owner calls this before SetHandlers.
  virtual void PrepareReads(Prepare prepare) = 0;
  // Inside on_data, returns what was made of its bytes. Returns null if they were not prepared.
  virtual std::unique_ptr<PreparedRead> TakePrepared() = 0;
};

}  // namespace quadraft

#endif  // QUADRAFT_CORE_ENV_PREPARING_STREAM_H_

// Where the lines of a node's log go: standard error, or a file that survives its rotation; for
// people or as JSON.
//
//   text: 2026-12-22T10:47:56.123Z info node 1 serves http://127.0.0.1:8001
//   json: {"time":"2026-12-22T10:47:56.123Z","level":"info","node":1,
//          "message":"node 1 serves http://127.0.0.1:8001"}
//
// Loop only.
#ifndef QUADRAFT_NET_ENV_LOG_WRITER_H_
#define QUADRAFT_NET_ENV_LOG_WRITER_H_

#include <deque>
#include <string>
#include <string_view>

#include "core/env/env.h"
#include "net/env/fd.h"

namespace quadraft::net {

struct LogOptions {
  LogLevel level = LogLevel::kInfo;
  bool json = false;
  std::string file;  // Empty: standard error.
  friend bool operator==(const LogOptions&, const LogOptions&) = default;
};

class LogWriter {
 public:
  static constexpr size_t kRecentBytesMax = 1u << 20;

  explicit LogWriter(NodeId node) : node_(node) {}

  // InvalidArgument: the file cannot be opened; all stays as it was.
  Status Set(const LogOptions& options);
  bool Wants(LogLevel level) const { return level >= options_.level; }
  // A file that was moved or removed is begun anew. When it cannot be written, standard error has
  // the line.
  void Write(WallTime now, LogLevel level, std::string_view line);
  // The newest lines that fit into kRecentBytesMax, oldest first, always in the form for people.
  std::string Recent() const;

 private:
  void Look(WallTime now);
  void Remember(const std::string& line);

  const NodeId node_;
  LogOptions options_;
  Fd file_;
  WallTime looked_at_;
  std::deque<std::string> recent_;
  size_t recent_bytes_ = 0;
  uint64_t forgotten_ = 0;  // Lines that have left `recent_`.
};

}  // namespace quadraft::net

#endif  // QUADRAFT_NET_ENV_LOG_WRITER_H_

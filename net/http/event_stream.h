// Server-sent events (WHATWG HTML, section 9.2): the text of an event, and a parser for clients.
//
//   std::string text;
//   AppendEvent(&text, "change", "line 1\nline 2");
//   AppendEventId(&text, "17");
//
//   EventStreamParser parser;
//   QR_ASSIGN_OR_RETURN(const std::vector<ServerEvent> events, parser.Feed(bytes));
#ifndef QUADRAFT_NET_HTTP_EVENT_STREAM_H_
#define QUADRAFT_NET_HTTP_EVENT_STREAM_H_

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"

namespace quadraft::http {

inline constexpr std::string_view kEventStreamType = "text/event-stream";

inline bool AcceptsEventStream(std::string_view accept) {
  return accept.find(kEventStreamType) != std::string_view::npos;
}

// Appends a whole event. The client gets `data` unchanged, except that each CR or CR LF becomes LF.
void AppendEvent(std::string* out, std::string_view type, std::string_view data);
// Appends a block that only sets the client's Last-Event-ID, which must be one line. Some clients
// adopt the id of an event that they have not received completely, so an id that follows its event
// in such a block is safer than one inside it.
void AppendEventId(std::string* out, std::string_view id);

// One block of a stream. A block without data has an empty type.
struct ServerEvent {
  std::string type;
  std::string data;
  // This is set if the block has an id.
  std::optional<std::string> id;
  friend bool operator==(const ServerEvent&, const ServerEvent&) = default;
};

class EventStreamParser {
 public:
  static constexpr size_t kEventBytesMax = 512u << 20;

  // Returns the blocks with data or an id that `bytes` complete. The input may be cut anywhere.
  // Returns ResourceExhausted if a block is longer than kEventBytesMax.
  StatusOr<std::vector<ServerEvent>> Feed(std::string_view bytes);

 private:
  void EndLine(std::vector<ServerEvent>* events);

  std::string line_;
  ServerEvent event_;
  bool after_cr_ = false;
};

}  // namespace quadraft::http

#endif  // QUADRAFT_NET_HTTP_EVENT_STREAM_H_

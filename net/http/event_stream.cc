#include "net/http/event_stream.h"

#include <algorithm>
#include <utility>

#include "core/base/strings.h"

namespace quadraft::http {
namespace {

// Returns the position of the first CR or LF, or the size of `text`.
size_t EventLineEnd(std::string_view text) {
  const std::string_view line = text.substr(0, text.find('\n'));
  return std::min(line.find('\r'), line.size());
}

}  // namespace

void AppendEvent(std::string* out, std::string_view type, std::string_view data) {
  StrAppend(out, "event: ", type, "\n");
  while (true) {
    const size_t end = EventLineEnd(data);
    out->append("data: ").append(data.substr(0, end)).push_back('\n');
    if (end == data.size()) break;
    data.remove_prefix(end + (data.substr(end).starts_with("\r\n") ? 2 : 1));
  }
  out->push_back('\n');
}

void AppendEventId(std::string* out, std::string_view id) { StrAppend(out, "id: ", id, "\n\n"); }

StatusOr<std::vector<ServerEvent>> EventStreamParser::Feed(std::string_view bytes) {
  std::vector<ServerEvent> events;
  while (!bytes.empty()) {
    if (std::exchange(after_cr_, false) && bytes.front() == '\n') {
      bytes.remove_prefix(1);
      continue;
    }
    const size_t end = EventLineEnd(bytes);
    line_.append(bytes.substr(0, end));
    if (line_.size() + event_.data.size() > kEventBytesMax)
      return ResourceExhausted("an event is longer than ", kEventBytesMax, " bytes");
    if (end == bytes.size()) break;
    after_cr_ = bytes[end] == '\r';
    bytes.remove_prefix(end + 1);
    EndLine(&events);
    line_.clear();
  }
  return events;
}

void EventStreamParser::EndLine(std::vector<ServerEvent>* events) {
  if (line_.empty()) {
    ServerEvent event = std::exchange(event_, {});
    if (event.data.empty()) {
      event.type.clear();
    } else {
      event.data.pop_back();
      if (event.type.empty()) event.type = "message";
    }
    if (!event.type.empty() || event.id) events->push_back(std::move(event));
    return;
  }
  const std::string_view line = line_;
  const std::string_view field = line.substr(0, line.find(':'));
  std::string_view value = line.substr(std::min(field.size() + 1, line.size()));
  if (value.starts_with(' ')) value.remove_prefix(1);
  if (field == "event") event_.type = value;
  if (field == "data") event_.data.append(value).push_back('\n');
  if (field == "id") event_.id = value;
}

}  // namespace quadraft::http

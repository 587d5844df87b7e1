#include "core/audit/syslog.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "core/audit/chain.h"
#include "core/audit/record.h"
#include "core/base/strings.h"

namespace quadraft::audit {
namespace {

using nlohmann::json;
using nlohmann::ordered_json;

constexpr int kFacility = 13;  // Log audit.
constexpr int kError = 3, kWarning = 4, kInfo = 6;
constexpr int kFirstErrorStatus = 400;
constexpr size_t kHostBytesMax = 255;
constexpr std::string_view kNothing = "-";
// There is no number of our own: this one is for examples (RFC 5612), and nobody else's.
constexpr std::string_view kDataId = "audit@32473";

// In the order in which they are shown.
constexpr const char* kParameters[] = {"n",    "node",  "user",   "from", "method",
                                       "path", "right", "status", "rows", "index"};

int SeverityOf(std::string_view event, const json& record) {
  if (event == kBrokenEvent) return kError;
  if (event == kMissingEvent || event == kMendedEvent) return kWarning;
  const auto status = record.find("status");
  const bool refused = status != record.end() && status->is_number_unsigned() &&
                       status->get<int>() >= kFirstErrorStatus;
  return refused ? kWarning : kInfo;
}

// RFC 5424, section 6.3.3: these three are escaped. Harmless has taken care of the ends of lines
// and the like.
std::string Escaped(std::string_view text) {
  std::string out;
  for (const char c : text) {
    if (c == '"' || c == '\\' || c == ']') out += '\\';
    out += c;
  }
  return out;
}

std::string DataOf(const json& record) {
  std::string data = StrCat("[", kDataId);
  for (const char* const name : kParameters) {
    const auto found = record.find(name);
    if (found == record.end()) continue;
    const std::string value =
        found->is_string() ? Harmless(found->get<std::string>()) : found->dump();
    StrAppend(&data, " ", name, "=\"", Escaped(value), "\"");
  }
  return data + "]";
}

std::string HostName(std::string_view host) {
  std::string name;
  for (const char c : host.substr(0, kHostBytesMax)) {
    if (c > 0x20 && c < 0x7F) name += c;
  }
  return name.empty() ? std::string(kNothing) : name;
}

std::string SyslogMessage(std::string_view line, std::string_view host) {
  const json record = json::parse(line, nullptr, /*allow_exceptions=*/false);
  const auto text = [&](const char* name) {
    const auto found = record.find(name);
    return found != record.end() && found->is_string() ? found->get<std::string>()
                                                       : std::string(kNothing);
  };
  const std::string event = text("event");
  return StrCat("<", kFacility * 8 + SeverityOf(event, record), ">1 ", text("time"), " ",
                HostName(host), " quadraft ", kNothing, " ", event, " ", DataOf(record), " ", line);
}

// Appends a number, or a text of which at most `text_bytes` are kept.
void AppendShortened(std::string* out, const ordered_json& value, size_t text_bytes) {
  if (!value.is_string()) return StrAppend(out, value.dump());
  const std::string& text = value.get_ref<const std::string&>();
  if (text.size() <= text_bytes) return AppendQuoted(out, text);
  while (text_bytes > 0 && (text[text_bytes] & 0xC0) == 0x80) --text_bytes;
  AppendQuoted(out, StrCat(text.substr(0, text_bytes), "..."));
}

std::string ShortenedLine(const ordered_json& record, size_t line_bytes, size_t text_bytes) {
  std::string line = "{";
  for (const auto& member : record.items()) {
    const std::string& name = member.key();
    const bool whole = name == "event" || name == "time" || name == "prev" || name == "hash";
    StrAppend(&line, "\"", name, "\":");
    if (member.value().is_array()) {
      std::string list;
      for (const ordered_json& one : member.value()) {
        if (!list.empty()) list += ',';
        AppendShortened(&list, one, text_bytes);
      }
      StrAppend(&line, "[", list, "]");
    } else {
      AppendShortened(&line, member.value(), whole ? line_bytes : text_bytes);
    }
    line += ',';
  }
  return StrCat(line, "\"line_cut_from_bytes\":", line_bytes, "}");
}

}  // namespace

std::string SyslogFrame(std::string_view line, std::string_view host, size_t bytes_max) {
  std::string message = SyslogMessage(line, host);
  if (message.size() > bytes_max) {
    const ordered_json record = ordered_json::parse(line, nullptr, /*allow_exceptions=*/false);
    // Escapes make the length hard to predict, so the bound for texts shrinks until all fits.
    size_t text_bytes = std::min(bytes_max, kTextBytesMax);
    while (message.size() > bytes_max && text_bytes > 0) {
      text_bytes = text_bytes * 3 / 4;
      message = SyslogMessage(ShortenedLine(record, line.size(), text_bytes), host);
    }
  }
  return StrCat(message.size(), " ", message);
}

}  // namespace quadraft::audit

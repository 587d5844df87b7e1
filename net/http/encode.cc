#include "net/http/encode.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstring>

#include "core/base/strings.h"

namespace quadraft::http {
namespace {

constexpr size_t kHeadRoomBytes = 512;  // Enough for a usual head and a short body behind it.

bool HasControlCharacter(std::string_view text) {
  constexpr uint64_t kOnes = 0x0101010101010101;
  if (text.size() < sizeof kOnes) {
    return std::any_of(text.begin(), text.end(), [](unsigned char c) { return c < ' '; });
  }
  const auto is_in_word_at = [text](size_t at) {
    uint64_t word = 0;
    std::memcpy(&word, text.data() + at, sizeof word);
    return ((word - kOnes * ' ') & ~word & kOnes * 0x80) != 0;
  };
  // The last word may overlap the one before it.
  const size_t last = text.size() - sizeof kOnes;
  for (size_t at = 0; at < last; at += sizeof kOnes) {
    if (is_in_word_at(at)) return true;
  }
  return is_in_word_at(last);
}

// A line end inside a name or value would let data forge headers: it becomes a space.
char* CopyClean(std::string_view text, char* to) {
  char* const end = std::copy(text.begin(), text.end(), to);
  if (HasControlCharacter(text)) {
    std::replace_if(to, end, [](char c) { return c == '\r' || c == '\n' || c == '\0'; }, ' ');
  }
  return end;
}

void AppendClean(std::string* out, std::string_view text) {
  const size_t begin = out->size();
  out->resize(begin + text.size());
  CopyClean(text, out->data() + begin);
}

constexpr std::array<bool, 256> kAllowedInTarget = [] {
  std::array<bool, 256> allowed = {};
  for (size_t byte = 0x21; byte < 0x7F; ++byte) allowed[byte] = true;
  for (const unsigned char byte : std::string_view("\"<>\\^`{|}")) allowed[byte] = false;
  return allowed;
}();

// What may not stand in a target (RFC 3986, appendix A) is percent-encoded: an IRI becomes a URI (RFC 3987, section 3.1).
void AppendTarget(std::string* out, std::string_view text) {
  static constexpr char kDigits[] = "0123456789ABCDEF";
  for (const char c : text) {
    const unsigned char byte = static_cast<unsigned char>(c);
    if (kAllowedInTarget[byte]) {
      out->push_back(c);
    } else {
      out->append({'%', kDigits[byte >> 4], kDigits[byte & 15]});
    }
  }
}

bool IsFraming(std::string_view name) {
  return name == "content-length" || name == "transfer-encoding" || name == "connection" ||
         name == "host";
}

void AppendHeaders(std::string* out, const Headers& headers) {
  constexpr size_t kPunctuationBytes = 4;
  const size_t begin = out->size();
  size_t room = 0;
  for (const auto& [name, value] : headers) room += name.size() + value.size() + kPunctuationBytes;
  out->resize(begin + room);
  char* end = out->data() + begin;
  for (const auto& [name, value] : headers) {
    if (IsFraming(name)) continue;  // Ours to say.
    end = CopyClean(name, end);
    *end++ = ':';
    *end++ = ' ';
    end = CopyClean(value, end);
    *end++ = '\r';
    *end++ = '\n';
  }
  out->resize(end - out->data());
}

}  // namespace

std::string_view ReasonPhrase(int status) {
  switch (status) {
    case 100: return "Continue";
    case 200: return "OK";
    case 201: return "Created";
    case 202: return "Accepted";
    case 204: return "No Content";
    case 301: return "Moved Permanently";
    case 303: return "See Other";
    case 304: return "Not Modified";
    case 307: return "Temporary Redirect";
    case 308: return "Permanent Redirect";
    case 400: return "Bad Request";
    case 401: return "Unauthorized";
    case 403: return "Forbidden";
    case 404: return "Not Found";
    case 405: return "Method Not Allowed";
    case 406: return "Not Acceptable";
    case 408: return "Request Timeout";
    case 409: return "Conflict";
    case 412: return "Precondition Failed";
    case 413: return "Content Too Large";
    case 414: return "URI Too Long";
    case 415: return "Unsupported Media Type";
    case 417: return "Expectation Failed";
    case 422: return "Unprocessable Content";
    case 429: return "Too Many Requests";
    case 431: return "Request Header Fields Too Large";
    case 499: return "Client Closed Request";
    case 500: return "Internal Server Error";
    case 501: return "Not Implemented";
    case 502: return "Bad Gateway";
    case 503: return "Service Unavailable";
    case 504: return "Gateway Timeout";
    case 505: return "HTTP Version Not Supported";
    case 507: return "Insufficient Storage";
    default: return "Unknown";
  }
}

static void AppendDate(std::string* out, WallTime time) {
  static constexpr std::string_view kDays[] = {"Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"};
  static constexpr std::string_view kMonths[] = {"Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};
  const std::chrono::sys_time<microseconds> instant{microseconds(time.unix_us)};
  const auto midnight = std::chrono::floor<std::chrono::days>(instant);
  const std::chrono::year_month_day date(midnight);
  const std::chrono::hh_mm_ss clock(std::chrono::floor<seconds>(instant - midnight));
  const auto two_digits = [out](char before, auto number) {
    StrAppend(out, before, static_cast<char>('0' + number / 10), static_cast<char>('0' + number % 10));
  };
  StrAppend(out, kDays[std::chrono::weekday(midnight).c_encoding()], ',');
  two_digits(' ', static_cast<unsigned>(date.day()));
  StrAppend(out, ' ', kMonths[static_cast<unsigned>(date.month()) - 1], ' ', static_cast<int>(date.year()));
  two_digits(' ', clock.hours().count());
  two_digits(':', clock.minutes().count());
  two_digits(':', clock.seconds().count());
  out->append(" GMT");
}

std::string HttpDate(WallTime time) {
  std::string out;
  AppendDate(&out, time);
  return out;
}

std::string EncodeResponseHead(int status, const Headers& headers, Framing framing,
                               bool keep_alive, WallTime now) {
  return EncodeResponseHead(status, headers, {}, framing, keep_alive, now);
}

std::string EncodeResponseHead(int status, const Headers& headers, const Headers& more_headers, Framing framing,
                               bool keep_alive, WallTime now) {
  std::string out;
  out.reserve(kHeadRoomBytes);
  StrAppend(&out, kHeadBegin, status, ' ', ReasonPhrase(status), "\r\n");
  AppendHeaders(&out, headers);
  AppendHeaders(&out, more_headers);
  out.append("date: ");
  AppendDate(&out, now);
  out.append("\r\n");
  if (framing.kind == Framing::kLength) {
    StrAppend(&out, "content-length: ", framing.length, "\r\n");
  } else if (framing.kind == Framing::kChunked) {
    out.append("transfer-encoding: chunked\r\n");
  }
  // HTTP/1.0 keeps a connection only when told to; for HTTP/1.1 it is the rule and harmless to say.
  out.append(keep_alive ? "connection: keep-alive\r\n\r\n" : "connection: close\r\n\r\n");
  return out;
}

std::string EncodeRequestHead(const Request& request, std::string_view host) {
  std::string out;
  AppendClean(&out, request.method);
  out.push_back(' ');
  AppendTarget(&out, request.path.empty() ? "/" : request.path);
  if (!request.query.empty()) {
    out.push_back('?');
    AppendTarget(&out, request.query);
  }
  out.append(" HTTP/1.1\r\nhost: ");
  AppendClean(&out, host);
  out.append("\r\n");
  AppendHeaders(&out, request.headers);
  if (!request.body.empty() || request.method == "POST" || request.method == "PUT") {
    StrAppend(&out, "content-length: ", request.body.size(), "\r\n");
  }
  out.append("\r\n");
  return out;
}

}  // namespace quadraft::http

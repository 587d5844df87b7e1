#include "tools/cli/common/terminal.h"

#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <iostream>

#include "core/rdf/chars.h"

namespace quadraft::cli {
namespace {

// The ranges are Unicode's general category Cc, its property Bidi_Control, and U+2028 and U+2029.
bool ActsOnTerminal(char32_t c) {
  return c < 0x20 || (c >= 0x7F && c <= 0x9F) || c == 0x61C || c == 0x200E || c == 0x200F ||
         (c >= 0x2028 && c <= 0x202E) || (c >= 0x2066 && c <= 0x2069);
}

void AppendHexEscape(std::string* out, std::string_view prefix, char32_t value, int digits) {
  constexpr std::string_view kDigits = "0123456789ABCDEF";
  out->append(prefix);
  for (int digit = digits - 1; digit >= 0; --digit)
    out->push_back(kDigits[(value >> (4 * digit)) & 15]);
}

bool BeginsWithLayout(std::string_view text) {
  return text[0] == '\t' || text[0] == '\n' || text.starts_with("\r\n");
}

// Returns how many bytes at the end of `text` cannot be judged until more of them have come.
size_t UndecidedBytes(std::string_view text) {
  if (text.ends_with('\r')) return 1;
  const char* const end = text.data() + text.size();
  for (size_t count = 1; count <= std::min<size_t>(3, text.size()); ++count) {
    char32_t c = 0;
    if (rdf::DecodeUtf8(end - count, end, &c) < 0) return count;
  }
  return 0;
}

}  // namespace

std::string Printable(std::string_view text, TextLayout layout) {
  std::string out;
  out.reserve(text.size());
  while (!text.empty()) {
    char32_t c = 0;
    const int decoded = rdf::DecodeUtf8(text.data(), text.data() + text.size(), &c);
    const auto length = static_cast<size_t>(std::max(decoded, 1));
    if (decoded <= 0) {
      AppendHexEscape(&out, "\\x", static_cast<unsigned char>(text[0]), 2);
    } else if (!ActsOnTerminal(c) || (layout == TextLayout::kLines && BeginsWithLayout(text))) {
      out.append(text.substr(0, length));
    } else {
      AppendHexEscape(&out, "\\u", c, 4);
    }
    text.remove_prefix(length);
  }
  return out;
}

bool ReaderHasGone() {
  pollfd out{.fd = STDOUT_FILENO, .events = POLLOUT, .revents = 0};
  return poll(&out, 1, 0) == 1 && (out.revents & (POLLERR | POLLHUP)) != 0;
}

// Other values of errno may come from a socket.
Status OutputFailure() {
  const bool lacks_room = errno == ENOSPC || errno == EDQUOT || errno == EFBIG;
  return Internal("the output cannot be written",
                  lacks_room ? ": there is no room for it; make some, or write it elsewhere" : "");
}

PrintableFilter::PrintableFilter(std::ostream& stream) : stream_(stream), target_(stream.rdbuf()) {
  stream_.rdbuf(this);
}

PrintableFilter::~PrintableFilter() {
  Forward(held_);
  stream_.rdbuf(target_);
}

std::streamsize PrintableFilter::xsputn(const char* bytes, std::streamsize count) {
  const std::scoped_lock lock(mutex_);
  const std::string text = held_ + std::string(bytes, static_cast<size_t>(count));
  const size_t decided = text.size() - UndecidedBytes(text);
  held_ = text.substr(decided);
  return Forward(std::string_view(text).substr(0, decided)) ? count : 0;
}

PrintableFilter::int_type PrintableFilter::overflow(int_type c) {
  if (traits_type::eq_int_type(c, traits_type::eof())) return traits_type::not_eof(c);
  const char byte = traits_type::to_char_type(c);
  return xsputn(&byte, 1) == 1 ? c : traits_type::eof();
}

int PrintableFilter::sync() { return target_->pubsync(); }

bool PrintableFilter::Forward(std::string_view text) {
  const std::string printable = Printable(text, TextLayout::kLines);
  const auto size = static_cast<std::streamsize>(printable.size());
  return target_->sputn(printable.data(), size) == size;
}

TerminalGuard::TerminalGuard() : out_(std::in_place, std::cout), err_(std::cerr) {}

void TerminalGuard::KeepRedirectedOutputExact() {
  if (isatty(STDOUT_FILENO) != 1) out_.reset();
}

}  // namespace quadraft::cli

#include "core/audit/record.h"

#include <algorithm>
#include <chrono>

#include "core/audit/graph_set.h"
#include "core/auth/secrets.h"
#include "core/base/escape.h"
#include "core/base/strings.h"
#include "core/rdf/chars.h"
#include "core/rdf/text.h"

namespace quadraft::audit {
namespace {

constexpr std::string_view kCutMark = "...";
constexpr size_t kContinuationsMax = 3;                    // Bytes of a character behind its first.
constexpr std::string_view kReplacement = "\xEF\xBF\xBD";  // U+FFFD
// By this name a grant speaks of it, too. No IRI is without a colon.
constexpr std::string_view kDefaultGraph = "default";

// Whole characters, as far as the text is UTF-8.
std::string_view Beginning(std::string_view text, size_t bytes_max) {
  if (text.size() <= bytes_max) return text;
  size_t cut = bytes_max;
  while (cut > 0 && bytes_max - cut < kContinuationsMax && (text[cut] & 0xC0) == 0x80) --cut;
  return text.substr(0, cut);
}

std::string Cut(std::string_view text, size_t bytes_max) {
  if (text.size() <= bytes_max) return std::string(text);
  return StrCat(Beginning(text, bytes_max - kCutMark.size()), kCutMark);
}

void AppendAscii(std::string* out, char c) {
  if (c >= 0x20 && c != 0x7F && c != '"' && c != '\\') return out->push_back(c);
  AppendBackslashEscape(out, static_cast<unsigned char>(c), EscapeStyle::kLowerCase);
}

void AppendEscaped(std::string* out, std::string_view text) {
  const char* const end = text.data() + text.size();
  for (const char* p = text.data(); p < end;) {
    if (!rdf::IsNonAscii(*p)) {
      AppendAscii(out, *p++);
      continue;
    }
    char32_t c = 0;
    const int length = rdf::DecodeUtf8(p, end, &c);
    if (length <= 0) {
      *out += kReplacement;
      ++p;
      continue;
    }
    const std::string_view bytes(p, static_cast<size_t>(length));
    if (rdf::Visible(bytes) == bytes) {
      *out += bytes;
    } else if (c <= 0xFFFF) {
      AppendUnicodeEscape(out, static_cast<char16_t>(c), EscapeStyle::kLowerCase);
    } else {  // As a pair of surrogates.
      AppendUnicodeEscape(out, 0xD800 + ((c - 0x10000) >> 10), EscapeStyle::kLowerCase);
      AppendUnicodeEscape(out, 0xDC00 + ((c - 0x10000) & 0x3FF), EscapeStyle::kLowerCase);
    }
    p += length;
  }
}

std::string Padded(int64_t number, size_t digits) {
  std::string text = StrCat(number);
  if (text.size() < digits) text.insert(0, digits - text.size(), '0');
  return text;
}

}  // namespace

void AppendQuoted(std::string* out, std::string_view text) {
  out->push_back('"');
  AppendEscaped(out, text);
  out->push_back('"');
}

std::string Harmless(std::string_view text) {
  std::string out;
  AppendEscaped(&out, text);
  return out;
}

std::string Sha256(std::string_view text) { return auth::Sha256Hex(text); }

std::string TimeText(WallTime time) {
  const std::chrono::sys_time<microseconds> instant{microseconds(time.unix_us)};
  const auto midnight = std::chrono::floor<std::chrono::days>(instant);
  const std::chrono::year_month_day date(midnight);
  const std::chrono::hh_mm_ss clock(instant - midnight);
  return StrCat(Padded(static_cast<int>(date.year()), 4), "-",
                Padded(static_cast<unsigned>(date.month()), 2), "-",
                Padded(static_cast<unsigned>(date.day()), 2), "T", Padded(clock.hours().count(), 2),
                ":", Padded(clock.minutes().count(), 2), ":", Padded(clock.seconds().count(), 2),
                ".", Padded(clock.subseconds().count(), 6), "Z");
}

std::optional<WallTime> ReadTimeText(std::string_view text) {
  constexpr std::string_view kShape = "0000-00-00T00:00:00.000000Z";
  if (text.size() != kShape.size()) return std::nullopt;
  for (size_t i = 0; i < text.size(); ++i) {
    if (kShape[i] == '0' ? !rdf::IsAsciiDigit(text[i]) : text[i] != kShape[i]) return std::nullopt;
  }
  const auto number = [text](size_t at, size_t digits) {
    int value = 0;
    for (const char c : text.substr(at, digits)) value = 10 * value + (c - '0');
    return value;
  };
  const std::chrono::year_month_day date{std::chrono::year(number(0, 4)),
                                         std::chrono::month(static_cast<unsigned>(number(5, 2))),
                                         std::chrono::day(static_cast<unsigned>(number(8, 2)))};
  if (!date.ok()) return std::nullopt;
  const auto since_midnight = std::chrono::hours(number(11, 2)) +
                              std::chrono::minutes(number(14, 2)) + seconds(number(17, 2)) +
                              microseconds(number(20, 6));
  const std::chrono::sys_time<microseconds> time = std::chrono::sys_days(date) + since_midnight;
  return WallTime{time.time_since_epoch().count()};
}

void Record::SetText(std::string_view whole, size_t keep_bytes) {
  fingerprint = Sha256(whole);
  text = Beginning(whole, std::min(keep_bytes, kTextBytesMax));
  text_bytes = whole.size();
}

Members::Members(std::string_view event, WallTime time, NodeId node) {
  Add("event", event);
  Add("time", TimeText(time));
  Add("node", node.value());
}

Members::Members(const Record& record) : Members("request", record.time, record.node) {
  Add("user", record.by.name, kNameBytesMax);
  AddList("groups", record.by.groups, kGroupsMax, kNameBytesMax);
  Add("proof", record.by.proof, kNameBytesMax);
  Add("limit", record.by.limit, kNameBytesMax);
  Add("login", record.by.login, kNameBytesMax);
  Add("session", record.by.session, kNameBytesMax);
  Add("purpose", record.by.purpose, kNameBytesMax);
  Add("dataset", record.by.dataset, kNameBytesMax);
  Add("from", record.from, kNameBytesMax);
  if (record.tls) Add("over", "tls");
  Add("method", record.method, kNameBytesMax);
  Add("path", record.path, kPathBytesMax);
  Add("right", record.right, kNameBytesMax);
  std::vector<std::string> graphs = record.graphs;
  std::replace(graphs.begin(), graphs.end(), std::string(), std::string(kDefaultGraph));
  AddList("graphs", graphs, kGraphsMax, kIriBytesMax);
  AddGraphSet("read", record.read);
  AddGraphSet("written", record.written);
  Add("fingerprint", record.fingerprint, kNameBytesMax);
  Add("text", record.text, kTextBytesMax);
  if (!record.text.empty() && record.text.size() < record.text_bytes)
    Add("text_cut_from_bytes", record.text_bytes);
  if (record.rows) Add("rows", *record.rows);
  if (record.status != 0) Add("status", static_cast<uint64_t>(record.status));
  Add("reason", record.reason, kReasonBytesMax);
  if (record.index != LogIndex()) Add("index", record.index.value());
  if (record.ended) Add("ended", TimeText(*record.ended));
}

void Members::AddName(std::string_view name) {
  StrAppend(&text_, text_.empty() ? "\"" : ",\"", name, "\":");
}

void Members::Add(std::string_view name, std::string_view text, size_t bytes_max) {
  if (text.empty()) return;
  AddName(name);
  AppendQuoted(&text_, Cut(text, bytes_max));
}

void Members::Add(std::string_view name, uint64_t number) {
  AddName(name);
  StrAppend(&text_, number);
}

void Members::AddList(std::string_view name, const std::vector<std::string>& texts,
                      size_t count_max, size_t bytes_max) {
  if (texts.empty()) return;
  AddName(name);
  text_ += '[';
  for (size_t i = 0; i < std::min(texts.size(), count_max); ++i) {
    if (i > 0) text_ += ',';
    AppendQuoted(&text_, Cut(texts[i], bytes_max));
  }
  text_ += ']';
  if (texts.size() > count_max) Add(StrCat(name, "_more"), texts.size() - count_max);
}

// An empty set is written too, because a missing member means that the set is not known.
void Members::AddGraphSet(std::string_view name, const std::optional<std::string>& set) {
  if (!set) return;
  AddName(name);
  text_ += '[';
  for (const std::string& entry : GraphSet::Parse(*set).Entries()) {
    if (text_.back() != '[') text_ += ',';
    AppendQuoted(&text_, entry);
  }
  text_ += ']';
}

}  // namespace quadraft::audit

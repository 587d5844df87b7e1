// One record of the audit log: who asked for what, and what came of it.
//
//   audit::Record record{.time = env.clock().WallNow(),
//                        .node = self,
//                        .method = "POST",
//                        .path = "/sparql",
//                        .status = 200};
//   record.SetText(request.body, /*keep_bytes=*/0);
//   log.Write(record);                          // node/audit/audit_log.h
//
// A record becomes one line with one JSON object (RFC 8259); chain.h adds its number and hashes.
// Texts that users send cannot end a line, begin a field or pass for something else in a terminal:
// quotes, control characters, invisible characters and those that change the direction of writing
// are escaped, and bytes that are not UTF-8 are replaced. Every field has a bound, and so has the
// line.
#ifndef QUADRAFT_CORE_AUDIT_RECORD_H_
#define QUADRAFT_CORE_AUDIT_RECORD_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/auth/principal.h"
#include "core/base/ids.h"
#include "core/env/time.h"

namespace quadraft::audit {

// Longer texts are cut, and end with "...".
inline constexpr size_t kNameBytesMax = 256;  // Of users, groups, logins, methods and addresses.
inline constexpr size_t kPathBytesMax = 2048;
inline constexpr size_t kReasonBytesMax = 1024;
inline constexpr size_t kIriBytesMax = 1024;
inline constexpr size_t kGroupsMax = 16;
inline constexpr size_t kGraphsMax = 16;
inline constexpr size_t kTextBytesMax = 64u << 10;
// Of a whole line, in which a byte may have become an escape of six.
inline constexpr size_t kLineBytesMax = 1u << 20;

struct Record {
  WallTime time;
  NodeId node;
  auth::Principal by;               // Without a name: nobody had to log in, or the login failed.
  std::string from;                 // Address of the client.
  std::string method, path;         // The path is without its query.
  std::string right;                // What the request needs: "read", "insert,delete", "members".
  std::vector<std::string> graphs;  // IRIs; empty for the default graph. None: the whole dataset.
  std::string fingerprint;          // SHA-256 of the request's text, in hexadecimal digits.
  std::string text;                 // The beginning of that text, if the operator wants it.
  uint64_t text_bytes = 0;          // Length of the whole text.
  std::optional<uint64_t> rows;     // How many were answered or changed.
  int status = 0;                   // Of the HTTP answer. Zero: the request has only begun.
  std::string reason;               // Why it was refused or failed.
  LogIndex index;                   // The entry with the change. Zero: nothing was changed.
  // The graphs that the request could read, and those that it wrote, as texts of graph_set.h. Each
  // is absent if it is not known.
  std::optional<std::string> read = std::nullopt, written = std::nullopt;
  // When the answer ended. This is set only for a request that took long, such as a stream.
  std::optional<WallTime> ended = std::nullopt;
  // Whether the request came over TLS.
  bool tls = false;

  // Sets the fingerprint, and keeps the first bytes of the text, at most kTextBytesMax.
  void SetText(std::string_view whole, size_t keep_bytes);
};

// The members of a record's JSON object, in the order in which they are added.
class Members {
 public:
  Members(std::string_view event, WallTime time, NodeId node);
  explicit Members(const Record& record);

  // Cuts the text to `bytes_max`. An empty one is left out.
  void Add(std::string_view name, std::string_view text, size_t bytes_max = kReasonBytesMax);
  void Add(std::string_view name, uint64_t number);
  // "event":"request","time":"2026-12-22T10:47:56.123456Z",...
  const std::string& text() const { return text_; }

 private:
  void AddName(std::string_view name);
  void AddList(std::string_view name, const std::vector<std::string>& texts, size_t count_max,
               size_t bytes_max);
  void AddGraphSet(std::string_view name, const std::optional<std::string>& set);

  std::string text_;
};

// Appends a JSON string, with its quotes.
void AppendQuoted(std::string* out, std::string_view text);
// The same without the quotes, for terminals.
std::string Harmless(std::string_view text);

std::string Sha256(std::string_view text);  // 64 hexadecimal digits.

std::string TimeText(WallTime time);                          // "2026-12-22T10:47:56.123456Z"
std::optional<WallTime> ReadTimeText(std::string_view text);  // Of exactly that form.
inline constexpr size_t kDayDigits = std::string_view("2026-12-22").size();

}  // namespace quadraft::audit

#endif  // QUADRAFT_CORE_AUDIT_RECORD_H_

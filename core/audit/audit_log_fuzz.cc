// What must hold for any bytes that a user sends, and for any that stand in the files of an audit
// log: a record of them is one line with its own fields alone, nothing crashes, and the cut of the
// input changes nothing.
#include <algorithm>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>

#include "core/audit/chain.h"
#include "core/audit/record.h"
#include "core/audit/verify.h"
#include "core/base/check.h"
#include "core/fuzz/input.h"

namespace quadraft::audit {
namespace {

constexpr size_t kTextsOfARecord = 12;  // Beside event, time, node, n, prev and hash.

void CheckRecord(std::string_view bytes) {
  const std::string text = StrCat("x", bytes);
  Record record{.node = NodeId(1),
                .by = {.name = text, .groups = {text}, .proof = text, .limit = text, .login = text},
                .from = text,
                .method = text,
                .path = text,
                .right = text,
                .graphs = {text},
                .reason = text};
  record.SetText("", 0);
  ChainEnd end;
  const std::string line = NextLine(&end, Members(record).text());
  QR_CHECK(std::none_of(line.begin(), line.end(),
                        [](char c) { return static_cast<uint8_t>(c) < 0x20 || c == 0x7F; }));
  QR_CHECK(line.size() <= kLineBytesMax);
  const auto parsed = nlohmann::json::parse(line, nullptr, /*allow_exceptions=*/false);
  QR_CHECK(parsed.is_object() && parsed.size() == kTextsOfARecord + 6) << line;
  const auto link = ReadLink(line);
  QR_CHECK(link && link->n == 1 && link->event == kRequestEvent && link->hash == end.hash);
}

Verifier::Report Verify(std::string_view bytes, size_t piece) {
  Verifier verifier({});
  verifier.BeginFile("a");
  for (; !bytes.empty(); bytes.remove_prefix(std::min(piece, bytes.size())))
    verifier.Feed(bytes.substr(0, piece));
  return verifier.Finish();
}

void CheckLog(std::string_view bytes) {
  const Verifier::Report whole = Verify(bytes, bytes.size() + 1),
                         cut = Verify(bytes, 1 + fuzz::Choice(bytes, 64));
  QR_CHECK(whole.records == cut.records && whole.bad.has_value() == cut.bad.has_value());
  if (whole.bad) QR_CHECK(whole.bad->Text() == cut.bad->Text());
  for (const bool from_begin : {false, true}) {
    const auto tail = FindTail(bytes, from_begin);
    if (tail) QR_CHECK(tail->bytes <= bytes.size() && bytes[tail->bytes - 1] == '\n');
  }
}

}  // namespace
}  // namespace quadraft::audit

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  quadraft::audit::CheckRecord(bytes);
  quadraft::audit::CheckLog(bytes);
  return 0;
}

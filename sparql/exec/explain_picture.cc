#include "sparql/exec/explain_picture.h"

#include <algorithm>
#include <iterator>
#include <string_view>
#include <utility>

#include "sparql/results/escape.h"

namespace quadraft::sparql {
namespace {

// In pixels.
constexpr size_t kWidth = 1240, kTop = 34, kLine = 44, kIndent = 18, kMargin = 12;
constexpr size_t kRowsAt = 860, kTimeAt = 985, kMemoryAt = 1110, kDiskAt = 1228;  // Right ends of the columns.
constexpr size_t kDetailsEnd = 720, kLetter = 7;                                  // Of 11 px monospace, a little more than it takes.
constexpr size_t kDetailsLettersMin = 12;
constexpr size_t kWrongBy = 10;  // An estimate that is off by more is shown in red.

constexpr std::string_view kStyle =
    "<style>text{font:12px sans-serif;fill:#222}.n{font-weight:bold;font-size:13px}.d{font:11px monospace;fill:#555}"
    ".r{text-anchor:end}.h{fill:#777}.e{fill:#777;font-size:11px}.w{fill:#b00020}path{fill:none;stroke:#aaa}</style>\n";

size_t CountOf(const ReportedOperator& op) {
  size_t count = 1;
  for (const ReportedOperator& child : op.children) count += CountOf(child);
  return count;
}

uint64_t OwnCost(const ReportedOperator& op) {
  uint64_t cost = op.expected_cost;
  for (const ReportedOperator& child : op.children) cost -= std::min(cost, child.expected_cost);
  return cost;
}

// At most so many characters, whole ones.
std::string Shortened(std::string_view text, size_t letters) {
  size_t seen = 0;
  for (size_t at = 0; at < text.size(); ++at) {
    const bool begins = (static_cast<unsigned char>(text[at]) & 0xC0) != 0x80;
    if (begins && seen++ == letters) return StrCat(text.substr(0, at), "\xE2\x80\xA6");
  }
  return std::string(text);
}

class Picture {
 public:
  explicit Picture(const ReportedOperator& root)
      : whole_(std::max(root.time, Duration(1))), whole_cost_(std::max<uint64_t>(root.expected_cost, 1)) {
    const size_t height = kTop + CountOf(root) * kLine + kMargin;
    StrAppend(&out_, "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"", kWidth, "\" height=\"", height, "\" viewBox=\"0 0 ", kWidth,
              " ", height, "\">\n", kStyle, "<rect width=\"100%\" height=\"100%\" fill=\"#fff\"/>\n");
    Text(kMargin, 20, "h", "operator");
    if (root.expected_time) Text(kDetailsEnd, 20, "r h", StrCat("expected time ", SecondsText(*root.expected_time), " s"));
    if (root.estimated) {
      Text(kTimeAt, 20, "r h", "expected rows");
      Text(kDiskAt, 20, "r h", "expected cost, itself");
    } else {
      Text(kRowsAt, 20, "r h", "rows");
      Text(kTimeAt, 20, "r h", "itself, ms");
      Text(kMemoryAt, 20, "r h", "memory");
      Text(kDiskAt, 20, "r h", "to disk");
    }
    Draw(root, 0);
    out_ += "</svg>\n";
  }
  std::string Take() { return std::move(out_); }

 private:
  void Text(size_t x, size_t y, std::string_view style, std::string_view text) {
    StrAppend(&out_, "<text x=\"", x, "\" y=\"", y, "\" class=\"", style, "\">");
    AppendXmlText(&out_, text);
    out_ += "</text>\n";
  }

  void DrawMeasures(const ReportedOperator& op, size_t top) {
    const uint64_t less = std::min(op.rows, op.expected_rows), more = std::max(op.rows, op.expected_rows);
    Text(kRowsAt, top + 16, "r", StrCat(op.rows));
    Text(kRowsAt, top + 32, more / kWrongBy > less ? "r e w" : "r e", op.has_estimate ? StrCat("expected ", op.expected_rows) : "not estimated");
    Text(kTimeAt, top + 16, "r", Milliseconds(op.own_time));
    Text(kTimeAt, top + 32, "r e", StrCat("in all ", Milliseconds(op.time)));
    if (op.memory_bytes > 0) Text(kMemoryAt, top + 16, "r", ShortBytes(op.memory_bytes));
    if (op.spilled_bytes > 0) Text(kDiskAt, top + 16, "r", ShortBytes(op.spilled_bytes));
  }

  void DrawEstimates(const ReportedOperator& op, size_t top) {
    Text(kTimeAt, top + 16, "r", StrCat(op.expected_rows));
    Text(kDiskAt, top + 16, "r", StrCat(OwnCost(op)));
    Text(kDiskAt, top + 32, "r e", StrCat("in all ", op.expected_cost));
  }

  // Returns the operator's part of the whole time or cost, from 0 to 60, which its colour shows.
  size_t HeatOf(const ReportedOperator& op) const {
    if (!op.estimated) return static_cast<size_t>(op.own_time * 60 / whole_);
    return static_cast<size_t>(60 * std::min(1.0, static_cast<double>(OwnCost(op)) / static_cast<double>(whole_cost_)));
  }

  // Returns the y of its name.
  size_t Draw(const ReportedOperator& op, size_t depth) {
    const size_t top = kTop + drawn_++ * kLine;
    // Deep plans stay on the picture: from some depth on there is no further indent.
    const size_t x = std::min(kMargin + depth * kIndent, kDetailsEnd - kDetailsLettersMin * kLetter);
    StrAppend(&out_, "<g><title>");
    AppendXmlText(&out_, StrCat(op.name, " ", op.details));
    StrAppend(&out_, "</title>\n<rect x=\"", x - 4, "\" y=\"", top, "\" width=\"", kWidth - x - 4, "\" height=\"", kLine - 4,
              "\" rx=\"4\" fill=\"#ff8c00\" fill-opacity=\"0.", 10 + HeatOf(op), "\"/>\n");
    Text(x, top + 16, "n", op.name);
    Text(x, top + 32, "d", Shortened(op.details, (kDetailsEnd - x) / kLetter));
    op.estimated ? DrawEstimates(op, top) : DrawMeasures(op, top);
    out_ += "</g>\n";
    for (const ReportedOperator& child : op.children) {
      const size_t below = Draw(child, depth + 1);
      StrAppend(&out_, "<path d=\"M", x + 2, " ", top + kLine - 4, "V", below, "h8\"/>\n");
    }
    return top + 12;
  }

  const Duration whole_;
  const uint64_t whole_cost_;
  size_t drawn_ = 0;
  std::string out_;
};

}  // namespace

std::string Milliseconds(Duration time) {
  const int64_t microseconds = time.count() / 1000;
  const std::string rest = StrCat(1000 + microseconds % 1000);
  return StrCat(microseconds / 1000, ".", std::string_view(rest).substr(1));
}

std::string SecondsText(Duration time) {
  const int64_t microseconds = time.count() / 1000;
  const std::string rest = StrCat(1'000'000 + microseconds % 1'000'000);
  return StrCat(microseconds / 1'000'000, ".", std::string_view(rest).substr(1));
}

std::string ShortBytes(uint64_t bytes) {
  if (bytes < 1000) return StrCat(bytes, " B");
  constexpr std::string_view kUnits[] = {" kB", " MB", " GB", " TB"};
  size_t unit = 0;
  uint64_t tenths = bytes / 100;
  for (; tenths >= 10'000 && unit + 1 < std::size(kUnits); ++unit) tenths /= 1000;
  if (tenths >= 100) return StrCat(tenths / 10, kUnits[unit]);
  return StrCat(tenths / 10, ".", tenths % 10, kUnits[unit]);
}

std::string PlanPicture(const ReportedOperator& root) { return Picture(root).Take(); }

std::string PlanPage(const ReportedOperator& root) {
  return StrCat("<!doctype html>\n<html lang=\"en\">\n<meta charset=\"utf-8\">\n"
                "<meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; style-src 'unsafe-inline'\">\n"
                "<title>Query plan</title>\n<body style=\"margin:0\">\n",
                PlanPicture(root), "</body>\n</html>\n");
}

}  // namespace quadraft::sparql

#include "tools/cli/security/audit.h"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <nlohmann/json.hpp>
#include <thread>
#include <utility>

#include "core/audit/chain.h"
#include "core/audit/record.h"
#include "core/audit/verify.h"
#include "core/base/status.h"

namespace quadraft::cli {
namespace {

using nlohmann::json;
using std::filesystem::path;

constexpr std::chrono::milliseconds kLook(300);
constexpr size_t kPieceBytes = 1u << 20;
// With --key: a head is written each minute, and now and then the cluster has no leader.
constexpr Duration kUnsignedMax = std::chrono::minutes(10);

int ReportError(std::ostream& errors, std::string_view what, std::string_view next = {}) {
  errors << "quadraft: " << what << "\n";
  if (!next.empty()) errors << "quadraft: next: " << next << "\n";
  return 2;
}

// "1 record", "2 records".
std::string Count(uint64_t count, std::string_view what) {
  return StrCat(count, " ", what, count == 1 ? "" : "s");
}

// ---- Files

// In the order of the chain.
StatusOr<std::vector<std::string>> ListFiles(const path& folder) {
  std::vector<std::string> names;
  std::error_code error;
  for (std::filesystem::directory_iterator entry(folder, error), end; !error && entry != end;
       entry.increment(error)) {
    const std::string name = entry->path().filename().string();
    if (audit::FileName::Parse(name)) names.push_back(name);
  }
  if (error) return NotFound(folder.string(), ": ", error.message());
  std::sort(names.begin(), names.end());
  return names;
}

std::string PathInFolder(std::string_view name) { return StrCat(audit::kFolder, "/", name); }

// Lines of all files, also of those that are written and begun meanwhile.
class Lines {
 public:
  Lines(path folder, AuditFolder& files) : folder_(std::move(folder)), files_(files) {}

  // False: there is no further whole line now. An error: the folder or a file is not readable.
  StatusOr<bool> Next(std::string* line) {
    while (buffer_.find('\n', taken_) == std::string::npos) {
      QR_ASSIGN_OR_RETURN(const bool has_line, ReadLines());
      if (has_line) break;
      // The listing comes first, because a file is complete once the next one exists.
      QR_ASSIGN_OR_RETURN(const std::vector<std::string> names, ListFiles(folder_));
      QR_RETURN_IF_ERROR(files_.Refresh());
      QR_ASSIGN_OR_RETURN(const bool has_new_line, ReadLines());
      if (has_new_line) break;
      const auto next = std::upper_bound(names.begin(), names.end(), name_);
      if (next == names.end()) return false;
      name_ = *next;
      at_ = 0;
    }
    const size_t end = buffer_.find('\n', taken_);
    line->assign(buffer_, taken_, end - taken_);
    at_ += end + 1 - taken_;
    taken_ = end + 1;
    return true;
  }

 private:
  // Without its newline a line is still being written, so its bytes are read again each time.
  StatusOr<bool> ReadLines() {
    buffer_.clear();
    taken_ = 0;
    while (!name_.empty()) {
      const auto piece = files_.Read(PathInFolder(name_), at_ + buffer_.size(), kPieceBytes);
      if (!piece.ok() && !absl::IsNotFound(piece.status())) return piece.status();
      if (!piece.ok() || piece->empty()) break;
      buffer_ += *piece;
      if (piece->find('\n') != std::string::npos) return true;
    }
    return false;
  }

  const path folder_;
  AuditFolder& files_;
  std::string name_;
  // The next line begins at `at_` in the file `name_`, and at `taken_` in the buffer.
  uint64_t at_ = 0;
  std::string buffer_;
  size_t taken_ = 0;
};

// ---- Which records

// A time in UTC, or its beginning from the day on.
std::optional<std::string> ReadTime(std::string text) {
  constexpr std::string_view kLeast = "0000-01-01T00:00:00.000000Z";
  if (text.size() < audit::kDayDigits || text.size() > kLeast.size()) return std::nullopt;
  if (text.ends_with('Z')) text.pop_back();
  if (text.size() > audit::kDayDigits && text[audit::kDayDigits] == ' ')
    text[audit::kDayDigits] = 'T';
  // It ends behind a whole number.
  constexpr size_t kSecondsEnd = 19;
  if (text.size() < kSecondsEnd && kLeast[text.size()] == '0') return std::nullopt;
  if (!audit::ReadTimeText(StrCat(text, kLeast.substr(text.size())))) return std::nullopt;
  return text;
}

std::string TextOf(const json& record, const char* name) {
  const auto found = record.find(name);
  return found != record.end() && found->is_string() ? found->get<std::string>() : std::string();
}

struct Wanted {
  std::string user, since, until;
  int status_min = 0, status_max = 0;  // Zero: any.

  static StatusOr<Wanted> From(const AuditOptions& options) {
    Wanted wanted{.user = options.user};
    for (const auto& [text, name, into] : {std::tuple(&options.since, "--since", &wanted.since),
                                           std::tuple(&options.until, "--until", &wanted.until)}) {
      if (text->empty()) continue;
      auto time = ReadTime(*text);
      if (!time)
        return InvalidArgument(name, ": \"", *text,
                               "\" is not a time; expected 2026-12-22 or 2026-12-22T10:47:56Z");
      *into = *std::move(time);
    }
    QR_RETURN_IF_ERROR(wanted.ReadOutcome(options.outcome));
    return wanted;
  }

  Status ReadOutcome(const std::string& outcome) {
    if (outcome.empty()) return OkStatus();
    if (outcome == "ok") {
      std::tie(status_min, status_max) = std::pair(100, 399);
    } else if (outcome == "refused") {
      std::tie(status_min, status_max) = std::pair(400, 499);
    } else if (outcome == "failed") {
      std::tie(status_min, status_max) = std::pair(500, 599);
    } else {
      const auto read =
          std::from_chars(outcome.data(), outcome.data() + outcome.size(), status_min);
      if (read.ec != std::errc() || read.ptr != outcome.data() + outcome.size() ||
          status_min < 100 || status_min > 599)
        return InvalidArgument("--outcome: \"", outcome,
                               "\"; expected ok, refused, failed or a status such as 403");
      status_max = status_min;
    }
    return OkStatus();
  }

  bool Has(const json& record) const {
    const std::string time = TextOf(record, "time");
    if (time < since || time.substr(0, until.size()) > until) return false;
    if (!user.empty() && TextOf(record, "user") != user) return false;
    const auto status = record.find("status");
    const int value =
        status != record.end() && status->is_number_unsigned() ? status->get<int>() : 0;
    return status_max == 0 || (value >= status_min && value <= status_max);
  }
};

// ---- How they are shown

std::string Cell(const json& record, const char* name) {
  const auto found = record.find(name);
  if (found == record.end()) return "";
  if (found->is_string()) return audit::Harmless(found->get<std::string>());
  if (!found->is_array()) return found->dump();
  std::string list;
  for (const json& item : *found)
    StrAppend(&list, list.empty() ? "" : " ",
              audit::Harmless(item.is_string() ? item.get<std::string>() : item.dump()));
  return list;
}

void PrintCells(std::ostream& out, const std::vector<std::pair<std::string, size_t>>& cells) {
  std::string line;
  for (const auto& [text, width] : cells) {
    const auto shown = static_cast<size_t>(
        std::count_if(text.begin(), text.end(), [](char c) { return (c & 0xC0) != 0x80; }));
    StrAppend(&line, text, std::string(shown < width ? width - shown : 0, ' '), "  ");
  }
  line.erase(line.find_last_not_of(' ') + 1);
  out << line << "\n";
}

void PrintRow(std::ostream& out, const std::vector<std::string>& texts) {
  constexpr size_t kWidths[] = {24, 12, 21, 24, 13, 6, 6, 0};
  std::vector<std::pair<std::string, size_t>> cells;
  cells.reserve(texts.size());
  for (size_t i = 0; i < texts.size(); ++i)
    cells.emplace_back(texts[i].empty() && i + 1 < texts.size() ? "-" : texts[i], kWidths[i]);
  PrintCells(out, cells);
}

void PrintRecord(std::ostream& out, const json& record) {
  const std::string event = Cell(record, "event");
  std::string details = event == audit::kRequestEvent ? "" : StrCat(event, ": ");
  for (const char* const name : {"reason", "requests", "graphs", "text"}) {
    const std::string text = Cell(record, name);
    if (!text.empty())
      StrAppend(&details, details.empty() || details.ends_with(' ') ? "" : "; ", text);
  }
  std::string time = Cell(record, "time");
  constexpr size_t kToMillis = 23;
  if (time.size() > kToMillis) time = time.substr(0, kToMillis) + "Z";
  const std::string dataset = Cell(record, "dataset");
  const std::string request = StrCat(Cell(record, "method"), " ", Cell(record, "path"),
                                     dataset.empty() ? "" : " in ", dataset);
  PrintRow(out, {time, Cell(record, "user"), Cell(record, "from"), request, Cell(record, "right"),
                 Cell(record, "status"), Cell(record, "rows"), details});
}

constexpr const char* kColumns[] = {
    "n",           "time",  "node", "event",   "user",   "groups", "proof",
    "limit",       "login", "from", "method",  "path",   "right",  "graphs",
    "fingerprint", "text",  "rows", "status",  "reason", "index",  "session",
    "purpose",     "over",  "read", "written", "ended",  "dataset"};

// RFC 4180. Spreadsheets take a cell that begins like a formula for one, quoted or not: an
// apostrophe makes it text.
std::string CsvCell(std::string text) {
  if (!text.empty() && std::string_view("=+-@").find(text[0]) != std::string_view::npos)
    text.insert(0, 1, '\'');
  if (text.find_first_of(",\"\r\n") == std::string::npos) return text;
  std::string quoted = "\"";
  for (const char c : text) quoted += c == '"' ? std::string("\"\"") : std::string(1, c);
  return quoted + "\"";
}

void PrintCsv(std::ostream& out, const std::function<std::string(const char*)>& cell) {
  bool first = true;
  for (const char* const column : kColumns) {
    out << (std::exchange(first, false) ? "" : ",") << CsvCell(cell(column));
  }
  out << "\r\n";
}

// ---- Commands

int Show(const AuditOptions& options, const path& folder, AuditFolder& files, std::ostream& out,
         std::ostream& errors, const std::function<bool()>& more) {
  const auto wanted = Wanted::From(options);
  if (!wanted.ok()) return ReportError(errors, Message(wanted.status()));
  const bool exports = options.verb == "export", csv = options.output == "csv",
             table = !exports && options.output != "json";
  const bool all = options.user.empty() && options.outcome.empty();
  if (table)
    PrintRow(out, {"TIME", "USER", "FROM", "REQUEST", "RIGHT", "STATUS", "ROWS", "DETAILS"});
  if (csv) PrintCsv(out, [](const char* column) { return std::string(column); });
  Lines lines(folder, files);
  std::string line;
  uint64_t unread = 0;
  while (true) {
    const auto next = lines.Next(&line);
    if (!next.ok()) return ReportError(errors, Message(next.status()));
    if (!*next) {
      out.flush();
      if (!options.follow || !out || !more()) break;
      continue;
    }
    const json record = json::parse(line, nullptr, /*allow_exceptions=*/false);
    if (!record.is_object()) {
      ++unread;
      continue;
    }
    const std::string event = Cell(record, "event");
    // What the log says of itself belongs to a whole export, and but for heads to what people read.
    if (event != audit::kRequestEvent &&
        (!all || (event == audit::kHeadEvent && (!exports || csv))))
      continue;
    if (!wanted->Has(record)) continue;
    if (table) {
      PrintRecord(out, record);
    } else if (csv) {
      PrintCsv(out, [&](const char* column) { return Cell(record, column); });
    } else {
      out << line << "\n";
    }
  }
  if (unread > 0)
    errors << "quadraft: " << unread
           << " lines are not records; `quadraft audit verify` says more\n";
  return 0;
}

StatusOr<std::vector<audit::Head>> ReadHeads(const std::string& name) {
  std::vector<audit::Head> heads;
  if (name.empty()) return heads;
  std::ifstream file(name);
  if (!file.is_open()) return NotFound(name, " is not readable");
  std::string line;
  for (int number = 1; std::getline(file, line); ++number) {
    if (line.empty()) continue;
    auto head = audit::Head::Parse(line);
    if (!head.ok()) return Annotate(head.status(), StrCat(name, ":", number));
    heads.push_back(*std::move(head));
  }
  return heads;
}

// A file that was removed since it was listed is left out: the log says that it did so.
Status ReadInto(audit::Verifier& verifier, AuditFolder& files, const std::string& name) {
  for (uint64_t at = 0;;) {
    const StatusOr<std::string> piece = files.Read(PathInFolder(name), at, kPieceBytes);
    if (!piece.ok()) return absl::IsNotFound(piece.status()) ? OkStatus() : piece.status();
    if (at == 0) verifier.BeginFile(name);
    if (piece->empty()) return OkStatus();
    verifier.Feed(*piece);
    at += piece->size();
  }
}

int Verify(const AuditOptions& options, const path& folder, AuditFolder& files, std::ostream& out,
           std::ostream& errors) {
  for (const std::string& key : options.keys) {
    if (key.size() != audit::kKeyDigits ||
        key.find_first_not_of("0123456789abcdef") != std::string::npos)
      return ReportError(
          errors, StrCat("--key: \"", audit::Harmless(key), "\" is not a public key: expected ",
                         audit::kKeyDigits, " hexadecimal digits"));
  }
  auto heads = ReadHeads(options.heads);
  if (!heads.ok()) return ReportError(errors, Message(heads.status()));
  const auto names = ListFiles(folder);
  if (!names.ok()) return ReportError(errors, Message(names.status()));
  audit::Verifier verifier({.keys = options.keys,
                            .known = *std::move(heads),
                            .unsigned_max = options.keys.empty() ? Duration(0) : kUnsignedMax});
  for (const std::string& name : *names) {
    if (const Status read = ReadInto(verifier, files, name); !read.ok())
      return ReportError(errors, Message(read));
  }
  const audit::Verifier::Report report = verifier.Finish();
  if (report.bad) {
    ReportError(errors, audit::Harmless(report.bad->Text()),
                "keep a copy of the folder, and compare it with what syslog or the webhook has");
    return 1;
  }
  out << "whole: " << Count(report.records, "record") << " in " << Count(names->size(), "file")
      << ", to record " << report.end.n << "\n";
  if (report.heads == 0) {
    out << "No record is signed yet, so this only shows that the log is self-consistent.\n";
  } else {
    out << "signed: " << Count(report.heads, "head") << ", with the key " << report.key << "; "
        << Count(report.since_head, "record") << " behind the last one\n";
    if (options.keys.empty())
      out << "Pass --key to require the cluster's key, and --heads to see whether the end was cut "
             "off.\n";
  }
  if (report.unrecorded > 0)
    out << "missing: " << Count(report.unrecorded, "request")
        << " without a record, as the log says itself\n";
  if (report.mended > 0)
    out << "mended: " << Count(report.mended, "record") << " that a crash had cut short\n";
  if (report.torn)
    out << report.torn->Text()
        << ": the node is still writing it, or crashed while writing it and repairs it at its next "
           "start.\n";
  return 0;
}

}  // namespace

int Audit(const AuditOptions& options, std::ostream& out, std::ostream& errors,
          const std::function<bool()>& more) {
  const bool shows = options.verb == "show";
  if (options.output == (shows ? "csv" : "table"))
    return ReportError(errors, StrCat("audit ", options.verb, " has no output ", options.output),
                       shows ? "quadraft audit export -o csv" : "quadraft audit show");
  if (options.follow && !shows) return ReportError(errors, "--follow is for audit show");
  const path folder = path(options.data) / audit::kFolder;
  std::error_code error;
  if (!std::filesystem::is_directory(folder, error))
    return ReportError(errors, StrCat("there is no audit log in ", options.data),
                       "--data names the folder of a node that was started with --audit");
  const auto files = AuditFolder::Open(options.data, options.read_keys);
  if (!files.ok()) return ReportError(errors, StrCat(options.data, ": ", Message(files.status())));
  return options.verb == "verify" ? Verify(options, folder, **files, out, errors)
                                  : Show(options, folder, **files, out, errors, more);
}

int RunAudit(const AuditOptions& options) {
  return Audit(options, std::cout, std::cerr, [] {
    std::this_thread::sleep_for(kLook);
    return true;
  });
}

}  // namespace quadraft::cli

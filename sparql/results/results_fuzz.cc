// What must hold for any bytes that an endpoint may send: no reader crashes, every row has a cell for each variable, and what was read, written in the
// same format, reads back the same but for the names of blank nodes, which mean nothing. QUADRAFT_FUZZ_FORMAT says which format (third_party/fuzz.bzl).
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "core/base/check.h"
#include "sparql/results/result_reader.h"
#include "sparql/results/result_writer.h"

namespace quadraft::sparql {
namespace {

constexpr ResultFormat kFormat = ResultFormat::QUADRAFT_FUZZ_FORMAT;

std::string Written(const Results& results) {
  std::string text;
  const auto writer = ResultWriter::New(kFormat, results.boolean ? QueryForm::kAsk : QueryForm::kSelect, &text);
  QR_CHECK(writer.ok()) << ToString(writer.status());
  if (results.boolean) {
    (*writer)->Ask(*results.boolean);
    return text;
  }
  (*writer)->Begin(results.variables);
  for (const auto& row : results.rows) {
    std::vector<const rdf::Term*> terms;
    for (const auto& term : row) terms.push_back(term ? &*term : nullptr);
    (*writer)->Row(terms);
    if (!(*writer)->status().ok()) return {};
  }
  (*writer)->End();
  return text;
}

// Blank nodes are called by the order in which they come.
decltype(Results::rows) Renamed(decltype(Results::rows) rows) {
  std::map<std::string, std::string, std::less<>> names;
  const auto rename = [&names](std::string_view label) {
    return names.try_emplace(std::string(label), StrCat("b", names.size())).first->second;
  };
  for (auto& row : rows) {
    for (auto& term : row) {
      if (term) rdf::RenameBlanks(&*term, rename);
    }
  }
  return rows;
}

void CheckOne(std::string_view text) {
  if constexpr (kFormat == ResultFormat::kCsv) {
    (void)ReadCsvTable(text);  // Its cells say too little to be written again.
    return;
  }
  const std::string_view type = ContentType(kFormat);
  const auto results = ReadResults(type, text);
  if (!results.ok()) {
    QR_CHECK(absl::IsInvalidArgument(results.status())) << ToString(results.status());
    return;
  }
  for (const auto& row : results->rows) QR_CHECK(row.size() == results->variables.size()) << "a row of " << row.size();
  const std::string again = Written(*results);
  // A reader may let characters pass that XML 1.0 does not have. Terms with them are refused, and in names U+FFFD stands for them.
  if (again.empty()) return;
  if (kFormat == ResultFormat::kXml && again.find("\uFFFD") != std::string::npos) return;
  const auto back = ReadResults(type, again);
  QR_CHECK(back.ok()) << ToString(back.status()) << "\n" << again;
  QR_CHECK(back->boolean == results->boolean) << again;
  if (results->boolean) return;
  QR_CHECK(back->variables == results->variables && Renamed(back->rows) == Renamed(results->rows))
      << "other results after writing and reading\n" << again;
}

}  // namespace
}  // namespace quadraft::sparql

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  quadraft::sparql::CheckOne({reinterpret_cast<const char*>(data), size});
  return 0;
}

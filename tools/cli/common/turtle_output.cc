#include "tools/cli/common/turtle_output.h"

#include <utility>

#include "core/rdf/iri.h"
#include "core/rdf/text.h"

namespace quadraft::cli {
namespace {

// The next word, or IRI with its brackets, of a query's prologue: its tokens hold no blanks.
std::string_view TakeWord(std::string_view* text) {
  constexpr std::string_view kBlanks = " \t\r\n";
  while (!text->empty()) {
    text->remove_prefix(std::min(text->find_first_not_of(kBlanks), text->size()));
    if (!text->starts_with('#')) break;
    text->remove_prefix(std::min(text->find('\n'), text->size()));
  }
  size_t end = std::min(text->find_first_of(" \t\r\n<", 1), text->size());
  if (text->starts_with('<')) end = std::min(text->find('>'), text->size() - 1) + 1;
  const std::string_view word = text->substr(0, end);
  text->remove_prefix(end);
  return word;
}

bool Is(std::string_view word, std::string_view upper) {
  return std::equal(word.begin(), word.end(), upper.begin(), upper.end(),
                    [](char a, char b) { return (a & ~0x20) == b; });
}

}  // namespace

rdf::Prefixes PrefixesOf(std::string_view query) {
  rdf::Prefixes prefixes;
  query = rdf::WithoutByteOrderMark(query);
  while (!query.empty()) {
    const std::string_view keyword = TakeWord(&query);
    if (Is(keyword, "BASE")) {
      TakeWord(&query);
      continue;
    }
    if (!Is(keyword, "PREFIX")) break;
    const std::string_view name = TakeWord(&query), iri = TakeWord(&query);
    if (!name.ends_with(':') || iri.size() < 2) break;
    const std::string_view space = iri.substr(1, iri.size() - 2);
    if (rdf::IsAbsoluteIri(space)) prefixes.emplace_back(name.substr(0, name.size() - 1), space);
  }
  return prefixes;
}

TurtleOutput::TurtleOutput(rdf::Prefixes prefixes, std::ostream& out)
    : out_(out),
      writer_(&text_, std::move(prefixes)),
      reader_(rdf::NewReader(rdf::Syntax::kTurtle, {})) {
  reader_->OnQuad([this](rdf::Quad&& quad) { return writer_.Write(quad); });
}

Status TurtleOutput::Feed(std::string_view turtle) {
  Status fed = reader_->Feed(turtle);
  Print();
  return fed;
}

Status TurtleOutput::Finish() {
  Status finished = reader_->Finish();
  writer_.Finish();
  Print();
  return finished;
}

void TurtleOutput::Print() {
  out_ << text_;
  text_.clear();
}

}  // namespace quadraft::cli

#include "tools/cli/common/turtle_output.h"

#include <utility>

namespace quadraft::cli {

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

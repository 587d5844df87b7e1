// Triples for people to read: Turtle as it comes from a node, written anew with the prefixes of the
// query and the well-known ones.
//
//   TurtleOutput output(PrefixesOf(query), std::cout);
//   QR_RETURN_IF_ERROR(output.Feed(piece)); ... QR_RETURN_IF_ERROR(output.Finish());
#ifndef QUADRAFT_TOOLS_CLI_COMMON_TURTLE_OUTPUT_H_
#define QUADRAFT_TOOLS_CLI_COMMON_TURTLE_OUTPUT_H_

#include <memory>
#include <ostream>
#include <string>
#include <string_view>

#include "core/rdf/syntax.h"
#include "core/rdf/turtle_writer.h"
#include "tools/cli/common/prologue.h"

namespace quadraft::cli {

class TurtleOutput {
 public:
  TurtleOutput(rdf::Prefixes prefixes, std::ostream& out);
  Status Feed(std::string_view turtle);
  Status Finish();  // A document that was cut off is written as far as it came, too.

 private:
  void Print();

  std::ostream& out_;
  std::string text_;
  rdf::TurtleWriter writer_;
  const std::unique_ptr<rdf::Reader> reader_;
};

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_COMMON_TURTLE_OUTPUT_H_

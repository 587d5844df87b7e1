#include <iostream>
#include <vector>

#include "core/rdf/canonicalize.h"
#include "core/rdf/document_writer.h"
#include "core/rdf/jsonld/from_rdf.h"
#include "core/rdf/turtle_writer.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/common/rdf_file.h"
#include "tools/cli/common/world.h"

namespace quadraft::cli {
namespace {

constexpr size_t kOutputBytes = 256 << 10;

// Writes while it reads.
Status Stream(const Inputs& inputs, rdf::Syntax syntax) {
  std::string out;
  const auto writer = syntax == rdf::Syntax::kTurtle ? std::make_unique<rdf::TurtleWriter>(&out, rdf::Prefixes()) : rdf::NewWriter(syntax, &out);
  QR_RETURN_IF_ERROR(ReadAllQuads(inputs, [&](rdf::Quad&& quad) {
    if (out.size() >= kOutputBytes) {
      std::cout << out;
      out.clear();
    }
    return writer->Write(quad);
  }));
  writer->Finish();
  std::cout << out;
  return OkStatus();
}

Status Convert(const ConvertOptions& options) {
  QR_ASSIGN_OR_RETURN(const Inputs inputs, Inputs::Find(options.input));
  const bool whole = options.to == "canonical" || options.to == "jsonld";
  if (!whole) return Stream(inputs, *rdf::SyntaxByExtension("." + options.to));
  std::vector<rdf::Quad> quads;
  QR_RETURN_IF_ERROR(ReadAllQuads(inputs, [&quads](rdf::Quad&& quad) {
    quads.push_back(std::move(quad));
    return OkStatus();
  }));
  if (options.to == "jsonld") {
    QR_ASSIGN_OR_RETURN(const rdf::jsonld::Json document, rdf::jsonld::FromRdf(quads, {}));
    std::cout << document.dump(2) << "\n";
    return OkStatus();
  }
  QR_ASSIGN_OR_RETURN(const std::string text, rdf::Canonicalize(quads, {}));
  std::cout << text;
  return OkStatus();
}

}  // namespace

int RunConvert(const ConvertOptions& options) {
  const Status status = Convert(options);
  std::cout.flush();
  if (!status.ok()) return Complain(status);
  if (!std::cout) return Complain(Unavailable("writing the output failed"));
  return 0;
}

}  // namespace quadraft::cli

#include "tools/cli/common/inputs.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <system_error>
#include <utility>

#include "core/rdf/checked_term.h"
#include "core/rdf/file_iri.h"
#include "tools/cli/common/folder_walk.h"

namespace quadraft::cli {
namespace {

namespace fs = std::filesystem;

constexpr size_t kReadBytes = 1 << 20;
constexpr size_t kShownEntriesMax = 20;

// Full names, beside the endings and the media types.
constexpr std::pair<std::string_view, rdf::Syntax> kNames[] = {
    {"ntriples", rdf::Syntax::kNTriples}, {"n-triples", rdf::Syntax::kNTriples},
    {"nquads", rdf::Syntax::kNQuads},     {"n-quads", rdf::Syntax::kNQuads},
    {"turtle", rdf::Syntax::kTurtle},     {"rdfxml", rdf::Syntax::kRdfXml},
    {"rdf/xml", rdf::Syntax::kRdfXml},    {"xml", rdf::Syntax::kRdfXml},
    {"json-ld", rdf::Syntax::kJsonLd}};

Status CheckIriOption(std::string_view option, std::string_view iri) {
  const auto checked = rdf::CheckedIri(iri);
  return checked.ok() ? OkStatus() : Annotate(checked.status(), option);
}

}  // namespace

std::string BaseIriOf(const std::string& path) {
  std::error_code error;
  const fs::path from_root =
      path == kStandardInput ? fs::current_path(error) / "" : fs::absolute(path, error);
  // A working folder that is gone leaves the name alone, which is as good as any.
  return rdf::FileIri(error ? "/" + path : from_root.lexically_normal().string());
}

StatusOr<rdf::Syntax> SyntaxByName(std::string_view name) {
  for (const auto& [known, syntax] : kNames) {
    if (name == known) return syntax;
  }
  if (const auto syntax =
          rdf::SyntaxByExtension(name.starts_with('.') ? std::string(name) : StrCat(".", name)))
    return *syntax;
  if (const auto syntax = rdf::SyntaxByMediaType(name)) return *syntax;
  return InvalidArgument("--syntax ", name, ": expected one of nt, nq, ttl, trig, rdf, jsonld");
}

StatusOr<Hash128> HashOfFile(const std::string& path) {
  const std::atomic<bool> never = false;
  return HashOfFile(path, never);
}

StatusOr<Hash128> HashOfFile(const std::string& path, const std::atomic<bool>& stop) {
  std::ifstream in(path, std::ios::binary);
  std::string piece(kReadBytes, '\0');
  RunHash hash;
  while (in) {
    if (stop) return Cancelled(path, ": reading was stopped");
    in.read(piece.data(), static_cast<std::streamsize>(piece.size()));
    const auto count = static_cast<size_t>(in.gcount());
    const Hash128 part = Fingerprint(std::string_view(piece).substr(0, count));
    hash.Fold(part.high);
    hash.Fold(part.low);
  }
  if (!in.eof()) return InvalidArgument(path, ": cannot be read");
  return hash.value();
}

StatusOr<Inputs> Inputs::Find(const InputOptions& options) {
  Inputs inputs;
  QR_ASSIGN_OR_RETURN(inputs.contexts, FileContexts::Of(options.contexts));
  if (!options.syntax.empty()) {
    QR_ASSIGN_OR_RETURN(inputs.options.syntax, SyntaxByName(options.syntax));
  }
  if (!options.base.empty()) QR_RETURN_IF_ERROR(CheckIriOption("--base", options.base));
  inputs.options.reader.base = options.base;
  inputs.options.skip_bad_lines = options.skip_bad_lines;
  QR_RETURN_IF_ERROR(WalkFolders(options.paths, &inputs));
  if (std::count(inputs.files.begin(), inputs.files.end(), kStandardInput) > 1)
    return InvalidArgument("standard input (-) can be read once");
  return inputs;
}

std::string NotesOnFolders(const Inputs& inputs, std::string_view lead) {
  std::string notes;
  if (inputs.others > 0) {
    StrAppend(&notes, lead, inputs.others,
              inputs.others == 1 ? " file was left out: its ending says"
                                 : " files were left out: their endings say",
              " no syntax\n");
  }
  const size_t shown = std::min(inputs.left_out.size(), kShownEntriesMax);
  for (size_t i = 0; i < shown; ++i) StrAppend(&notes, lead, inputs.left_out[i], "\n");
  if (shown < inputs.left_out.size())
    StrAppend(&notes, lead, "... and ", inputs.left_out.size() - shown, " more\n");
  return notes;
}

Status ReadAllQuads(const Inputs& inputs, rdf::Reader::QuadHandler handler) {
  std::cerr << NotesOnFolders(inputs, "quadraft: ");
  bool read_any = false, left_out_any = false;
  for (size_t i = 0; i < inputs.files.size(); ++i) {
    FileOptions options = inputs.options;
    options.reader.contexts = &inputs.contexts;
    // Blank nodes of two files are never the same; of one file they keep their names.
    if (inputs.files.size() > 1) options.reader.blank_prefix = StrCat("f", i, "x");
    QR_ASSIGN_OR_RETURN(const auto file, RdfFile::Open(inputs.files[i], options));
    file->reader().OnQuad([&](rdf::Quad&& quad) {
      read_any = true;
      return handler(std::move(quad));
    });
    while (!file->done()) QR_RETURN_IF_ERROR(file->Step());
    if (const std::string notes = file->Notes(); !notes.empty()) {
      std::cerr << notes << "\n";
      left_out_any = true;
    }
  }
  if (left_out_any && !read_any) return InvalidArgument("everything in the input was left out");
  return OkStatus();
}

}  // namespace quadraft::cli

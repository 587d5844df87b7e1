#include "sparql/federation/documents.h"

#include <utility>

#include "core/http/content_coding.h"
#include "core/rdf/read_budget.h"
#include "core/rdf/syntax.h"
#include "sparql/protocol/form.h"
#include "sparql/protocol/negotiate.h"

namespace quadraft::sparql {
namespace {

// Of one document once it is unpacked: what an update may bring along by itself, too.
constexpr size_t kUnpackedBytesMax = 64u << 20;

// The document's name without query, fragment and the endings of compressed files: "http://e/a.ttl.gz?x" ends in ".ttl".
std::string_view FileName(std::string_view iri) {
  std::string_view name = iri.substr(0, iri.find_first_of("?#"));
  http::ContentCodingOfFile(&name);
  return name;
}

// By its first bytes, with which no RDF syntax begins: neither the name of a dump nor its server need tell.
http::ContentCoding CodingOf(std::string_view bytes) {
  if (bytes.starts_with("\x1F\x8B")) return http::ContentCoding::kGzip;
  return bytes.starts_with("\x28\xB5\x2F\xFD") ? http::ContentCoding::kZstd : http::ContentCoding::kIdentity;
}

}  // namespace

void TakeNothing(UpdateOperation* load) {
  load->kind = UpdateKind::kInsertData;
  load->quads.clear();
}

Status TakeDocument(std::string_view content_type, std::string_view text, size_t number, UpdateOperation* load) {
  auto syntax = rdf::SyntaxByMediaType(content_type);
  // Many servers call everything text/plain; the name knows better.
  if (!syntax) syntax = rdf::SyntaxByExtension(FileName(load->source.value));
  if (!syntax) {
    return InvalidArgument("its type '", content_type, "' is not one that is read, and neither is its name's ending");
  }
  std::string unpacked;
  if (const http::ContentCoding coding = CodingOf(text); coding != http::ContentCoding::kIdentity) {
    QR_ASSIGN_OR_RETURN(unpacked, http::DecodeContent(text, coding, {.bytes_max = kUnpackedBytesMax}));
    text = unpacked;  // Once: what is packed in itself has no end.
  }
  if (!CharsetIsUtf8(content_type)) return InvalidArgument("its type '", content_type, "' is not UTF-8");
  rdf::ReaderOptions options;
  options.base = load->source.value;
  // No label of the update's own text begins with a dot.
  options.blank_prefix = StrCat(".l", number, ".");
  options.graph = load->destination;
  options.refuse_losses = true;
  const bool into_graph = !load->destination.is_default_graph();
  std::vector<rdf::Quad> quads;
  rdf::ReadBudget budget(text.size(), {});
  const auto reader = rdf::NewReader(*syntax, options);
  reader->OnQuad([&](rdf::Quad&& quad) -> Status {
    if (into_graph && quad.graph != load->destination) {
      return InvalidArgument("it names graphs of its own; leave INTO GRAPH away to load it as it is");
    }
    return budget.Keep(quads.emplace_back(std::move(quad)));
  });
  QR_RETURN_IF_ERROR(reader->Feed(text));
  QR_RETURN_IF_ERROR(reader->Finish());
  load->kind = UpdateKind::kInsertData;
  load->quads = std::move(quads);
  return OkStatus();
}

StatusOr<std::string> PathOfFileIri(std::string_view iri) {
  constexpr std::string_view kScheme = "file:";
  if (!iri.starts_with(kScheme)) return InvalidArgument("<", iri, "> is no file: IRI");
  std::string_view path = iri.substr(kScheme.size());
  if (path.starts_with("//")) {
    path.remove_prefix(2);
    if (path.starts_with("localhost/")) path.remove_prefix(std::string_view("localhost").size());
  }
  if (!path.starts_with('/')) return InvalidArgument("<", iri, "> names no absolute path: expected file:///PATH");
  std::string escaped;  // '+' is a space in forms and itself in paths; the rest is decoded alike.
  for (const char c : path) {
    if (c == '+' || c == '&' || c == '=') {
      escaped += c == '+' ? "%2B" : c == '&' ? "%26" : "%3D";
    } else {
      escaped += c;
    }
  }
  QR_ASSIGN_OR_RETURN(const FormFields fields, DecodeForm(escaped));
  return fields.at(0).first;
}

}  // namespace quadraft::sparql

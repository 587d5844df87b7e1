#include "core/rdf/jsonld/reader.h"

#include "core/rdf/jsonld/expand.h"
#include "core/rdf/jsonld/to_rdf.h"

namespace quadraft::rdf::jsonld {
namespace {

// `context` is an object, or an array with such objects.
void ReportPrefixes(const Json& context, const ReaderOptions& options) {
  if (context.is_array()) {
    for (const Json& part : context) {
      if (part.is_object()) ReportPrefixes(part, options);
    }
  }
  if (!context.is_object()) return;
  for (const auto& term : context.items()) {
    if (!term.value().is_string() || term.key().starts_with('@')) continue;
    const auto& iri = term.value().get_ref<const std::string&>();
    if (iri.ends_with('/') || iri.ends_with('#')) options.on_prefix(term.key(), iri);
  }
}

}  // namespace

Status JsonLdReader::Feed(std::string_view bytes) {
  if (finished_) return FailedPrecondition("rdf reader: fed after Finish");
  if (!status_.ok()) return status_;
  if (text_.size() + bytes.size() > kJsonLdBytesMax) {
    text_ = {};
    status_ = ResourceExhausted("a JSON-LD document of more than ", kJsonLdBytesMax >> 20,
                                " MiB: it must be held whole; split it, or convert it to N-Quads");
    return status_;
  }
  text_.append(bytes);
  return OkStatus();
}

Status JsonLdReader::Finish() {
  if (finished_) return FailedPrecondition("rdf reader: finished twice");
  finished_ = true;
  if (status_.ok()) status_ = Read();
  if (status_.ok() && options_.refuse_losses) {
    if (const std::string losses = DescribeLosses(); !losses.empty()) status_ = InvalidArgument(losses);
  }
  return status_;
}

std::string JsonLdReader::DescribeLosses() const {
  if (is_plain_json_) {
    return "no key of the JSON document is an IRI, so its values are left out: a @context that maps "
           "the keys to IRIs is missing";
  }
  if (left_out_ == 0) return {};
  return StrCat(left_out_, left_out_ == 1 ? " triple was" : " triples were",
                " left out, as JSON-LD requires: an IRI is relative or invalid, or a language tag is invalid");
}

Status JsonLdReader::Read() {
  QR_ASSIGN_OR_RETURN(const Json document, ParseJson(text_, options_.check_interrupted));
  text_ = {};
  try {
    Expander expander(options_.base, options_.contexts, options_.check_interrupted);
    QR_ASSIGN_OR_RETURN(const Json expanded, expander.Run(document));
    if (options_.on_prefix && document.contains("@context"))
      ReportPrefixes(document.at("@context"), options_);
    is_plain_json_ = expander.found_only_plain_json();
    QuadMaker maker(options_, &handler_);
    const Status made = maker.Run(expanded);
    left_out_ = maker.left_out();
    return made;
  } catch (const Json::exception& error) {
    // The library throws where a value is not what we took it for: our mistake, and no reason to
    // bring a node down.
    return Internal("JSON-LD: ", error.what());
  }
}

}  // namespace quadraft::rdf::jsonld

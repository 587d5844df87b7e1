// SPARQL 1.2 Query Results XML Format. The namespace of its:dir stands where it is used.
#include "core/base/check.h"
#include "core/rdf/text.h"
#include "core/rdf/xml_text.h"
#include "sparql/results/escape.h"
#include "sparql/results/writers.h"

namespace quadraft::sparql {
namespace {

constexpr std::string_view kProlog =
    "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"
    "<sparql xmlns=\"http://www.w3.org/2005/sparql-results#\">\n";

// Refuses a character that XML 1.0 does not have: with a substitute it would be another term.
Status AppendExactXmlText(std::string* out, std::string_view text) {
  const size_t at = rdf::AppendXmlText(out, text, rdf::XmlPlace::kAttribute);
  if (at == std::string_view::npos) return OkStatus();
  return InvalidArgument("a text holds ", rdf::DescribeCharacter(text.data() + at, text.data() + text.size()),
                         ", which XML does not allow: ask for application/sparql-results+json or text/tab-separated-values");
}

Status AppendTermElement(std::string* out, const rdf::TermView& term) {
  if (term.is_iri()) {
    *out += "<uri>";
    QR_RETURN_IF_ERROR(AppendExactXmlText(out, term.value));
    *out += "</uri>";
    return OkStatus();
  }
  if (term.is_blank()) {
    *out += "<bnode>";
    QR_RETURN_IF_ERROR(AppendExactXmlText(out, term.value));
    *out += "</bnode>";
    return OkStatus();
  }
  if (term.is_triple()) {
    const rdf::TripleParts parts = term.ToTerm().Parts();
    *out += "<triple><subject>";
    QR_RETURN_IF_ERROR(AppendTermElement(out, rdf::TermView::Of(parts.subject)));
    *out += "</subject><predicate>";
    QR_RETURN_IF_ERROR(AppendTermElement(out, rdf::TermView::Of(parts.predicate)));
    *out += "</predicate><object>";
    QR_RETURN_IF_ERROR(AppendTermElement(out, rdf::TermView::Of(parts.object)));
    *out += "</object></triple>";
    return OkStatus();
  }
  *out += "<literal";
  if (!term.language.empty()) {
    *out += " xml:lang=\"";
    QR_RETURN_IF_ERROR(AppendExactXmlText(out, term.LanguageTag()));
    out->push_back('"');
    if (const std::string_view direction = term.BaseDirection(); !direction.empty()) {
      StrAppend(out, " xmlns:its=\"http://www.w3.org/2005/11/its\" its:version=\"2.0\" its:dir=\"", direction, "\"");
    }
  } else if (!term.datatype.empty()) {
    *out += " datatype=\"";
    QR_RETURN_IF_ERROR(AppendExactXmlText(out, term.datatype));
    out->push_back('"');
  }
  out->push_back('>');
  QR_RETURN_IF_ERROR(AppendExactXmlText(out, term.value));
  *out += "</literal>";
  return OkStatus();
}

class XmlWriter : public TableWriter {
 public:
  explicit XmlWriter(std::string* out) : out_(out) {}

  void Begin(const std::vector<std::string>& variables) override {
    *out_ += kProlog;
    *out_ += "<head>";
    for (const std::string& name : variables) {
      std::string escaped;
      AppendXmlText(&escaped, name);
      *out_ += "<variable name=\"";
      *out_ += escaped;
      *out_ += "\"/>";
      tags_.push_back(StrCat("<binding name=\"", escaped, "\">"));
    }
    *out_ += "</head>\n<results>\n";
  }

  void RowOfViews(std::span<const rdf::TermView* const> terms) override {
    QR_CHECK(terms.size() == tags_.size())
        << terms.size() << " terms, " << tags_.size() << " columns";
    if (!status_.ok()) return;
    const size_t start = out_->size();
    *out_ += "<result>";
    for (size_t i = 0; i < terms.size(); ++i) {
      if (terms[i] == nullptr) continue;
      *out_ += tags_[i];
      status_ = AppendTermElement(out_, *terms[i]);
      if (!status_.ok()) return out_->resize(start);
      *out_ += "</binding>";
    }
    *out_ += "</result>\n";
  }

  Status status() const override { return status_; }
  void End() override {
    if (status_.ok()) *out_ += "</results>\n</sparql>\n";  // An answer that lacks rows must not look whole.
  }
  void Ask(bool answer) override {
    *out_ += kProlog;
    *out_ += answer ? "<head></head>\n<boolean>true</boolean>\n</sparql>\n"
                    : "<head></head>\n<boolean>false</boolean>\n</sparql>\n";
  }

 private:
  std::string* const out_;
  std::vector<std::string> tags_;  // The opening binding tags, escaped once.
  Status status_;
};

}  // namespace

std::unique_ptr<ResultWriter> NewXmlWriter(std::string* out) {
  return std::make_unique<XmlWriter>(out);
}

}  // namespace quadraft::sparql

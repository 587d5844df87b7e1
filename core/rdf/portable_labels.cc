#include "core/rdf/portable_labels.h"

namespace quadraft::rdf {
namespace {

// Whether label[at] is a dot with only underscores between it and the next dot.
bool BeginsDotPair(std::string_view label, size_t at) {
  if (label[at] != '.') return false;
  const size_t next = label.find_first_not_of('_', at + 1);
  return next != std::string_view::npos && label[next] == '.';
}

}  // namespace

std::string PortableLabel(std::string_view stored) {
  std::string label;
  for (size_t at = 0; at < stored.size(); ++at) {
    label.push_back(stored[at]);
    if (BeginsDotPair(stored, at)) label.push_back('_');
  }
  return label;
}

std::string StoredLabel(std::string_view portable) {
  std::string label;
  for (size_t at = 0; at < portable.size(); ++at) {
    label.push_back(portable[at]);
    if (BeginsDotPair(portable, at) && portable[at + 1] == '_') ++at;
  }
  return label;
}

bool MayNeedPortableLabels(const Term& term) { return MayNeedPortableLabels(TermView::Of(term)); }

bool MayNeedPortableLabels(const TermView& term) {
  // The value of a triple term contains the labels of its parts as they are.
  return (term.is_blank() || term.is_triple()) &&
         (term.value.find("..") != std::string::npos || term.value.find("._") != std::string::npos);
}

void MakeLabelsPortable(Term* term) {
  if (!MayNeedPortableLabels(*term)) return;
  RenameBlanks(term, [](std::string_view label) { return PortableLabel(label); });
}

}  // namespace quadraft::rdf

#include "sparql/shacl/paths.h"

#include <algorithm>
#include <utility>

#include "sparql/shacl/vocabulary.h"

namespace quadraft::sparql::shacl {
namespace {

struct PathForm {
  PathKind kind;
  std::string_view property, before, between, after;
};
constexpr PathForm kPathForms[] = {{PathKind::kSequence, "", "(", " / ", ")"},
                                   {PathKind::kAlternative, "alternativePath", "(", " | ", ")"},
                                   {PathKind::kInverse, "inversePath", "(^", "", ")"},
                                   {PathKind::kZeroOrMore, "zeroOrMorePath", "(", "", "*)"},
                                   {PathKind::kOneOrMore, "oneOrMorePath", "(", "", "+)"},
                                   {PathKind::kZeroOrOne, "zeroOrOnePath", "(", "", "?)"}};

const PathForm& FormOf(PathKind kind) {
  return *std::ranges::find(kPathForms, kind, &PathForm::kind);
}

bool HasList(PathKind kind) {
  return kind == PathKind::kSequence || kind == PathKind::kAlternative;
}

class PathReader {
 public:
  explicit PathReader(const ShapesGraph& graph) : graph_(graph) {}

  StatusOr<std::unique_ptr<Path>> Read(const rdf::Term& node, size_t depth) {
    if (++parts_ > kPathPartsMax || depth > kShapeNestingMax) {
      return InvalidArgument("sh:path contains itself, or has more than ", kPathPartsMax,
                             " parts or ", kShapeNestingMax, " levels");
    }
    QR_RETURN_IF_ERROR(graph_.budget().Charge(sizeof(Path) + HeapBytes(node)));
    if (node.is_iri()) return std::make_unique<Path>(Path{.kind = PathKind::kLink, .iri = node});
    if (!node.is_blank()) return WrongValue(Sh("path"), node, "an IRI, a list or a blank node");
    QR_ASSIGN_OR_RETURN(const auto form, FormAt(node));
    auto path = std::make_unique<Path>(Path{.kind = form.first});
    std::vector<rdf::Term> parts = {*form.second};
    if (HasList(path->kind)) {
      QR_ASSIGN_OR_RETURN(parts, graph_.Members(*form.second));
      if (parts.empty()) return InvalidArgument("a list in sh:path is empty");
      // SHACL demands two members, but the common validators take a single one for itself.
      if (parts.size() == 1) return Read(parts.front(), depth + 1);
    }
    for (const rdf::Term& part : parts) {
      QR_ASSIGN_OR_RETURN(path->args.emplace_back(), Read(part, depth + 1));
    }
    return path;
  }

 private:
  // Returns the kind of path that a blank node is, and the node of its operand or of their list. A
  // list is a sequence whatever else the node has, as the W3C's tests demand.
  StatusOr<std::pair<PathKind, const rdf::Term*>> FormAt(const rdf::Term& node) const {
    if (!graph_.Objects(node, Rdf("first")).empty()) return std::pair(PathKind::kSequence, &node);
    std::vector<std::pair<PathKind, const rdf::Term*>> forms;
    for (const PathForm& form : std::span(kPathForms).subspan(1)) {
      for (const rdf::Term& operand : graph_.Objects(node, Sh(form.property)))
        forms.emplace_back(form.kind, &operand);
    }
    if (forms.size() == 1) return forms.front();
    return InvalidArgument(
        "a blank node in sh:path needs exactly one of sh:alternativePath, sh:inversePath, "
        "sh:zeroOrMorePath, sh:oneOrMorePath and sh:zeroOrOnePath, and has ",
        forms.size());
  }

  const ShapesGraph& graph_;
  size_t parts_ = 0;
};

}  // namespace

StatusOr<std::unique_ptr<Path>> ReadPath(const ShapesGraph& graph, const rdf::Term& node) {
  return PathReader(graph).Read(node, 0);
}

rdf::Term WritePath(const Path& path, const std::function<rdf::Term()>& new_blank,
                    std::vector<rdf::Quad>* triples) {
  if (path.kind == PathKind::kLink) return path.iri;
  rdf::Term operand = Rdf("nil");
  for (auto part = path.args.rbegin(); part != path.args.rend(); ++part) {
    rdf::Term member = WritePath(**part, new_blank, triples);
    if (HasList(path.kind)) {
      const rdf::Term cell = new_blank();
      triples->push_back({cell, Rdf("first"), std::exchange(member, cell), {}});
      triples->push_back({cell, Rdf("rest"), operand, {}});
    }
    operand = std::move(member);
  }
  if (path.kind == PathKind::kSequence) return operand;
  triples->push_back({new_blank(), Sh(FormOf(path.kind).property), std::move(operand), {}});
  return triples->back().subject;
}

std::string PathText(const Path& path, const std::function<std::string(const rdf::Term&)>& spell) {
  if (path.kind == PathKind::kLink) return spell(path.iri);
  const PathForm& form = FormOf(path.kind);
  std::string text(form.before);
  for (const auto& part : path.args)
    StrAppend(&text, &part == &path.args.front() ? "" : form.between, PathText(*part, spell));
  return StrCat(text, form.after);
}

}  // namespace quadraft::sparql::shacl

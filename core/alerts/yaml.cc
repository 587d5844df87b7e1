#include "core/alerts/yaml.h"

#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <set>

#include "core/promql/parser.h"
#include "core/rdf/text.h"
#include "re2/re2.h"

namespace quadraft::alerts {
namespace {

// Aliases can make a short document endless or huge.
constexpr int kDepthMax = 32;
constexpr size_t kTreeBytesMax = 64u << 20;

Status Copy(const YAML::Node& node, int depth, size_t* bytes, Yaml* out) {
  if (node.IsScalar()) {
    out->kind = Yaml::Kind::kText;
    out->text = node.Scalar();
  }
  *bytes += sizeof(Yaml) + out->key.size() + out->text.size();
  if (depth > kDepthMax || *bytes > kTreeBytesMax)
    return out->Error("the document is nested too deeply, or its aliases make it too large");
  if (!node.IsSequence() && !node.IsMap()) return OkStatus();
  out->kind = node.IsMap() ? Yaml::Kind::kMap : Yaml::Kind::kList;
  std::set<std::string> keys;
  for (const auto& entry : node) {
    Yaml& child = out->children.emplace_back();
    child.line = (node.IsMap() ? entry.first.Mark() : entry.Mark()).line + 1;
    if (node.IsMap()) {
      if (!entry.first.IsScalar())
        return child.Error("expected a key; a text that begins with '{' needs quotes");
      child.key = entry.first.Scalar();
      if (!keys.insert(child.key).second) return child.Error("this key appears twice");
    }
    QR_RETURN_IF_ERROR(
        Copy(node.IsMap() ? entry.second : YAML::Node(entry), depth + 1, bytes, &child));
  }
  return OkStatus();
}

// Whether a line of "---" has content both before and behind it. YAML::Load would pass over the
// rest, and YAML::LoadAll does not end on some malformed texts.
bool HasSeveralDocuments(std::string_view text) {
  static const LazyRE2 kSeveral = {R"((?ms)^ *\w.*^(---|\.\.\.)\s.*^ *\w)"};
  return RE2::PartialMatch(re2::StringPiece(text.data(), text.size()), *kSeveral);
}

}  // namespace

StatusOr<Yaml> Yaml::Parse(std::string_view text) {
  if (text.size() > kYamlBytesMax)
    return InvalidArgument("it is longer than ", kYamlBytesMax, " bytes");
  text = rdf::WithoutByteOrderMark(text);
  QR_RETURN_IF_ERROR(rdf::CheckUtf8(text));
  if (HasSeveralDocuments(text))
    return InvalidArgument("it holds several documents, with --- between them; make them one");
  try {
    Yaml root;
    size_t bytes = 0;
    QR_RETURN_IF_ERROR(Copy(YAML::Load(std::string(text)), 0, &bytes, &root));
    return root;
  } catch (const YAML::Exception& wrong) {
    return InvalidArgument("line ", wrong.mark.line + 1, ", column ", wrong.mark.column + 1,
                           ": this is not valid YAML: ", wrong.msg);
  }
}

const Yaml& Yaml::operator[](std::string_view name) const {
  static const Yaml& nothing = *new Yaml();
  const auto found = std::find_if(children.begin(), children.end(),
                                  [&](const Yaml& child) { return child.key == name; });
  return found == children.end() ? nothing : *found;
}

StatusOr<std::string> Yaml::Text() const {
  if (!absent() && kind != Kind::kText)
    return Error("expected a text; one that begins with '{' or '[' needs quotes");
  return text;
}

StatusOr<std::span<const Yaml>> Yaml::List() const {
  if (!absent() && kind != Kind::kList)
    return Error("expected a list, with '- ' before each entry");
  return std::span(children);
}

StatusOr<std::span<const Yaml>> Yaml::Map() const {
  if (!absent() && kind != Kind::kMap) return Error("expected lines of the form 'key: value'");
  return std::span(children);
}

StatusOr<int64_t> Yaml::DurationMs(int64_t otherwise) const {
  if (absent()) return otherwise;
  return Placed(promql::ParseDuration(text));
}

StatusOr<std::string> Yaml::Required(std::string_view name) const {
  QR_ASSIGN_OR_RETURN(std::string value, (*this)[name].Text());
  if (value.empty()) return Error(StrCat("'", name, "' is missing"));
  return value;
}

Status Yaml::CheckKeys(const std::vector<std::string_view>& known) const {
  QR_ASSIGN_OR_RETURN(const auto entries, Map());
  for (const Yaml& entry : entries) {
    if (std::find(known.begin(), known.end(), entry.key) != known.end()) continue;
    std::string names;
    for (const std::string_view name : known) StrAppend(&names, names.empty() ? "" : ", ", name);
    return entry.Error(StrCat("there is no such key here, only ", names));
  }
  return OkStatus();
}

Status Yaml::Error(std::string_view why) const {
  return InvalidArgument("line ", line, ": ", rdf::Visible(key), key.empty() ? "" : ": ", why);
}

}  // namespace quadraft::alerts

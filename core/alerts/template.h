// The part of Go's template language that rules and receivers use: variables, pipelines of
// functions, and if, else, end. Everything else is refused when the template is read.
//
//   QR_ASSIGN_OR_RETURN(const Template summary,
//                       Template::Parse("{{ $labels.instance }}: {{ $value | humanize }}"));
//   const std::string text = summary.Expand({.labels = labels, .value = 1500});   // node-1: 1.5k
#ifndef QUADRAFT_CORE_ALERTS_TEMPLATE_H_
#define QUADRAFT_CORE_ALERTS_TEMPLATE_H_

#include <memory>
#include <string>
#include <string_view>

#include "core/base/status.h"
#include "core/promql/labels.h"

namespace quadraft::alerts {

using promql::Labels;

struct TemplateInput {
  Labels labels;            // $labels, .Labels
  double value = 0;         // $value, .Value
  Labels external;          // $externalLabels, .ExternalLabels
  Labels annotations;       // .Annotations, for receivers.
  std::string_view status;  // .Status, for receivers: "firing" or "resolved".
};

// `text` as a string of JSON. Bytes that are not UTF-8 become U+FFFD.
std::string JsonString(const std::string& text);

class Template {
 public:
  static constexpr size_t kBytesMax = 16u << 10;  // Of a template, and of what a function gives.
  static constexpr int kDepthMax = 32;

  // InvalidArgument says at which character.
  static StatusOr<Template> Parse(std::string_view text);

  // A function that fails leaves its error in the text, so that the alert still goes out.
  std::string Expand(const TemplateInput& input) const;

  struct Part;

 private:
  std::shared_ptr<const Part> root_;  // Null: the template is empty.
};

}  // namespace quadraft::alerts

#endif  // QUADRAFT_CORE_ALERTS_TEMPLATE_H_

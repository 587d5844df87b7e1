#include "core/merge/policies.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/hash.h"
#include "core/merge/limits.h"
#include "core/rdf/checked_term.h"
#include "core/rdf/internal_graph.h"

namespace quadraft::merge {
namespace {

// A message shows this many predicates of each policy.
constexpr size_t kPredicatesShownMax = 8;

void AppendPredicates(std::string_view policy, const std::vector<std::string>& iris,
                      std::string* text) {
  for (size_t i = 0; i < std::min(iris.size(), kPredicatesShownMax); ++i)
    StrAppend(text, text->empty() ? "" : ", ", policy, " <", iris[i], ">");
  if (iris.size() > kPredicatesShownMax)
    StrAppend(text, " and ", iris.size() - kPredicatesShownMax, " more");
}

const Dot& LastOf(std::span<const Dot> dots) {
  return *std::ranges::max_element(
      dots, {}, [](const Dot& dot) { return std::tie(dot.wall_us, dot.site, dot.at, dot.object); });
}

}  // namespace

StatusOr<Policies> Policies::Make(std::vector<std::string> last, std::vector<std::string> sum) {
  size_t bytes = 0;
  for (std::vector<std::string>* iris : {&last, &sum}) {
    std::ranges::sort(*iris);
    iris->erase(std::unique(iris->begin(), iris->end()), iris->end());
    for (const std::string& iri : *iris) {
      QR_RETURN_IF_ERROR(Annotate(rdf::CheckedIri(iri).status(), "the predicate of a policy"));
      bytes += iri.size() + sizeof(uint32_t);
    }
  }
  if (bytes > kPolicyBytesMax) {
    return InvalidArgument("the predicates of the policies take ", bytes,
                           " bytes, and the limit is ", kPolicyBytesMax,
                           "; divide them among several graphs");
  }
  for (const std::string& iri : last) {
    if (std::ranges::binary_search(sum, iri))
      return InvalidArgument("the predicate <", iri, "> cannot have both policies, last and sum");
  }
  Policies policies;
  policies.last_ = std::move(last);
  policies.sum_ = std::move(sum);
  return policies;
}

Policy Policies::Of(const rdf::Term& predicate) const {
  if (std::ranges::binary_search(last_, predicate.value)) return Policy::kLast;
  return std::ranges::binary_search(sum_, predicate.value) ? Policy::kSum : Policy::kAll;
}

uint64_t Policies::fingerprint() const {
  std::string bytes;
  for (const std::vector<std::string>* iris : {&last_, &sum_}) {
    PutVarint(&bytes, iris->size());
    for (const std::string& iri : *iris) PutLengthPrefixed(&bytes, iri);
  }
  return Fingerprint64(bytes);
}

std::string Policies::Text() const {
  std::string text;
  AppendPredicates("last", last_, &text);
  AppendPredicates("sum", sum_, &text);
  return text.empty() ? "none" : text;
}

StatusOr<Definition> Definition::Make(std::string_view iri, Policies policies) {
  if (iri.size() > kNameBytesMax)
    return InvalidArgument("the name of a mergeable graph has at most ", kNameBytesMax, " bytes");
  QR_ASSIGN_OR_RETURN(rdf::Term graph, rdf::CheckedIri(iri));
  if (!rdf::IsMergeableGraph(graph) || iri.size() == rdf::kMergeablePrefix.size()) {
    return InvalidArgument("<", iri, "> cannot be a mergeable graph; choose a name below ",
                           rdf::kMergeablePrefix, ", such as ", rdf::kMergeablePrefix, "stock");
  }
  return Definition{std::move(graph), DotFamilyOf(iri), std::move(policies)};
}

std::optional<absl::int128> SummandOf(const rdf::Term& term) {
  if (!term.is_literal() || term.datatype != rdf::kXsdInteger) return std::nullopt;
  std::string_view digits = term.value;
  const bool negative = digits.starts_with('-');
  if (negative || digits.starts_with('+')) digits.remove_prefix(1);
  if (digits.empty() || digits.size() > kSumDigitsMax) return std::nullopt;
  absl::int128 number = 0;
  for (const char digit : digits) {
    if (digit < '0' || digit > '9') return std::nullopt;
    number = number * 10 + (digit - '0');
  }
  return negative ? -number : number;
}

rdf::Term IntegerTerm(absl::int128 number) {
  std::string text;
  for (absl::int128 rest = number < 0 ? -number : number; rest != 0 || text.empty(); rest /= 10)
    text.push_back(static_cast<char>('0' + static_cast<int>(rest % 10)));
  if (number < 0) text.push_back('-');
  std::ranges::reverse(text);
  return rdf::Term::Literal(text, rdf::kXsdInteger);
}

absl::int128 SumOf(std::span<const Dot> dots) {
  absl::int128 sum = 0;
  for (const Dot& dot : dots) sum += SummandOf(dot.object).value_or(0);
  return sum;
}

std::span<const Dot> TakeProperty(std::span<const Dot>* dots) {
  const Dot& first = dots->front();
  size_t count = 1;
  while (count < dots->size() && (*dots)[count].predicate == first.predicate &&
         (*dots)[count].subject == first.subject)
    ++count;
  return std::exchange(*dots, dots->subspan(count)).first(count);
}

std::vector<rdf::Quad> ShownBy(std::span<const Dot> dots, const Definition& definition) {
  std::vector<rdf::Quad> shown;
  while (!dots.empty()) {
    const std::span<const Dot> property = TakeProperty(&dots);
    const Dot& first = property.front();
    const auto show = [&](const rdf::Term& object) {
      shown.push_back({first.subject, first.predicate, object, definition.graph});
    };
    switch (definition.policies.Of(first.predicate)) {
      case Policy::kAll:
        for (size_t i = 0; i < property.size(); ++i) {
          if (i == 0 || property[i].object != property[i - 1].object) show(property[i].object);
        }
        break;
      case Policy::kLast:
        show(LastOf(property).object);
        break;
      case Policy::kSum:
        if (const absl::int128 sum = SumOf(property); sum != 0) show(IntegerTerm(sum));
        break;
    }
  }
  return shown;
}

}  // namespace quadraft::merge

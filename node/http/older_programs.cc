#include "node/http/older_programs.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_split.h"
#include "core/replica/codec.h"
#include "core/txn/write_set.h"
#include "node/update/update_evaluation.h"
#include "sparql/algebra/walk.h"
#include "sparql/parser/parser.h"

namespace quadraft::node {
namespace {

constexpr uint32_t kFormatsWithOtherStoresSyntax = 17;

bool HasLongSubtag(std::string_view encoded_term) {
  constexpr size_t kReleasedSubtagBytesMax = 8;
  // Most terms need no decoding.
  if (encoded_term.find('-') == encoded_term.npos) return false;
  const rdf::Term term = rdf::DecodeTerm(encoded_term).value_or(rdf::Term());
  const std::vector<absl::string_view> subtags = absl::StrSplit(term.language, '-');
  return std::ranges::any_of(subtags,
                             [](auto one) { return one.size() > kReleasedSubtagBytesMax; });
}

bool InsertsLongSubtag(std::string_view write_set) {
  const StatusOr<txn::WriteSetParts> parts = txn::ParseWriteSet(write_set);
  if (!parts.ok()) return false;
  std::vector<bool> seen(parts->terms.size());
  return std::ranges::any_of(parts->inserts, [&](const txn::WriteSetParts::Numbers& quad) {
    const uint32_t object = quad[2];
    if (seen[object]) return false;
    seen[object] = true;
    return HasLongSubtag(parts->terms[object]);
  });
}

bool MentionsBuiltInService(std::string_view text) {
  return text.find("http://wikiba.se/ontology#") != text.npos ||
         text.find("http://www.bigdata.com/rdf#") != text.npos;
}

// The strict mode reads a SERVICE as an older program does. Such a program itself refuses the other
// new syntax.
bool CallsBuiltInService(const proto::MutationRequest& request) {
  if (!MentionsBuiltInService(request.update())) return false;
  const auto update =
      sparql::ParseUpdate(request.update(), {.base = request.base(), .strict = true});
  const auto is_built_in = [](const sparql::Pattern& part) {
    const auto* const name = std::get_if<rdf::Term>(&part.graph);
    return part.kind == sparql::PatternKind::kService && name != nullptr &&
           MentionsBuiltInService(name->value);
  };
  return update.ok() && std::ranges::any_of(update->operations, [&](const auto& operation) {
           return operation.where != nullptr && sparql::AnyPattern(*operation.where, is_built_in);
         });
}

}  // namespace

bool MayHaveOlderPrograms(const FeatureContext& node) {
  const uint32_t formats = node.replicas.formats();
  if (formats != replica::kWireVersionReleased) return formats < kFormatsWithOtherStoresSyntax;
  // A new cluster begins with the formats of the first release, so only its members can tell.
  const raft::NodeSet members = node.replicas.raft(node.system.group()).configuration().Members();
  return std::ranges::any_of(members.nodes(), [&node](NodeId member) {
    const uint32_t speaks = node.replicas.Speaks(member);
    return speaks != 0 && speaks < kFormatsWithOtherStoresSyntax;
  });
}

Task<Status> CheckOlderProgramsUnderstand(Executor& executor, proto::MutationRequest* request) {
  const size_t bytes = request->write_set().size() + request->update().size();
  const auto lent = std::make_shared<proto::MutationRequest>(std::move(*request));
  const auto found = std::make_shared<std::string_view>();
  Closure look = [lent, found] {
    if (InsertsLongSubtag(lent->write_set())) *found = "a language tag such as zh-classical";
    if (CallsBuiltInService(*lent)) *found = "a service of Wikibase or Blazegraph";
  };
  co_await RunOverWriteSets(executor, bytes, std::move(look));
  *request = std::move(*lent);
  if (found->empty()) co_return OkStatus();
  co_return FailedPrecondition(
      "nothing was done: the update has ", *found, ", which older programs ",
      "do not know; upgrade all nodes, and run `quadraft upgrade finalize`");
}

}  // namespace quadraft::node

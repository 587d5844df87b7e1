#include "node/privacy/cluster_quads.h"

#include <algorithm>
#include <memory>

namespace quadraft::node {
namespace {

constexpr size_t kPatternsReadSinglyMax = 192;
// Each request of a stream repeats its terms, so more than these are divided among streams.
constexpr size_t kNestedTermsPerStream = 16u << 10;
constexpr size_t kRecentTermsMax = 256;

}  // namespace

ClusterQuads::ClusterQuads(const FeatureContext& context, std::function<bool()> given_up,
                           std::string_view only_in, const privacy::DatasetLimit& limit)
    : context_(context), given_up_(std::move(given_up)) {
  for (TermHolder* const holder : TermHoldersIn(context.services.hooks())) {
    std::unique_ptr<HiddenQuads> hidden = holder->Hidden(only_in, limit);
    if (hidden == nullptr) continue;
    QR_CHECK(copies_ == nullptr);
    copies_ = std::move(hidden);
  }
  QR_CHECK(copies_ != nullptr);
}

std::vector<rdf::Quad> ClusterQuads::Nested() const {
  std::vector<rdf::Quad> quads;
  for (const rdf::Quad& stored : nested_) {
    if (std::optional<rdf::Quad> quad = copies_->Translate(stored))
      quads.push_back(*std::move(quad));
  }
  return quads;
}

Task<Status> ClusterQuads::Visit(ChangesRequest request, std::function<Status(Toggle&)> visit) {
  const std::unique_ptr<ChangeStream> stream = InternalQuads(context_).Stream(std::move(request));
  while (given_up_ == nullptr || !given_up_()) {
    QR_CO_ASSIGN_OR_RETURN(std::vector<Toggle> toggles, co_await stream->Next());
    if (toggles.empty()) co_return OkStatus();
    for (Toggle& toggle : toggles) QR_CO_RETURN_IF_ERROR(visit(toggle));
  }
  co_return Cancelled("the client has gone");
}

Task<Status> ClusterQuads::FollowNested(ChangesRequest request) {
  std::function<Status(Toggle&)> follow = [this](Toggle& toggle) {
    if (toggle.quad.graph == skipped_ || !privacy::NestsAny(toggle.quad, searched_) ||
        !copies_->Translate(toggle.quad))
      return OkStatus();
    if (toggle.added) {
      nested_.insert(std::move(toggle.quad));
    } else {
      nested_.erase(toggle.quad);
    }
    if (nested_.size() <= kQuadsMax) return OkStatus();
    return ResourceExhausted("more than ", kQuadsMax, " quads name that IRI in triple terms");
  };
  request.patterns = copies_->Widen(std::move(request.patterns));
  const Status followed = co_await Visit(std::move(request), std::move(follow));
  if (!followed.ok()) {
    searched_.clear();
    nested_.clear();
  }
  co_return followed;
}

Task<Status> ClusterQuads::MoveTo(Timestamp at) {
  const Timestamp since = std::exchange(at_, std::max(at_, at));
  if (searched_.empty() || since == at_) co_return OkStatus();
  ChangesRequest request{.since = since, .until = at_, .order = ChangeOrder::kNet};
  co_return co_await FollowNested(std::move(request));
}

Task<Status> ClusterQuads::AddMatches(std::vector<txn::ReadPattern> patterns,
                                      privacy::Selection* selection) {
  // The store has an index for one pattern, and for a list of subjects. For any other list it
  // passes over the ids of all quads, which pays only if the list is long.
  patterns = copies_->Widen(std::move(patterns));
  const bool few = patterns.size() <= kPatternsReadSinglyMax;
  std::vector<std::vector<txn::ReadPattern>> lists(2);
  for (txn::ReadPattern& pattern : patterns) {
    const size_t list = pattern.subject ? 0 : (few ? lists.size() : 1);
    if (list == lists.size()) lists.emplace_back();
    lists[list].push_back(std::move(pattern));
  }
  const std::function<Status(Toggle&)> add = [this, selection](Toggle& toggle) {
    std::optional<rdf::Quad> quad = copies_->Translate(std::move(toggle.quad));
    return quad ? selection->Add(*std::move(quad)) : OkStatus();
  };
  for (std::vector<txn::ReadPattern>& list : lists) {
    if (list.empty()) continue;
    ChangesRequest request{.until = at_, .from_nothing = true, .patterns = std::move(list)};
    QR_CO_RETURN_IF_ERROR(co_await Visit(std::move(request), add));
  }
  co_return OkStatus();
}

Task<Status> ClusterQuads::AddNested(privacy::Selection* selection) {
  const privacy::TermSet wanted = selection->reached();
  for (auto next = wanted.begin(); next != wanted.end();) {
    ChangesRequest request{.until = at_, .from_nothing = true};
    for (; next != wanted.end() && request.nested.size() < kNestedTermsPerStream; ++next) {
      if (searched_.insert(*next).second) request.nested.push_back(*next);
    }
    if (!request.nested.empty()) QR_CO_RETURN_IF_ERROR(co_await FollowNested(std::move(request)));
  }
  for (const rdf::Quad& quad : Nested()) {
    if (privacy::NestsAny(quad, wanted)) QR_CO_RETURN_IF_ERROR(selection->Add(quad));
  }
  co_return OkStatus();
}

Task<StatusOr<privacy::TermSet>> ClusterQuads::FindErased(const privacy::ErasedTerms& erased) {
  privacy::TermSet found;
  // Neighbouring quads share most of their terms, which are then hashed once.
  privacy::TermSet recent;
  std::function<Status(Toggle&)> examine = [&](Toggle& toggle) {
    if (recent.size() >= kRecentTermsMax) recent.clear();
    privacy::AnyNodeIn(toggle.quad, [&](const rdf::Term& node) {
      if (recent.insert(node).second && erased.Contains(node)) found.insert(node);
      return false;
    });
    return OkStatus();
  };
  ChangesRequest everything{.until = at_, .from_nothing = true};
  everything.patterns = copies_->Widen(std::move(everything.patterns));
  QR_CO_RETURN_IF_ERROR(co_await Visit(std::move(everything), std::move(examine)));
  co_return found;
}

}  // namespace quadraft::node

#include "node/merge/erasure_exchange.h"

#include <algorithm>
#include <iterator>
#include <span>
#include <utility>

#include "core/privacy/selection.h"

namespace quadraft::node::merging {
namespace {

// An answer about erasures is expected to have this many bytes.
constexpr uint64_t kErasureAnswerBytes = 1u << 20;

// Returns the entries of the first of `rest`, and removes their ids from it.
Task<StatusOr<proto::MergeAnswer>> GetSomeErasures(Endpoint& site, std::span<const Hash128>* rest) {
  const std::span<const Hash128> ids = rest->first(std::min(rest->size(), kErasuresPerRequestMax));
  proto::MergeRequest get = StepOf(proto::MergeRequest::GET_ERASURES);
  get.set_ids(merge::EncodeHashes(ids));
  QR_CO_ASSIGN_OR_RETURN(proto::MergeAnswer got,
                         co_await site.Ask(std::move(get), kErasureAnswerBytes));
  const auto count = static_cast<size_t>(got.entries_size());
  if (count == 0 || count > ids.size())
    co_return site.Malformed("it has sent the wrong number of erasures");
  *rest = rest->subspan(count);
  co_return got;
}

}  // namespace

Task<StatusOr<ErasureIds>> ErasureIdsOf(Endpoint& site) {
  QR_CO_ASSIGN_OR_RETURN(
      const proto::MergeAnswer answer,
      co_await site.Ask(StepOf(proto::MergeRequest::ERASURE_IDS), kErasureAnswerBytes));
  auto ids = merge::DecodeHashes(answer.hashes(), answer.hashes().size() / sizeof(Hash128));
  if (!ids.ok() || !std::ranges::is_sorted(*ids))
    co_return site.Malformed("its list of erasures is invalid");
  co_return ids;
}

ErasureIds IdsMissingFrom(const ErasureIds& all, const ErasureIds& known) {
  ErasureIds missing;
  std::ranges::set_difference(all, known, std::back_inserter(missing));
  return missing;
}

Task<StatusOr<privacy::ErasureList>> FetchErasures(Endpoint& site, ErasureIds ids) {
  privacy::ErasureList erasures;
  for (std::span<const Hash128> rest = ids; !rest.empty();) {
    QR_CO_ASSIGN_OR_RETURN(const proto::MergeAnswer got, co_await GetSomeErasures(site, &rest));
    for (const std::string& line : got.entries()) {
      StatusOr<privacy::Erasure> entry = privacy::DecodeErasure(line);
      if (!entry.ok()) co_return site.Malformed("an erasure is malformed");
      erasures.push_back(*std::move(entry));
    }
  }
  co_return erasures;
}

Task<Status> PassErasures(Endpoint& from, ErasureIds ids, Endpoint& to) {
  for (std::span<const Hash128> rest = ids; !rest.empty();) {
    QR_CO_ASSIGN_OR_RETURN(proto::MergeAnswer got, co_await GetSomeErasures(from, &rest));
    proto::MergeRequest add = StepOf(proto::MergeRequest::ADD_ERASURES);
    add.mutable_entries()->Swap(got.mutable_entries());
    const Status added = (co_await to.Ask(std::move(add))).status();
    if (absl::IsInvalidArgument(added)) co_return from.Malformed(Message(added));
    QR_CO_RETURN_IF_ERROR(added);
  }
  co_return OkStatus();
}

StatusOr<std::string> WithoutErased(const std::string& dots, const merge::Definition& definition,
                                    const privacy::ErasedTerms& erased) {
  if (erased.empty() || dots.empty()) return dots;
  QR_ASSIGN_OR_RETURN(const std::vector<merge::Dot> all,
                      merge::DecodeDots(dots, definition.dot_family));
  const auto is_erased = [&erased](const rdf::Term& node) { return erased.Contains(node); };
  std::vector<rdf::Quad> kept;
  for (const merge::Dot& dot : all) {
    rdf::Quad quad = merge::QuadOf(dot, definition.dot_family);
    if (!privacy::AnyNodeIn(quad, is_erased)) kept.push_back(std::move(quad));
  }
  return merge::EncodeDots(std::move(kept));
}

}  // namespace quadraft::node::merging

// The erasures and expiry rules of `everything`.
#include <algorithm>
#include <utility>

#include "core/rdf/dataset_graph.h"
#include "core/rdf/syntax.h"
#include "node/keys/sealed_env.h"
#include "sim/everything/workload.h"
#include "store/testing/file_search.h"

namespace quadraft::sim::everything {
namespace {

// Only the running node has the key of its temporary files.
Status CheckLacksRareText(const Cluster& cluster, NodeId id) {
  node::SealedEnv* const sealed = cluster.node(id)->sealed_env();
  Disk& plain = cluster.process(id).disk();
  QR_ASSIGN_OR_RETURN(const auto found,
                      store::SearchFiles(sealed == nullptr ? plain : sealed->disk(), kRareText));
  if (found.empty()) return OkStatus();
  return Internal("it keeps an erased IRI in ", found[0].path, " (", found[0].form, ")");
}

}  // namespace

Task<void> Workload::Erase(Client& client) {
  Random& random = client.random();
  const bool of_graph = random.OneIn(3), forced = random.OneIn(4);
  ErasureWish wish{.iri = of_graph ? DrawNamedGraph(random) : DrawSubject(random)};
  if (random.OneIn(2)) wish.dataset = DrawDataset(random);
  co_await SendErasure(client, std::move(wish), of_graph, forced);
}

Task<Workload::Answer> Workload::SendErasure(Client& client, ErasureWish wish, bool of_graph,
                                             bool forced) {
  judge_.AllowErasure(wish, forced);
  const bool is_upgrading = IsUpgrading();
  const bool had_datasets = metadata_.Any(
      {0, metadata_.newest()}, [](const Metadata& one) { return one.datasets.size() > 1; });
  // The list of the last release cannot say that an erasure was limited to the only dataset.
  const bool may_omit_dataset = wish.dataset == "ds" && is_upgrading && !had_datasets;
  if (may_omit_dataset) judge_.AllowErasure({.iri = wish.iri}, forced);
  has_forced_erasure_ |= forced;
  const std::string form = StrCat(of_graph ? "graph=" : "subject=", wish.iri);
  const std::string target =
      StrCat("/erasures?force=", forced, wish.dataset.empty() ? "" : "&dataset=", wish.dataset);
  const bool may_await_upgrade = !wish.dataset.empty() && Has(kDatasets) && is_upgrading;
  const Answer erased = co_await AsAdmin(client, "POST", target, form, may_await_upgrade);
  if (forced && erased.status == 409 && erased.body.find("violate the shapes") != std::string::npos)
    Fail(Internal("conformance: the shapes have stopped a forced erasure: ", erased.body));
  if (!erased.ok()) co_return erased;
  succeeded_.set(kErasure);
  Fail(judge_.CheckErased(wish, Timestamp(std::stoull(MemberIn(erased, "log_index"))),
                          may_omit_dataset));
  co_return erased;
}

Task<void> Workload::Expire(Client& client) {
  const std::string graph = DrawNamedGraph(client.random());
  const std::string dataset = DrawDataset(client.random());
  judge_.AllowExpiry({graph, dataset});
  const bool erases = Has(kErasure) && client.random().OneIn(2);
  if (erases) judge_.AllowErasure({graph, dataset}, /*forced=*/false);
  co_await AsAdmin(client, "PUT",
                   StrCat("/", dataset, "/expiry?after=1&graph=", graph, "&erase=", erases), "",
                   dataset != "ds" && IsUpgrading());
}

Task<Status> Workload::Compact(Client& client, bool forced) {
  Answer report = co_await AsAdmin(
      client, "POST", StrCat("/compact?erase=true&blocked-timeout=1&force=", forced), "");
  for (int looks = 0; MemberIn(report, "state") == "running" && looks < kFinalTries; ++looks) {
    co_await Sleep(client.env().executor(), kRetryPause);
    report = co_await AsAdmin(client, "GET", "/compact", "");
  }
  if (MemberIn(report, "state") == "done") co_return OkStatus();
  co_return Internal("progress: a compaction fails: ", report.body);
}

Task<Status> Workload::CheckLastErasure(Client& client) {
  const Answer place = co_await AsAdmin(
      client, "PUT",
      StrCat("/backup/place?name=/tape&oldest-backup=1&oldest-time=1&oldest-index=1&last=",
             Hash128().ToHex()),
      "");
  Answer feed;
  if (Has(kFeed)) feed = co_await AsAdmin(client, "PUT", "/feeds/last", "");
  const std::vector<rdf::Quad> before = committed().data().Quads();
  const bool feed_has_deletion =
      feed.ok() && std::ranges::any_of(before, [](const rdf::Quad& quad) {
        return quad.subject.value == kRareSubject && quad.graph.is_default_graph();
      });
  ErasureWish wish{.iri = std::string(kRareSubject)};
  const Answer erased =
      co_await SendErasure(client, std::move(wish), /*of_graph=*/false, /*forced=*/true);
  if (!erased.ok()) co_return Internal("progress: the last erasure fails: ", erased.body);
  if (feed_has_deletion) {
    const Status hasty = co_await Compact(client, /*forced=*/false);
    if (hasty.ok()) Fail(Internal("erase: a compaction has not waited for a named feed"));
  }
  QR_CO_RETURN_IF_ERROR(co_await Compact(client, /*forced=*/true));
  for (const NodeId id : options_.cluster->ids())
    Fail(Annotate(CheckLacksRareText(*options_.cluster, id), StrCat("erase: node ", id)));
  const Answer list = co_await AsAdmin(client, "GET", "/erasures", "");
  if (place.ok() && MemberIn(list, "unfinished") != MemberIn(list, "count"))
    Fail(Internal("erase: an erasure is done although a place lacks it: ", list.body));
  for (rdf::Quad quad : before) {
    quad.graph = rdf::OwnGraphName(quad.graph);
    if (!Has(kLedger) || quad.subject.value != kRareSubject ||
        !quad.graph.value.starts_with(kAuditedPrefix))
      continue;
    std::string line;
    rdf::AppendNQuad(&line, quad);
    const Answer proof =
        co_await AsAdmin(client, "POST", PathOf(kLedger, "/ledgers/books/proof"), line);
    if (proof.ok()) Fail(Internal("erase: a ledger still proves ", line));
  }
  succeeded_.set(kPurge);
  co_return OkStatus();
}

}  // namespace quadraft::sim::everything

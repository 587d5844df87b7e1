// The erasures and expiry rules of `everything`.
#include <algorithm>
#include <utility>

#include "core/env/framed_disk.h"
#include "core/rdf/syntax.h"
#include "sim/everything/workload.h"

namespace quadraft::sim::everything {
namespace {

// Returns the path of a file with that text, or an empty path.
std::string FileWith(Disk& disk, std::string_view text, const std::string& path = "") {
  const StatusOr<std::vector<std::string>> names = disk.List(path);
  if (!names.ok())
    return ReadForRecovery(disk, path).value().find(text) == std::string::npos ? "" : path;
  for (const std::string& name : *names) {
    std::string found = FileWith(disk, text, path.empty() ? name : StrCat(path, "/", name));
    if (!found.empty()) return found;
  }
  return "";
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
  has_forced_erasure_ |= forced;
  const std::string form = StrCat(of_graph ? "graph=" : "subject=", wish.iri);
  const std::string target =
      StrCat("/erasures?force=", forced, wish.dataset.empty() ? "" : "&dataset=", wish.dataset);
  const Answer erased = co_await AsAdmin(client, "POST", target, form);
  if (forced && erased.status == 409 && erased.body.find("violate the shapes") != std::string::npos)
    Fail(Internal("conformance: the shapes have stopped a forced erasure: ", erased.body));
  if (!erased.ok()) co_return erased;
  succeeded_.set(kErasure);
  Fail(judge_.CheckErased(wish, Timestamp(std::stoull(MemberIn(erased, "log_index")))));
  co_return erased;
}

Task<void> Workload::Expire(Client& client) {
  const std::string graph = DrawNamedGraph(client.random());
  judge_.AllowExpiry(graph);
  const bool erases = Has(kErasure) && client.random().OneIn(2);
  if (erases) judge_.AllowErasure({graph, "ds"}, /*forced=*/false);
  co_await AsAdmin(client, "PUT", StrCat("/expiry?after=1&graph=", graph, "&erase=", erases), "");
}

Task<bool> Workload::Compact(Client& client, bool forced) {
  Answer report = co_await AsAdmin(
      client, "POST", StrCat("/compact?erase=true&blocked-timeout=1&force=", forced), "");
  for (int looks = 0; MemberIn(report, "state") == "running" && looks < kFinalTries; ++looks) {
    co_await Sleep(client.env().executor(), kRetryPause);
    report = co_await AsAdmin(client, "GET", "/compact", "");
  }
  co_return MemberIn(report, "state") == "done";
}

// A compaction needs every member, and one that fails promises nothing.
Task<Status> Workload::CheckLastErasure(Client& client) {
  if (addresses_.size() < options_.cluster->ids().size()) co_return OkStatus();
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
    const bool hasty = co_await Compact(client, /*forced=*/false);
    if (hasty) Fail(Internal("erase: a compaction has not waited for a named feed"));
  }
  const bool compacted = co_await Compact(client, /*forced=*/true);
  if (!compacted) co_return OkStatus();
  for (const NodeId id : options_.cluster->ids()) {
    const std::string file = FileWith(options_.cluster->process(id).disk(), kRareText);
    if (!file.empty()) Fail(Internal("erase: node ", id, " keeps an erased IRI in ", file));
  }
  const Answer list = co_await AsAdmin(client, "GET", "/erasures", "");
  if (place.ok() && MemberIn(list, "unfinished") != MemberIn(list, "count"))
    Fail(Internal("erase: an erasure is done although a place lacks it: ", list.body));
  for (const rdf::Quad& quad : before) {
    if (!Has(kLedger) || quad.subject.value != kRareSubject ||
        !quad.graph.value.starts_with(kAuditedPrefix))
      continue;
    std::string line;
    rdf::AppendNQuad(&line, quad);
    const Answer proof = co_await AsAdmin(client, "POST", "/ledgers/books/proof", line);
    if (proof.ok()) Fail(Internal("erase: a ledger still proves ", line));
  }
  co_return OkStatus();
}

}  // namespace quadraft::sim::everything

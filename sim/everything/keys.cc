// The key indexes of `everything`. They change no answer, so the model needs to know nothing of
// them.
#include <iterator>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <utility>

#include "sim/everything/workload.h"

namespace quadraft::sim::everything {
namespace {

// The index covers a predicate of plain data, one of shared transactions, and one whose objects are
// erased.
constexpr std::string_view kKeyIndex =
    R"({"kind": "key", "predicates": ["urn:e:label", "urn:e:value", "urn:e:link"]})";
// A build and the removal of its predecessor each wait for three seconds.
constexpr Duration kBuildTimeMax = seconds(20);

Text DrawLookup(Random& random) {
  const std::string keys[] = {":label 'fox'", StrCat(":value ", random.Below(4)),
                              StrCat(":link <", DrawSubject(random), ">")};
  const std::string triple = "?s " + keys[random.Below(std::size(keys))];
  switch (random.Below(4)) {
    case 0:
      return {StrCat("SELECT ?s { ", triple, " }")};
    case 1:
      return {StrCat("SELECT * { GRAPH ?g { ", triple, " OPTIONAL { ?s :link ?t } } }")};
    case 2:
      return {"SELECT * { GRAPH ?g { VALUES ?l { 'red fox' 'red owl' } ?s :label ?l } }"};
    default:
      return {StrCat("SELECT * { GRAPH ?g { ", triple, " } }")};
  }
}

}  // namespace

// A build takes half of a run, so the first draws create the indexes, and few drop one.
Task<void> Workload::UseKeys(Client& client) {
  Random& random = client.random();
  const Outset start = DrawStart(random);
  if (key_indexes_.try_emplace(start.caller.dataset).second || random.OneIn(12))
    co_return co_await ChangeKeyIndex(client, start.caller.dataset, /*drops=*/false);
  if (random.OneIn(60)) co_return co_await ChangeKeyIndex(client, start.caller.dataset, true);
  co_await Query(client, start, DrawLookup(random), "", Timestamp());
}

Task<void> Workload::ChangeKeyIndex(Client& client, std::string dataset, bool drops) {
  const std::string method = drops ? "DELETE" : "PUT", body(drops ? "" : kKeyIndex);
  KeyIndexFate& fate = key_indexes_[dataset];
  const int drops_ended = fate.drops_ended;
  std::optional<std::string> id;
  if (metadata_.now().datasets.contains(dataset)) id = metadata_.now().datasets.at(dataset).id;
  if (drops) {
    ++fate.drops_begun;
    fate.exists_in.reset();
  }
  const Answer answer =
      co_await AsAdmin(client, method, StrCat("/", dataset, "/indexes/keys"), body, Has(kUpgrade));
  if (drops && answer.outcome != Outcome::kUnknown) ++fate.drops_ended;
  // Every drop so far has ended before this creation began.
  if (!drops && answer.ok() && id && fate.drops_begun == drops_ended) fate.exists_in = id;
}

Task<Status> Workload::CheckKeyIndexes(Client& client) {
  const auto datasets = metadata_.now().datasets;
  for (const auto& [name, dataset] : datasets) {
    const std::string path = StrCat("/", name, "/indexes/keys/verify");
    const MonotonicTime deadline = client.env().clock().Now() + kBuildTimeMax;
    // An index without a complete build gets 412 too.
    Answer verified = co_await AsAdmin(client, "POST", path, "", /*may_await_upgrade=*/true);
    while (verified.body.find("still being built") != std::string::npos &&
           client.env().clock().Now() < deadline) {
      co_await Sleep(client.env().executor(), kRetryPause);
      verified = co_await AsAdmin(client, "POST", path, "", /*may_await_upgrade=*/true);
    }
    if (verified.status == 404) {
      if (key_indexes_[name].exists_in == dataset.id)
        Fail(Internal("durability: the key index of ", name, " has vanished: ", verified.body));
      continue;
    }
    if (options_.cluster->elastic() || verified.body.find("classic cluster") == std::string::npos) {
      const auto page = nlohmann::json::parse(verified.body, nullptr, /*allow_exceptions=*/false);
      if (!verified.ok() || !page.contains("nodes"))
        co_return Internal("progress: a key index cannot be verified: ", verified.body);
      // The verification also starts a repair, so another try would hide the damage.
      if (page["sound"] != true)
        Fail(Internal("answers: a key index lacks entries: ", verified.body));
    }
    succeeded_.set(kKeys);
    const Caller admin{.dataset = name};
    co_await Query(client, Begin(admin), DrawLookup(client.random()), "", Timestamp());
  }
  co_return OkStatus();
}

}  // namespace quadraft::sim::everything

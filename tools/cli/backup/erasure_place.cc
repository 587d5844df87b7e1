#include "tools/cli/backup/erasure_place.h"

#include <algorithm>
#include <filesystem>
#include <map>
#include <system_error>

#include "net/http/percent.h"
#include "tools/cli/backup/catalog.h"
#include "tools/cli/backup/create.h"
#include "tools/cli/common/cluster_client.h"

namespace quadraft::cli {
namespace {

constexpr std::string_view kErasureObjectBegin = "erasures-", kErasureObjectEnd = ".list";
// An object goes only after its successor is there, so a reader that misses one lists again.
constexpr int kErasureListingsMax = 5;

struct ErasureObjects {
  // The value is the number of entries.
  std::map<std::string, size_t> sound;
  std::vector<std::string> damaged;
  privacy::ErasureList list;
  // This is the error of one of the damaged objects.
  Status damage;
};

Task<StatusOr<ErasureObjects>> ReadListedErasureObjects(BackupStore& store) {
  QR_CO_ASSIGN_OR_RETURN(const auto names, co_await store.List());
  ErasureObjects found;
  for (const auto& row : names) {
    const std::string& name = row.first;
    if (!name.starts_with(kErasureObjectBegin) || !name.ends_with(kErasureObjectEnd)) continue;
    const StatusOr<std::string> text = co_await store.Get(name);
    const StatusOr<privacy::ErasureList> list =
        text.ok() ? privacy::DecodeErasureList(*text) : text.status();
    if (absl::IsDataLoss(list.status())) {
      found.damaged.push_back(name);
      found.damage = Annotate(list.status(), name);
      continue;
    }
    QR_CO_RETURN_IF_ERROR(list.status());
    found.sound[name] = list->size();
    UniteErasures(*list, &found.list);
  }
  co_return found;
}

Task<StatusOr<ErasureObjects>> ReadErasureObjects(BackupStore& store) {
  StatusOr<ErasureObjects> found = co_await ReadListedErasureObjects(store);
  for (int i = 1; i < kErasureListingsMax && absl::IsNotFound(found.status()); ++i)
    found = co_await ReadListedErasureObjects(store);
  co_return found;
}

// An unfinished backup has no index yet, and may have data of any age.
std::string OldestDataQuery(const Catalog& catalog) {
  uint64_t index = UINT64_MAX;
  std::string cluster;
  for (const auto& [number, backup] : catalog.backups) {
    const BackupEnd end = backup.end.value_or(BackupEnd{.cluster = backup.begun_cluster});
    index = std::min(index, end.index);
    if (!end.cluster.empty()) cluster = end.cluster;
  }
  if (!catalog.log.empty()) index = std::min(index, catalog.log.begin()->first - 1);
  for (const auto& [id, increment] : catalog.increments) index = std::min(index, id.since);
  const Backup& oldest = catalog.backups.begin()->second;
  return StrCat("cluster=", http::PercentEncode(cluster), "&oldest-backup=", oldest.number,
                "&oldest-time=", std::max<int64_t>(oldest.end.value_or(BackupEnd()).unix_ms, 0),
                "&oldest-index=", index);
}

}  // namespace

void UniteErasures(const privacy::ErasureList& more, privacy::ErasureList* list) {
  const privacy::ErasureList missing = privacy::MissingErasures(*list, more);
  list->insert(list->end(), missing.begin(), missing.end());
}

Task<StatusOr<std::optional<privacy::ErasureList>>> ReadPlaceErasures(BackupStore& store) {
  QR_CO_ASSIGN_OR_RETURN(ErasureObjects found, co_await ReadErasureObjects(store));
  if (!found.damage.ok()) {
    co_return DataLoss(Message(found.damage),
                       "; without it a restore would bring erased data back. `quadraft backup "
                       "confirm` copies it again from a running cluster (docs/privacy.md)");
  }
  if (found.sound.empty()) co_return std::optional<privacy::ErasureList>();
  co_return std::optional(std::move(found.list));
}

Task<StatusOr<std::vector<std::string>>> AddPlaceErasures(BackupStore& store,
                                                          privacy::ErasureList list) {
  QR_CO_ASSIGN_OR_RETURN(const ErasureObjects found, co_await ReadErasureObjects(store));
  UniteErasures(found.list, &list);
  std::string text = privacy::EncodeErasureList(list);
  const std::string name =
      StrCat(kErasureObjectBegin, Fingerprint(text).ToHex(), kErasureObjectEnd);
  // The name says what the object has, so replacing it loses nothing.
  if (!found.sound.contains(name)) QR_CO_RETURN_IF_ERROR(co_await store.Put(name, std::move(text)));
  // Only a shorter list is removed. Two writers with the same entries in different orders could
  // otherwise remove each other's object.
  std::vector<std::string> replaced = found.damaged;
  for (const auto& [old, entries] : found.sound) {
    if (entries < list.size()) replaced.push_back(old);
  }
  for (const std::string& old : replaced) {
    if (old != name) QR_CO_RETURN_IF_ERROR(co_await store.Remove(old));
  }
  co_return found.damaged;
}

std::string PlaceNameOf(const std::string& place) {
  std::string name = place;
  if (place.find("://") == std::string::npos) {
    std::error_code error;
    const std::filesystem::path absolute = std::filesystem::absolute(place, error);
    if (!error) name = absolute.lexically_normal().string();
  }
  while (name.size() > 1 && name.ends_with('/')) name.pop_back();
  return name;
}

Task<StatusOr<std::optional<privacy::ErasureList>>> FetchClusterErasures(
    Env& env, std::vector<std::string> endpoints, std::string query, Duration timeout) {
  ClusterClient client(env, std::move(endpoints));
  http::Request request{.method = "GET", .path = "/backup/erasures", .query = std::move(query)};
  QR_CO_ASSIGN_OR_RETURN(const http::Response response,
                         co_await client.Send(std::move(request), timeout));
  if (response.status == 404 || response.status == 412)
    co_return Unimplemented("the cluster offers no erasure list until its upgrade is finalized");
  QR_CO_RETURN_IF_ERROR(ErrorOf(response));
  if (response.status == 204) co_return std::optional<privacy::ErasureList>();
  QR_CO_ASSIGN_OR_RETURN(privacy::ErasureList list, privacy::DecodeErasureList(response.body));
  co_return std::optional(std::move(list));
}

Task<Status> ErasureCopier::Report(std::string query) {
  ClusterClient client(env_, options_.endpoints);
  http::Request request{.method = "PUT", .path = "/backup/place", .query = std::move(query)};
  QR_CO_ASSIGN_OR_RETURN(const http::Response response,
                         co_await client.Send(std::move(request), kRequestTimeout));
  co_return ErrorOf(response);
}

Task<Status> ErasureCopier::Copy() {
  const StatusOr<std::optional<privacy::ErasureList>> fetched =
      co_await FetchClusterErasures(env_, options_.endpoints, std::string(), kRequestTimeout);
  if (absl::IsUnimplemented(fetched.status())) {
    noted_ = fetched.status();
    co_return OkStatus();
  }
  QR_CO_RETURN_IF_ERROR(fetched.status());
  QR_CO_ASSIGN_OR_RETURN(const Catalog catalog, co_await ReadCatalog(store_));
  if (catalog.backups.empty()) {
    noted_ = NotFound(options_.place, " has no backup");
    co_return OkStatus();
  }
  if (!options_.foreign) {
    const Status own = (co_await SourcesOf(env_, options_.endpoints, catalog)).status();
    if (absl::IsFailedPrecondition(own))
      co_return FailedPrecondition(
          own.message(),
          "; `backup confirm --foreign` gives the erasures to an earlier cluster's place");
    QR_CO_RETURN_IF_ERROR(own);
  }
  Hash128 last;
  if (const std::optional<privacy::ErasureList>& list = *fetched) {
    QR_CO_ASSIGN_OR_RETURN(const auto damaged, co_await AddPlaceErasures(store_, *list));
    for (const std::string& name : damaged)
      options_.say(StrCat(name, " was damaged, and this cluster's erasure list has replaced it"));
    entries_ = list->empty() ? 0 : list->back().number;
    if (!list->empty()) last = list->back().id;
    list_ = *list;
  }
  std::string query = StrCat("name=", http::PercentEncode(PlaceNameOf(options_.place)),
                             "&last=", last.ToHex(), "&", OldestDataQuery(catalog));
  noted_ = co_await Report(std::move(query));
  co_return OkStatus();
}

Task<void> ErasureCopier::CopyOrSay() {
  const Status copied = co_await Copy();
  const std::string error = Message(copied);
  if (std::exchange(said_, error) != error && !copied.ok())
    options_.say(StrCat("erasure list: ", error));
}

Task<void> ErasureCopier::CopyIfNewer() {
  const auto newer = co_await FetchClusterErasures(env_, options_.endpoints,
                                                   StrCat("known=", entries()), kPollTimeout);
  // The archive reports a cluster that does not answer.
  if (!newer.ok()) co_return;
  const std::optional<privacy::ErasureList>& list = *newer;
  if (list && !(list->empty() && entries_)) co_await CopyOrSay();
}

Task<void> ErasureCopier::Follow() {
  while (true) {
    co_await Sleep(env_.executor(), kInterval);
    co_await CopyIfNewer();
  }
}

}  // namespace quadraft::cli

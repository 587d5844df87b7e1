#include "sparql/gather/shard_link.h"

#include <algorithm>
#include <numeric>
#include <set>
#include <utility>

#include "absl/strings/cord.h"
#include "absl/strings/numbers.h"
#include "core/base/task_group.h"
#include "sparql/exec/context.h"
#include "sparql/gather/id_patterns.h"

namespace quadraft::sparql {
namespace {

constexpr std::string_view kShardFailurePayload = "quadraft/shard-failure";
constexpr std::string_view kAwaitedShardPayload = "quadraft/awaited-shard";

// `awaited` has the ids of the remote shards that have not answered yet.
Status NameAwaitedShard(const Status& interrupted, const std::set<uint64_t>& awaited) {
  if (!absl::IsDeadlineExceeded(interrupted) || awaited.empty()) return interrupted;
  const uint64_t id = *awaited.begin();
  Status status = DeadlineExceeded(interrupted.message(), " while it waited for shard ", id);
  status.SetPayload(Absl(kAwaitedShardPayload), absl::Cord(StrCat(id)));
  return status;
}

}  // namespace

Status ShardFailure(uint64_t id, std::string_view why) {
  Status status = Unavailable("shard ", id, " could not be read: ", why, "; retry");
  status.SetPayload(Absl(kShardFailurePayload), absl::Cord());
  return status;
}

bool IsShardFailure(const Status& status) {
  return status.GetPayload(Absl(kShardFailurePayload)).has_value();
}

std::optional<uint64_t> AwaitedShardOf(const Status& status) {
  const auto text = status.GetPayload(Absl(kAwaitedShardPayload));
  uint64_t id = 0;
  if (!text || !absl::SimpleAtoi(std::string(*text), &id)) return std::nullopt;
  return id;
}

std::vector<size_t> ShardsOfSelection(const ShardSource& shards, const QuadSelection& selection) {
  const auto& [subject, predicate, object, graph] = selection.terms;
  if (const LocatedKeys* const located = shards.located_keys();
      located != nullptr && !subject && predicate && object) {
    if (const auto found = located->find({*predicate, *object}); found != located->end()) {
      std::set<size_t> owners;
      for (const uint32_t bucket : found->second) owners.insert(shards.ShardOfBucket(bucket));
      return {owners.begin(), owners.end()};
    }
  }
  return shards.ShardsOf(subject, shards.partitioner().FamilyIfKnown(predicate));
}

// The questions of one call of Ask. Their callbacks share it, because they may come after an error.
struct ShardLink::Wave {
  std::vector<ShardMessage> pages;
  TaskGroup open;
  // The ids of the remote shards among the open ones.
  std::set<uint64_t> awaited;
  uint64_t remote_bytes = 0;
  // This is null unless Ask waits.
  Callback<bool>::Done resume;

  void Resume() {
    if (resume) std::exchange(resume, nullptr)(true);
  }
};

ShardLink::~ShardLink() {
  for (const auto& [shard, reader] : readers_) reader->Cancel();
}

const std::vector<uint64_t>& ShardLink::ChooseNodes() {
  if (!nodes_.empty()) return nodes_;
  std::vector<size_t> shards(options_.shards->shard_count());
  std::iota(shards.begin(), shards.end(), 0);
  nodes_ = options_.shards->ChooseNodes(shards, /*evenly=*/false);
  return nodes_;
}

std::shared_ptr<ShardReader> ShardLink::LocalReaderOf(const ShardMessage& question) {
  ShardSource& source = *options_.shards;
  const ShardSource::Site* const site = question.site.get();
  std::shared_ptr<ShardReader>& reader =
      readers_[site != nullptr ? site->shards : std::vector{question.shard}];
  if (reader != nullptr) return reader;
  auto view = source.LocalView(question.shard);
  std::optional<Hash128> version = source.VersionOf(question.shard);
  if (site != nullptr) {
    view = source.UnionOfLocalViews(site->shards);
    version = Hash128();
    for (const size_t shard : site->shards) version = AddVersion(version, source.VersionOf(shard));
  }
  reader = std::make_shared<ShardReader>(std::move(view), /*id=*/0, ShardReader::kRowsPerAnswer,
                                         version);
  return reader;
}

void ShardLink::Send(ShardMessage question, const std::shared_ptr<Wave>& wave) {
  const size_t shard = question.shard;
  const ShardSource::Site* const site = question.site.get();
  Executor& executor = *options_.executor;
  auto arrive = [wave, &executor, number = wave->pages.size()](StatusOr<std::string> page) {
    if (page.ok()) wave->pages[number].bytes = std::move(*page);
    wave->open.Finish(page.status());
    // The waiting coroutine may destroy the source, so it must not resume inside a call of it.
    if (wave->open.is_decided()) executor.Post([wave] { wave->Resume(); });
  };
  wave->pages.push_back({.shard = shard, .site = question.site});
  wave->open.Add();
  // Other nodes fetch the rows of a join, so even its local site is reached through the source.
  if (options_.shards->LocalView(shard) == nullptr || (site != nullptr && site->join != 0)) {
    Report({.sent_bytes = question.bytes.size()});
    const uint64_t id = options_.shards->IdOf(shard);
    wave->awaited.insert(id);
    auto done = [arrive, wave, id, of_site = site != nullptr](StatusOr<std::string> page) {
      wave->awaited.erase(id);
      if (!page.ok() && of_site) page = std::string();
      if (!page.ok()) page = ShardFailure(id, Message(page.status()));
      if (page.ok()) wave->remote_bytes += page->size();
      arrive(std::move(page));
    };
    if (site != nullptr) return options_.shards->AskSite(*site, question.bytes, std::move(done));
    return options_.shards->Ask(shard, std::move(question.bytes), std::move(done));
  }
  const std::shared_ptr<ShardReader> reader = LocalReaderOf(question);
  const auto page = std::make_shared<StatusOr<std::string>>();
  executor.Offload([page, reader, bytes = std::move(question.bytes),
                    limits = options_.limits] { *page = reader->Answer(bytes, limits); },
                   [page, arrive] { arrive(std::move(*page)); });
}

Task<StatusOr<std::vector<ShardMessage>>> ShardLink::Ask(std::vector<ShardMessage> questions) {
  QR_CO_RETURN_IF_ERROR(CheckInterrupted(options_.limits));
  if (reported_quads_ >= quads_max_)
    co_return ResourceExhausted("the read has gathered ", reported_quads_, " quads");
  const auto wave = std::make_shared<Wave>();
  for (ShardMessage& question : questions) Send(std::move(question), wave);
  while (!wave->open.is_decided()) {
    const TimerId poll = options_.executor->RunAfter(kInterruptPoll, [wave] { wave->Resume(); });
    const auto wait = [&wave](Callback<bool>::Done done) { wave->resume = std::move(done); };
    Callback<bool> woken(wait);
    co_await woken;
    options_.executor->Cancel(poll);
    QR_CO_RETURN_IF_ERROR(NameAwaitedShard(CheckInterrupted(options_.limits), wave->awaited));
  }
  QR_CO_RETURN_IF_ERROR(wave->open.status());
  Report({.bytes = wave->remote_bytes});
  for (ShardMessage& page : wave->pages) {
    page.route = page.site != nullptr ? ShardSource::Route{.node = page.site->node}
                                      : options_.shards->LastRoute(page.shard);
    if (page.site != nullptr && page.site->join == 0 && page.bytes.empty())
      std::ranges::replace(nodes_, page.site->node, 0);
  }
  co_return std::move(wave->pages);
}

}  // namespace quadraft::sparql

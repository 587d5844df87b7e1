#include "node/update/key_stage.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/cord.h"
#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "node/cluster/record_changes.h"
#include "node/query/key_indexes.h"
#include "node/txn/changes.h"

namespace quadraft::node {
namespace {

// The response to a large clear waits at most so long for the record that asks for a new build.
constexpr Duration kMarkStaleTimeout = seconds(2);

// The encoding of a write set that was not decoded has each of its predicates as a whole.
bool MayWriteKeys(const KeyBuild& build, const Evaluated& done) {
  const auto is_encoded = [&done](const std::string& predicate) {
    return done.encoded.find(predicate) != std::string::npos;
  };
  if (done.abridged && !QR_MUTANT("bulk-write-skips-key-index"))
    return std::ranges::any_of(build.record().predicates(), is_encoded);
  const auto is_covered = [&build](const rdf::Quad& quad) { return build.Covers(quad); };
  return std::ranges::any_of(done.effect.writes.inserts, is_covered) ||
         std::ranges::any_of(done.effect.writes.deletes, is_covered);
}

bool MayEmptyKeys(const KeyBuild& build, const txn::GraphClear& clear) {
  const bool in_one_dataset =
      clear.in_one_dataset || clear.target == txn::GraphClear::Target::kGraph;
  return !in_one_dataset || rdf::DatasetOfGraph(clear.graph) == build.record().dataset();
}

class KeyStage final : public WriteStage {
 public:
  explicit KeyStage(const Mutations::Parts& parts) : parts_(parts), indexes_(parts.shards) {}

  void BeforeAttempt(PendingUpdate& update) override { update.key_builds = indexes_.InUse(); }

  // A restored cluster builds its indexes again.
  bool Concerns(const StagedWrite& write) const override {
    return write.update.key_builds != nullptr && !write.update.request->restores();
  }

  Task<StatusOr<Next>> Apply(StagedWrite& write) override {
    const KeyBuilds& builds = *write.update.key_builds;
    Evaluated& done = *write.result;
    const auto is_written = [&done](const KeyBuild& build) { return MayWriteKeys(build, done); };
    if (write.update.route != UpdateRoute::kCrossShard) {
      const bool widens =
          std::ranges::any_of(builds, is_written) && !QR_MUTANT("object-index-lags");
      co_return widens ? Next::kWiden : Next::kProceed;
    }
    done.key_builds = write.update.key_builds;
    if (!done.clear) {
      if (std::ranges::any_of(builds, is_written)) NoteLostShard(write);
      co_return Next::kProceed;
    }
    for (const KeyBuild& build : builds) {
      if (!MayEmptyKeys(build, *done.clear)) continue;
      auto entries = co_await EntriesEmptiedBy(build, *done.clear, write.at);
      // DeadlineExceeded would say that the outcome is unknown, and nothing was proposed.
      if (!entries.ok())
        co_return Unavailable("the keys of the graphs could not be read: ",
                              entries.status().message());
      if (*entries) {
        std::ranges::move(entries->value(), std::back_inserter(done.effect.writes.deletes));
      } else {
        if (write.stale_key_builds.empty()) write.unfinished.push_back(this);
        write.stale_key_builds.push_back(build.id());
      }
    }
    co_return Next::kProceed;
  }

  // A reader trusts an index until it is retired. An update that saw it retired only after taking
  // its snapshot could still commit below such a reader's timestamp.
  StatusOr<bool> StillHolds(const StagedWrite& write) override {
    return write.update.key_builds == indexes_.InUse();
  }

  Task<void> Finish(StagedWrite& write, StatusOr<proto::MutationResponse>* response) override {
    if (absl::IsUnavailable(response->status()) && !write.lost_key_shard.ok())
      *response = write.lost_key_shard;
    if (!response->ok()) co_return;
    const MonotonicTime deadline = parts_.env.clock().Now() + kMarkStaleTimeout;
    for (const std::string& id : write.stale_key_builds) {
      const Status marked = co_await MarkStale(id, deadline);
      if (marked.ok()) continue;
      // The update has committed and the entries change no answer, so the client gets no error.
      parts_.env.Log(LogLevel::kWarning,
                     StrCat("a key index keeps the entries of emptied graphs, because no new "
                            "build could be requested: ",
                            Message(marked), "; `quadraft index verify NAME` removes them"));
    }
  }

 private:
  // The news of a loss may be out of date, so it only explains an attempt that has failed.
  void NoteLostShard(StagedWrite& write) {
    const Shards& shards = parts_.shards;
    std::map<size_t, Status> lost;
    for (size_t i = 0; i < shards.size(); ++i) {
      Status majority = shards.CheckMajority(shards.part(i).id);
      if (!majority.ok()) lost.emplace(i, std::move(majority));
    }
    const txn::WriteSet& writes = write.result->effect.writes;
    for (const auto* const quads : {&writes.inserts, &writes.deletes}) {
      write.lost_key_shard.Update(
          CheckShardsOfEntries(*write.update.key_builds, *quads, shards.map(), lost));
    }
    if (!write.lost_key_shard.ok()) write.unfinished.push_back(this);
  }

  // Returns nullopt if there are too many. The clear locks its graphs, so this read needs no lock.
  Task<StatusOr<std::optional<std::vector<rdf::Quad>>>> EntriesEmptiedBy(
      const KeyBuild& build, const txn::GraphClear& clear, Timestamp at) {
    const size_t entries_max = SIM_MAYBE("cleared-entries-stay") ? 1 : kClearedEntriesMax;
    std::optional<std::vector<rdf::Quad>> entries(std::in_place);
    for (const std::string& predicate : build.record().predicates()) {
      ChangesRequest request{.until = at, .from_nothing = true};
      request.patterns.front().predicate = rdf::Term::Iri(predicate);
      if (clear.target == txn::GraphClear::Target::kGraph)
        request.patterns.front().graph = clear.graph;
      const std::unique_ptr<ChangeStream> stream = parts_.changes->Read(std::move(request));
      for (bool more = true; more;) {
        QR_CO_ASSIGN_OR_RETURN(std::vector<Toggle> toggles, co_await stream->Next());
        more = !toggles.empty();
        for (Toggle& toggle : toggles) {
          if (!clear.Empties(toggle.quad.graph) || !build.Covers(toggle.quad)) continue;
          if (entries->size() == entries_max) co_return std::optional<std::vector<rdf::Quad>>();
          entries->push_back(build.EntryOf(toggle.quad));
        }
      }
    }
    co_return entries;
  }

  Task<Status> MarkStale(const std::string& id, MonotonicTime deadline) {
    RecordEdit mark = [id](std::optional<std::string>* value) -> Status {
      if (!*value) return OkStatus();
      QR_ASSIGN_OR_RETURN(proto::KeyBuildRecord record, DecodeKeyBuild(id, **value));
      record.set_has_stale_entries(true);
      *value = record.SerializeAsString();
      return OkStatus();
    };
    Shard& system = parts_.shards.system();
    RecordPlan plan = PlanOfEdit(system, StrCat(kKeyBuildRecords, id), std::move(mark));
    return ChangeByPlan(*parts_.metadata, system, std::move(plan), deadline);
  }

  const Mutations::Parts& parts_;
  KeyIndexes indexes_;
};

}  // namespace

Status CheckShardsOfEntries(const KeyBuilds& builds, const std::vector<rdf::Quad>& quads,
                            const ShardMap& shards, const std::map<size_t, Status>& errors) {
  if (errors.empty()) return OkStatus();
  for (const rdf::Quad& quad : quads) {
    for (const KeyBuild& build : builds) {
      if (!build.Covers(quad)) continue;
      const auto found = errors.find(shards.Of(build.EntryOf(quad)));
      if (found == errors.end()) continue;
      const Status& error = found->second;
      Status explained(error.code(), StrCat(Message(error),
                                            "; the update needs that shard for the key index of <",
                                            quad.predicate.value, ">, unless you drop that index"));
      error.ForEachPayload([&explained](absl::string_view type, const absl::Cord& payload) {
        explained.SetPayload(type, payload);
      });
      return explained;
    }
  }
  return OkStatus();
}

std::shared_ptr<WriteStage> NewKeyStage(const Mutations::Parts& parts) {
  return std::make_shared<KeyStage>(parts);
}

}  // namespace quadraft::node

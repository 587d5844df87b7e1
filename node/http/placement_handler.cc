// The paths with which operators grow a cluster and steer where its shards lie. Any node serves
// them, by asking the leader of the system group.
#include <utility>

#include "absl/strings/ascii.h"
#include "core/shard/partitioner.h"
#include "node/http/handlers.h"
#include "node/placement/controller.h"

namespace quadraft::node {
namespace {

using proto::PlacementCommand;

// These dry runs have kinds of their own, so that an older leader cannot take them for the real
// commands. Any other kind is returned as it is.
PlacementCommand::Kind DryRunKindOf(PlacementCommand::Kind kind) {
  if (kind == PlacementCommand::GROW) return PlacementCommand::CHECK_GROW;
  if (kind == PlacementCommand::MOVE) return PlacementCommand::CHECK_MOVE;
  if (kind == PlacementCommand::REPARTITION) return PlacementCommand::CHECK_REPARTITION;
  if (kind == PlacementCommand::SPLIT) return PlacementCommand::CHECK_SPLIT;
  return kind == PlacementCommand::MERGE ? PlacementCommand::CHECK_MERGE : kind;
}

// The row of each path admits only the parameters that its kind has.
StatusOr<PlacementCommand> DecodePlacementCommand(const Call& call, PlacementCommand::Kind kind) {
  PlacementCommand command;
  for (const std::string_view what : {"node", "shard", "move"}) {
    if (call.request.path.find(StrCat("/", what, "s/")) == std::string::npos) continue;
    QR_ASSIGN_OR_RETURN(const uint64_t id, call.SegmentNumber(what));
    command.set_id(id);
  }
  if (kind == PlacementCommand::REPARTITION) {
    if (absl::StripAsciiWhitespace(call.request.body).empty())
      return InvalidArgument(R"(the body has no plan: send one as JSON, such as {"by": "hash"})");
    QR_ASSIGN_OR_RETURN(const Partitioner partitioner, Partitioner::Parse(call.request.body));
    command.set_plan(std::string(partitioner.encoded()));
  }
  command.set_kind(call.dry_run() ? DryRunKindOf(kind) : kind);
  command.set_dry_run(call.dry_run());
  command.set_empty(call.Flag("empty"));
  command.set_replicas(call.Number("replicas"));
  command.set_from(call.Number("from"));
  command.set_to(call.Number("to"));
  command.set_shards(call.Number("shards"));
  command.set_at(call.Number("at"));
  for (const std::string& reason : call.Texts("kind")) command.add_reasons(reason);
  for (const uint64_t other : call.Numbers("with"))
    kind == PlacementCommand::MERGE ? command.set_with(other) : command.add_further_nodes(other);
  if (kind == PlacementCommand::GROW && command.replicas() == 0)
    return InvalidArgument("replicas=N is missing: say how many nodes are to hold each shard");
  if (kind == PlacementCommand::MOVE && (command.from() == 0 || command.to() == 0))
    return InvalidArgument("a move needs from=NODE and to=NODE");
  if (kind == PlacementCommand::MERGE && command.with() == 0)
    return InvalidArgument("a merge needs with=SHARD, which names the other shard");
  return command;
}

}  // namespace

HttpAnswer RunPlacementCommand(const Call& call, PlacementCommand::Kind kind) {
  QR_CO_ASSIGN_OR_RETURN(PlacementCommand command, DecodePlacementCommand(call, kind));
  co_return JsonTextResponse(
      co_await call.Get<Front>().placement.Run(std::move(command), call.Deadline()));
}

}  // namespace quadraft::node

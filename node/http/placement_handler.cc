#include "node/http/placement_handler.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "core/proto/placement.pb.h"
#include "core/shard/partitioner.h"
#include "node/api/responses.h"
#include "node/base/errors.h"
#include "node/http/parameters.h"
#include "sparql/protocol/form.h"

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

Status DecodeRepartition(const http::Request& request, PlacementCommand* command) {
  if (request.method != "POST") {
    command->set_kind(request.method == "DELETE" ? PlacementCommand::CANCEL_REPARTITION
                                                 : PlacementCommand::REPARTITION_STATUS);
    return OkStatus();
  }
  if (absl::StripAsciiWhitespace(request.body).empty())
    return InvalidArgument(R"(the body has no plan: send one as JSON, such as {"by": "hash"})");
  QR_ASSIGN_OR_RETURN(const Partitioner partitioner, Partitioner::Parse(request.body));
  command->set_kind(PlacementCommand::REPARTITION);
  command->set_plan(std::string(partitioner.encoded()));
  return OkStatus();
}

// Sets the kind and the id. The path table has matched the path and the method.
Status DecodePlacementPath(const http::Request& request, PlacementCommand* command) {
  const std::string_view path = request.path;
  const auto read_id = [&](std::string_view prefix, std::string_view name) -> Status {
    const std::string_view rest = path.substr(prefix.size());
    QR_ASSIGN_OR_RETURN(const uint64_t id, ParsePositive(name, rest.substr(0, rest.find('/'))));
    command->set_id(id);
    return OkStatus();
  };
  if (path.starts_with("/nodes/")) {
    command->set_kind(request.method == "POST" ? PlacementCommand::DECOMMISSION
                                               : PlacementCommand::RECOMMISSION);
    return read_id("/nodes/", "node");
  }
  if (path.starts_with("/shards/")) {
    command->set_kind(PlacementCommand::MOVE);
    if (path.ends_with("/split")) command->set_kind(PlacementCommand::SPLIT);
    if (path.ends_with("/merge")) command->set_kind(PlacementCommand::MERGE);
    if (path.ends_with("/recover")) {
      command->set_kind(request.method == "POST" ? PlacementCommand::RECOVER
                                                 : PlacementCommand::LAST_RECOVERY);
    }
    return read_id("/shards/", "shard");
  }
  if (path.starts_with("/balance/moves/")) {
    command->set_kind(PlacementCommand::CANCEL);
    return read_id("/balance/moves/", "move");
  }
  if (path == "/partitioner/change") return DecodeRepartition(request, command);
  if (path == "/cluster/grow") command->set_kind(PlacementCommand::GROW);
  if (path == "/nodes") command->set_kind(PlacementCommand::NODES);
  if (path == "/balance") command->set_kind(PlacementCommand::BALANCE);
  if (path == "/balance/pause") command->set_kind(PlacementCommand::PAUSE);
  if (path == "/balance/resume") command->set_kind(PlacementCommand::RESUME);
  return OkStatus();
}

Status DecodePlacementField(const std::string& name, const std::string& value,
                            PlacementCommand* command) {
  const PlacementCommand::Kind kind = command->kind();
  if (name == "kind" && (kind == PlacementCommand::PAUSE || kind == PlacementCommand::RESUME)) {
    command->add_reasons(value);
  } else if (name == "dry-run" &&
             (kind == PlacementCommand::DECOMMISSION || kind == PlacementCommand::RECOVER ||
              DryRunKindOf(kind) != kind)) {
    QR_ASSIGN_OR_RETURN(const bool dry_run, ParseTrueOrFalse(name, value));
    command->set_dry_run(dry_run);
  } else if (name == "empty" && kind == PlacementCommand::RECOVER) {
    QR_ASSIGN_OR_RETURN(const bool empty, ParseTrueOrFalse(name, value));
    command->set_empty(empty);
  } else if (name == "replicas" && kind == PlacementCommand::GROW) {
    QR_ASSIGN_OR_RETURN(const uint64_t replicas, ParsePositive(name, value));
    command->set_replicas(replicas);
  } else if ((name == "from" || name == "to") && kind == PlacementCommand::MOVE) {
    QR_ASSIGN_OR_RETURN(const uint64_t node, ParsePositive(name, value));
    name == "from" ? command->set_from(node) : command->set_to(node);
  } else if (name == "shards" && kind == PlacementCommand::REPARTITION) {
    QR_ASSIGN_OR_RETURN(const uint64_t shards, ParsePositive(name, value));
    command->set_shards(shards);
  } else if (name == "at" && kind == PlacementCommand::SPLIT) {
    QR_ASSIGN_OR_RETURN(const uint64_t bucket, ParsePositive(name, value));
    command->set_at(bucket);
  } else if (name == "with" && kind == PlacementCommand::MERGE) {
    QR_ASSIGN_OR_RETURN(const uint64_t shard, ParsePositive(name, value));
    command->set_with(shard);
  } else if (name == "with" && kind == PlacementCommand::DECOMMISSION) {
    QR_ASSIGN_OR_RETURN(const uint64_t node, ParsePositive(name, value));
    command->add_further_nodes(node);
  } else {
    return InvalidArgument("this path takes no parameter '", name, "': see /openapi.json");
  }
  return OkStatus();
}

StatusOr<PlacementCommand> DecodePlacementCommand(const http::Request& request) {
  PlacementCommand command;
  QR_RETURN_IF_ERROR(DecodePlacementPath(request, &command));
  QR_ASSIGN_OR_RETURN(const sparql::FormFields fields, sparql::DecodeForm(request.query));
  std::set<std::string_view> named;
  for (const auto& [name, value] : fields) {
    QR_RETURN_IF_ERROR(DecodePlacementField(name, value, &command));
    const bool is_list =
        name == "kind" || (name == "with" && command.kind() == PlacementCommand::DECOMMISSION);
    if (!is_list && !named.insert(name).second)
      return InvalidArgument("the parameter '", name, "' is given twice");
  }
  if (command.kind() == PlacementCommand::GROW && command.replicas() == 0)
    return InvalidArgument("replicas=N is missing: say how many nodes are to hold each shard");
  if (command.kind() == PlacementCommand::MOVE && (command.from() == 0 || command.to() == 0))
    return InvalidArgument("a move needs from=NODE and to=NODE");
  if (command.kind() == PlacementCommand::MERGE && command.with() == 0)
    return InvalidArgument("a merge needs with=SHARD, which names the other shard");
  if (command.dry_run()) command.set_kind(DryRunKindOf(command.kind()));
  return command;
}

}  // namespace

void PlacementHandler::Command(http::Request request, http::ResponseWriter writer) {
  std::string accept = AcceptOf(request);
  auto command = DecodePlacementCommand(request);
  if (!command.ok()) return RespondError(writer, command.status(), accept);
  parts_.tasks.Spawn(Run(*std::move(command), std::move(accept), std::move(writer)));
}

Task<void> PlacementHandler::Run(PlacementCommand command, std::string accept,
                                 http::ResponseWriter writer) {
  const MonotonicTime deadline = parts_.env.clock().Now() + parts_.leader_timeout;
  StatusOr<std::string> answer = co_await parts_.placement.Run(std::move(command), deadline);
  if (!answer.ok()) co_return RespondError(writer, answer.status(), accept);
  RespondJson(writer, *std::move(answer));
}

}  // namespace quadraft::node

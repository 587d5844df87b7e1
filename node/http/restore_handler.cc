#include "node/http/restore_handler.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "core/rdf/chars.h"
#include "node/api/responses.h"
#include "node/auth/access.h"
#include "node/backup/restore_batches.h"
#include "node/base/errors.h"
#include "node/base/json.h"
#include "node/base/service.h"
#include "node/shard/write_set_shard.h"
#include "sparql/protocol/form.h"

namespace quadraft::node {
namespace {

constexpr size_t kContentDigestDigits = 32;

struct RestoreStep {
  std::string name;
  RestoredContent content;
};

StatusOr<RestoreStep> DecodeRestoreStep(std::string_view query) {
  QR_ASSIGN_OR_RETURN(const sparql::FormFields fields, sparql::DecodeForm(query));
  RestoreStep step;
  RestoredContent& content = step.content;
  for (const auto& [name, value] : fields) {
    if (name == "step") {
      step.name = value;
    } else if (name == "digest") {
      content.digest = value;
    } else if (name == "index" || name == "quads") {
      uint64_t* const number = name == "index" ? &content.index : &content.quads;
      if (!absl::SimpleAtoi(value, number) || *number > ClusterRestore::kIndexMax)
        return InvalidArgument(name, ": \"", value, "\" is not a number up to 2^56");
    } else {
      return InvalidArgument("unknown parameter ", name,
                             "; there are step, index, quads and digest");
    }
  }
  if (content.digest.size() != kContentDigestDigits ||
      !std::all_of(content.digest.begin(), content.digest.end(), rdf::IsHexDigit))
    return InvalidArgument("digest: give the backup's digest, which has 32 hexadecimal digits");
  return step;
}

StatusOr<std::vector<std::string>> DivideByShard(std::string writes, const ShardMap& map) {
  std::vector<std::string> parts;
  if (OnlyPositionOf(writes, map)) {
    parts.push_back(std::move(writes));
    return parts;
  }
  RestoreBatches batches(map);
  QR_RETURN_IF_ERROR(batches.AddWrites(writes));
  batches.EndStream();
  for (RestoreBatches::Batch& batch : batches.TakeReady()) parts.push_back(std::move(batch.writes));
  return parts;
}

// The quads are written as updates of the user. A user who cannot write them must not close the
// cluster.
Status CheckMayRestore(Access& access, const PrincipalPtr& by) {
  if (by != nullptr && by->proof == kFirstAdminProof) {
    return FailedPrecondition(
        "nothing was done: the first admin's token cannot write data, so it cannot restore a "
        "backup; make an admin with it (`quadraft user add NAME --role admin`), and restore as "
        "that user");
  }
  return access.Check(by, auth::kWriteData);
}

}  // namespace

void RestoreHandler::RestorePage(http::Request request, http::ResponseWriter writer) {
  parts_.cluster.tasks.Spawn(Answer(std::move(request), std::move(writer)));
}

Task<void> RestoreHandler::Answer(http::Request request, http::ResponseWriter writer) {
  StatusOr<std::string> body = co_await TakeStep(request, writer);
  if (!body.ok()) co_return RespondError(writer, body.status(), AcceptOf(request));
  if (body->empty()) co_return SendResponse(writer, http::Response{.status = 204});
  RespondJson(writer, *std::move(body));
}

Task<StatusOr<std::string>> RestoreHandler::TakeStep(http::Request& request,
                                                     http::ResponseWriter& writer) {
  if (request.method == "DELETE") {
    QR_CO_RETURN_IF_ERROR(co_await restore_.Cancel());
    co_return std::string();
  }
  QR_CO_ASSIGN_OR_RETURN(const RestoreStep step, DecodeRestoreStep(request.query));
  if (step.name == "begin") {
    QR_CO_RETURN_IF_ERROR(CheckMayRestore(parts_.access, request.by));
    co_return co_await Begin(step.content);
  }
  Status done;
  if (step.name == "quads") {
    done = co_await WriteQuads(step.content, request, writer);
  } else if (step.name == "verify") {
    done = co_await restore_.Verify(step.content);
  } else if (step.name == "sessions") {
    done = co_await restore_.ImportSessions(step.content, std::move(request.body));
  } else if (step.name == "finish") {
    done = co_await restore_.Finish(step.content, std::move(request.body));
  } else {
    done = InvalidArgument("step: \"", step.name,
                           "\" is none of begin, quads, verify, sessions and finish");
  }
  QR_CO_RETURN_IF_ERROR(done);
  co_return std::string();
}

Task<StatusOr<std::string>> RestoreHandler::Begin(RestoredContent content) {
  QR_CO_ASSIGN_OR_RETURN(const bool verified, co_await restore_.Begin(std::move(content)));
  std::string begins;
  for (const Shards::Part& part : parts_.cluster.shards.all())
    StrAppend(&begins, begins.empty() ? "" : ", ", part.buckets.begin);
  JsonObject answer;
  answer.AddRaw("first_buckets", StrCat("[", begins, "]"));
  answer.AddRaw("partitioner", EncodePartitionPlan(parts_.cluster.shards.partitioner().plan()));
  answer.AddRaw("verified", verified ? "true" : "false");
  co_return answer.Text();
}

// The client has divided the quads by the shards that it was told of, which may have split since.
Task<Status> RestoreHandler::WriteQuads(RestoredContent content, http::Request& request,
                                        http::ResponseWriter& writer) {
  QR_CO_RETURN_IF_ERROR(co_await restore_.CheckTakesQuads(std::move(content)));
  // The worker shares this, because it may still run when this frame is destroyed.
  const auto batches = std::make_shared<StatusOr<std::vector<std::string>>>();
  const size_t bytes = request.body.size();
  Closure divide = [batches, writes = std::move(request.body),
                    map = parts_.cluster.shards.map()]() mutable {
    *batches = DivideByShard(std::move(writes), map);
  };
  Env& env = parts_.cluster.env;
  co_await RunOverWriteSets(env.executor(), bytes, std::move(divide));
  if (!batches->ok() || (*batches)->empty())
    co_return InvalidArgument("the body must be a write set with at least one quad");
  const std::function<bool()> gone = [&writer] { return writer.client_gone(); };
  const MonotonicTime deadline = env.clock().Now() + ClusterRestore::kStepTimeout;
  uint64_t rows = 0;
  for (std::string& writes : **batches) {
    proto::MutationRequest mutation;
    mutation.set_write_set(std::move(writes));
    mutation.set_restores(parts_.cluster.shards.system().formats() >= kFormatsWithApplications);
    if (request.by != nullptr) EncodeBy(*request.by, request.client, mutation.mutable_by());
    QR_CO_ASSIGN_OR_RETURN(
        const proto::MutationResponse written,
        co_await parts_.mutations.Run(std::move(mutation), deadline, parts_.leader_timeout, gone));
    rows += written.inserted() + written.deleted();
    writer.notes().rows = rows;
    writer.notes().log_index = written.log_index();
  }
  co_return OkStatus();
}

}  // namespace quadraft::node

// Applies an RDF Patch as one update, for PATCH /store and at Fuseki's paths.
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "core/rdf/patch.h"
#include "node/history/patch_writes.h"
#include "node/http/handlers.h"
#include "node/http/update_handler.h"
#include "node/shard/session_http.h"
#include "node/shard/session_place.h"
#include "sparql/own_limit.h"

namespace quadraft::node {
namespace {

// An audit record names no more graphs than this. With more, it says that any may be affected.
constexpr size_t kAuditedPatchGraphsMax = 64;

// The body of a PATCH, which a worker reads.
struct PatchBody {
  Status Read(const rdf::ReadLimits& limits) {
    fingerprint = Fingerprint64(text, fingerprint);
    QR_ASSIGN_OR_RETURN(write_set, EncodedWritesOfPatch(std::exchange(text, {}), limits, vendor));
    QR_ASSIGN_OR_RETURN(const txn::WriteSetParts parts, txn::ParseWriteSet(write_set));
    std::set<uint32_t> seen;
    for (const auto* quads : {&parts.deletes, &parts.inserts}) {
      for (const txn::WriteSetParts::Numbers& quad : *quads) {
        if (graphs.size() > kAuditedPatchGraphsMax || !seen.insert(quad[3]).second) continue;
        QR_ASSIGN_OR_RETURN(rdf::Term graph, rdf::DecodeTerm(parts.terms[quad[3]]));
        graphs.insert(std::move(graph.value));
      }
    }
    if (graphs.size() > kAuditedPatchGraphsMax) graphs.clear();
    return OkStatus();
  }

  std::string text;
  sparql::Vendor vendor = sparql::Vendor::kNone;
  // A session refuses a sequence number that comes again with another fingerprint.
  uint64_t fingerprint = 0;
  Status status;
  std::string write_set;
  std::set<std::string> graphs;
};

}  // namespace

HttpAnswer PatchGraphs(const Call& call) {
  http::Request& request = call.request;
  auto& updates = call.Get<UpdateHandler>();
  // /ds also admits users who may only read.
  if (request.path == "/ds")
    QR_CO_RETURN_IF_ERROR(co_await call.Get<Front>().authorizer.MayDo(auth::kWriteData, call.by()));
  const std::string_view type = http::Find(request.headers, "content-type");
  if (request.method == "PATCH" && request.body.empty() && type.empty()) {
    // Released programs answer with 405, whose Allow tells a client the path's methods.
    const std::string allow = AllowOf(*call.node.api.Find(request.path).path);
    co_return sparql::WithAdvice(sparql::MethodNotAllowed("PATCH without a body", allow),
                                 "Send a patch of the type application/rdf-patch.");
  }
  if (sparql::MediaTypeOf(type) != rdf::kPatchMediaType || !sparql::CharsetIsUtf8(type))
    co_return sparql::UnsupportedMediaType(type, StrCat(rdf::kPatchMediaType, " in UTF-8"));
  QR_CO_ASSIGN_OR_RETURN(const sparql::RequestOptions options, sparql::DecodePatchOptions(request));
  QR_CO_ASSIGN_OR_RETURN(const auto conditions, sparql::DecodePreconditions(request));
  QR_CO_ASSIGN_OR_RETURN(auto session, DecodeSessionHeaders(request.headers));
  if (session) SetPlaceFromText(request.body, &*session);
  const UpdateTime time = updates.TimeOf(options, request.body.size(), /*evaluated=*/false);
  const auto body = std::make_shared<PatchBody>();
  body->text = std::move(request.body);
  if (request.path != sparql::kGraphStorePath) body->vendor = sparql::Vendor::kFuseki;
  body->fingerprint = Fingerprint64(StrCat("patch if ", FingerprintOf(conditions)));
  Closure read = [body, limits = BodyLimits(call.node.env.clock(), call.Get<Front>().settings,
                                            time.deadline)] {
    body->status = sparql::AsOwnLimit(body->Read(limits));
  };
  co_await RunOffloaded(call.node.env.executor(), std::move(read));
  QR_CO_RETURN_IF_ERROR(body->status);
  if (call.Get<Front>().audit != nullptr)
    call.notes().graphs.assign(body->graphs.begin(), body->graphs.end());

  proto::MutationRequest mutation;
  mutation.set_write_set(std::move(body->write_set));
  if (session) {
    *mutation.mutable_session() = *session;
    mutation.mutable_session()->set_fingerprint(body->fingerprint);
  }
  if (request.by != nullptr) EncodeBy(*request.by, request.client, mutation.mutable_by());
  if (!conditions.empty()) *mutation.mutable_condition() = ConditionOf(conditions, std::nullopt);
  std::string accept = AcceptOf(request);
  http::ResponseWriter writer = call.TakeWriter();
  if (options.dry_run) {
    const std::string_view no_warning;
    co_await updates.Preview(std::move(mutation), request.by, time.deadline, std::move(accept),
                             no_warning, std::move(writer));
  } else {
    Success with_counts;
    co_await updates.Mutate(std::move(mutation), time, std::move(accept), std::move(with_counts),
                            std::move(writer));
  }
  co_return Streamed();
}

}  // namespace quadraft::node

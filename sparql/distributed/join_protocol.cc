#include "sparql/distributed/join_protocol.h"

#include <algorithm>
#include <utility>

#include "sparql/algebra/walk.h"
#include "store/read/dictionary_version.h"

namespace quadraft::sparql {
namespace {

// The questions for a ShardReader begin with lower numbers.
constexpr char kStepRequestMark = 3, kPagesRequestMark = 4;

void PutNumbers(std::string* out, std::initializer_list<uint64_t> numbers) {
  for (const uint64_t number : numbers) PutVarint(out, number);
}

void PutNumberList(std::string* out, const std::vector<uint64_t>& numbers) {
  PutVarint(out, numbers.size());
  for (const uint64_t number : numbers) PutVarint(out, number);
}

std::vector<uint64_t> GetNumberList(FieldReader* in) {
  return in->List([in] { return in->Number(); });
}

PagesRequest GetPagesRequest(FieldReader* in) {
  in->Require(in->Number() == kPagesRequestMark);
  PagesRequest request{.step = in->Number(), .first_page = in->Number()};
  if (const uint64_t number = in->Number(kJoinSitesMax)) request.partition = number - 1;
  return request;
}

RowRouting GetRouting(FieldReader* in) {
  RowRouting routing{.partitions = in->Number(kJoinSitesMax), .family = in->Number(UINT32_MAX)};
  in->Require(routing.partitions > 0);
  routing.key_columns = GetNumberList(in);
  routing.owners =
      in->List([&] { return RowRouting::Owner{in->Number(), in->Number(routing.partitions - 1)}; });
  in->Require(routing.owners.empty() ||
              (routing.key_columns.size() == 1 && routing.owners.front().first_bucket == 0 &&
               std::ranges::is_sorted(routing.owners, {}, &RowRouting::Owner::first_bucket)));
  return routing;
}

Status MalformedJoinMessage(std::string_view bytes) {
  return DataLoss("a message of ", bytes.size(), " bytes for a distributed join is malformed");
}

}  // namespace

bool IsPagesRequest(std::string_view bytes) { return bytes.starts_with(kPagesRequestMark); }

std::string EncodePagesRequest(const PagesRequest& request) {
  std::string out(1, kPagesRequestMark);
  PutNumbers(&out,
             {request.step, request.first_page, request.partition ? *request.partition + 1 : 0});
  if (!request.ids.empty()) PutVarint(&out, request.ids.size());
  for (uint64_t last = 0; const TermId id : request.ids)
    PutVarint(&out, id.value() - std::exchange(last, id.value()));
  return out;
}

StatusOr<PagesRequest> DecodePagesRequest(std::string_view bytes) {
  FieldReader in(bytes);
  PagesRequest request = GetPagesRequest(&in);
  if (!in.ended()) {
    request.ids = in.List([&in, last = uint64_t{0}]() mutable {
      const TermId id(last += in.Number());
      in.Require(store::IsDictionaryId(id));
      return id;
    });
  }
  if (!in.ended()) return MalformedJoinMessage(bytes);
  return request;
}

std::string EncodeStepRequest(const StepRequest& request) {
  std::string out(1, kStepRequestMark);
  PutNumbers(&out,
             {request.sequence, static_cast<uint64_t>(request.action), request.step,
              request.drops_output ? 1u : 0u, request.pause_bytes, request.works_ahead ? 1u : 0u,
              request.site, request.rows_max, request.collects ? 1u : 0u});
  PutNumberList(&out, request.late_columns);
  PutNumberList(&out, request.tickets);
  PutLengthPrefixed(&out, request.fragment_request);
  PutNumberList(&out, request.kept_steps);
  PutNumbers(&out, {request.routing.partitions, request.routing.family});
  PutNumberList(&out, request.routing.key_columns);
  PutVarint(&out, request.routing.owners.size());
  for (const auto& owner : request.routing.owners)
    PutNumbers(&out, {owner.first_bucket, owner.partition});
  PutVarint(&out, request.inputs.size());
  for (const StepInput& input : request.inputs) {
    PutVarint(&out, input.position);
    out += EncodePagesRequest(input.request);
    PutVarint(&out, input.sources.size());
    for (const auto& source : input.sources) PutNumbers(&out, {source.node, source.rows});
    PutLengthPrefixed(&out, input.pages);
  }
  // Programs before wire version 17 expect the end here.
  if (request.routing.by_ids) PutVarint(&out, 1);
  return out;
}

StatusOr<StepRequest> DecodeStepRequest(std::string_view bytes) {
  FieldReader in(bytes);
  in.Require(in.Number() == kStepRequestMark);
  using Action = StepRequest::Action;
  StepRequest request{
      .sequence = in.Number(),
      .action = static_cast<Action>(in.Number(static_cast<uint64_t>(Action::kTexts))),
      .step = in.Number(),
      .drops_output = in.Flag(),
      .pause_bytes = in.Number(),
      .works_ahead = in.Flag(),
      .site = in.Number(kJoinSitesMax - 1),
      .rows_max = in.Number(),
      .collects = in.Flag()};
  request.late_columns = GetNumberList(&in);
  request.tickets = GetNumberList(&in);
  request.fragment_request = in.Bytes();
  request.kept_steps = GetNumberList(&in);
  request.routing = GetRouting(&in);
  const auto source = [&in] { return StepInput::Source{in.Number(), in.Number()}; };
  request.inputs = in.List([&] {
    return StepInput{in.Number(), GetPagesRequest(&in), in.List(source), std::string(in.Bytes())};
  });
  request.routing.by_ids = !in.ended() && in.Flag();
  if (!in.ended()) return MalformedJoinMessage(bytes);
  return request;
}

std::string EncodeStepReply(const StepReply& reply) {
  std::string out;
  PutNumberList(&out, reply.rows);
  PutNumbers(&out, {reply.bytes, reply.fetched_rows, reply.fetched_bytes});
  PutLengthPrefixed(&out, reply.pages);
  PutVarint(&out, reply.paused ? 1 : 0);
  return out;
}

StatusOr<StepReply> DecodeStepReply(std::string_view bytes) {
  FieldReader in(bytes);
  StepReply reply{GetNumberList(&in),      in.Number(), in.Number(), in.Number(),
                  std::string(in.Bytes()), in.Flag()};
  if (!in.ended()) return MalformedJoinMessage(bytes);
  return reply;
}

std::vector<Pattern*> ValuesIn(Pattern* pattern) {
  std::vector<Pattern*> found;
  AnyPattern(*pattern, [&found](const Pattern& part) {
    if (part.kind == PatternKind::kValues) found.push_back(const_cast<Pattern*>(&part));
    return false;
  });
  return found;
}

}  // namespace quadraft::sparql

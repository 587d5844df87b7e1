#include "sparql/fragment/protocol.h"

#include <algorithm>

#include "absl/strings/cord.h"
#include "sparql/fragment/pattern_codec.h"

namespace quadraft::sparql {
namespace {

// The other questions begin with their grants, and so with 0 or 1.
constexpr char kFragmentRequestMark = 2;
// Longer times are cut to this, so that no sum overflows.
constexpr Duration kEncodedTimeMax = seconds(365 * 86'400);

void PutVersion(std::string* out, const std::optional<Hash128>& version) {
  PutVarint(out, version ? 1 : 0);
  if (!version) return;
  PutVarint(out, version->high);
  PutVarint(out, version->low);
}

std::optional<Hash128> GetVersion(FieldReader* in) {
  if (!in->Flag()) return std::nullopt;
  return Hash128{in->Number(), in->Number()};
}

void PutTime(std::string* out, Duration time) {
  PutVarint(out, std::clamp(time, Duration(0), kEncodedTimeMax).count());
}

Duration GetTime(FieldReader* in) { return Duration(in->Number(kEncodedTimeMax.count())); }

// The payloads have the HTTP status and the advice. Abseil visits them in no fixed order.
void PutError(std::string* out, const Status& error) {
  PutVarint(out, static_cast<uint64_t>(error.code()));
  PutLengthPrefixed(out, Message(error));
  std::vector<std::pair<std::string, std::string>> payloads;
  error.ForEachPayload([&payloads](absl::string_view name, const absl::Cord& value) {
    payloads.emplace_back(name, value);
  });
  std::ranges::sort(payloads);
  PutVarint(out, payloads.size());
  for (const auto& [name, value] : payloads) {
    PutLengthPrefixed(out, name);
    PutLengthPrefixed(out, value);
  }
}

Status GetError(FieldReader* in) {
  const absl::StatusCode code = in->Choice(absl::StatusCode::kUnauthenticated);
  Status error(code, Absl(in->Bytes()));
  in->Require(!error.ok());
  for (size_t left = in->Length(); left > 0 && in->ok(); --left) {
    const std::string_view name = in->Bytes();
    error.SetPayload(Absl(name), absl::Cord(Absl(in->Bytes())));
  }
  return error;
}

}  // namespace

std::string EncodeFragment(const Fragment& fragment) {
  std::string out;
  PutVarint(&out, fragment.variables.size());
  for (const std::string& name : fragment.variables) PutLengthPrefixed(&out, name);
  PutTerms(&out, fragment.dataset.default_graphs);
  PutTerms(&out, fragment.dataset.named_graphs);
  for (const bool flag :
       {fragment.dataset.set, fragment.dataset.union_default_graph, fragment.estimates})
    PutVarint(&out, flag ? 1 : 0);
  PutGrants(&out, fragment.grants);
  const bool calls_now = PutPattern(&out, *fragment.pattern);
  PutVarint(&out, calls_now ? fragment.now.unix_us : 0);
  PutVariables(&out, fragment.columns);
  PutVarint(&out, fragment.key_column ? *fragment.key_column + 1 : 0);
  PutVarint(&out, fragment.filters.size());
  for (const KeyFilter& filter : fragment.filters) {
    PutVarint(&out, filter.column);
    PutLengthPrefixed(&out, filter.bits);
  }
  PutVarint(&out, fragment.links.size());
  for (const std::vector<Var>& links : fragment.links) PutVariables(&out, links);
  // Nodes before wire version 17 refuse this field.
  if (fragment.follows_edges) PutVarint(&out, 1);
  return out;
}

StatusOr<Fragment> DecodeFragment(std::string_view bytes) {
  FieldReader in(bytes);
  Fragment fragment;
  fragment.variables = in.List([&in] { return std::string(in.Bytes()); });
  fragment.dataset = {in.Terms(), in.Terms(), in.Flag(), in.Flag()};
  fragment.estimates = in.Flag();
  fragment.grants = in.Grants();
  fragment.pattern = GetPattern(&in, fragment.variables.size());
  fragment.now.unix_us = static_cast<int64_t>(in.Number());
  fragment.columns = GetVariables(&in, fragment.variables.size());
  if (const uint64_t number = in.Number(fragment.columns.size())) fragment.key_column = number - 1;
  fragment.filters = in.List([&] {
    KeyFilter filter{in.Number(), std::string(in.Bytes())};
    in.Require(filter.column < fragment.columns.size() &&
               filter.bits.size() >= KeyFilter::kBytesMin);
    return filter;
  });
  fragment.links = in.List([&] { return GetVariables(&in, fragment.variables.size()); });
  if (!in.ended()) {
    fragment.follows_edges = in.Flag();
    in.Require(fragment.follows_edges && fragment.columns.size() == 2 && fragment.key_column == 0);
  }
  if (!in.ended()) return DataLoss("a fragment of ", bytes.size(), " bytes is malformed");
  return fragment;
}

bool IsFragmentRequest(std::string_view bytes) { return bytes.starts_with(kFragmentRequestMark); }

std::string EncodeFragmentRequest(const FragmentRequest& request) {
  std::string out(1, kFragmentRequestMark);
  PutVarint(&out, request.page);
  PutVarint(&out, request.run);
  if (request.page > 0) return out;
  PutLengthPrefixed(&out, request.fragment);
  PutLengthPrefixed(&out, request.keys);
  PutVersion(&out, request.cached_version);
  PutVarint(&out, request.timeout ? 1 : 0);
  if (request.timeout) PutTime(&out, *request.timeout);
  for (const uint64_t bytes :
       {request.memory_bytes_max, request.spill_bytes_max, request.page_bytes})
    PutVarint(&out, bytes);
  PutVarint(&out, request.eager ? 1 : 0);
  return out;
}

StatusOr<FragmentRequest> DecodeFragmentRequest(std::string_view bytes) {
  FieldReader in(bytes);
  in.Require(in.Number() == kFragmentRequestMark);
  FragmentRequest request{.page = in.Number(), .run = in.Number()};
  if (request.page == 0) {
    request.fragment = in.Bytes();
    request.keys = in.Bytes();
    request.cached_version = GetVersion(&in);
    if (in.Flag()) request.timeout = GetTime(&in);
    request.memory_bytes_max = in.Number();
    request.spill_bytes_max = in.Number();
    request.page_bytes = in.Number(kFragmentPageBytesMax);
    request.eager = in.Flag();
  }
  if (!in.ended() || request.page_bytes == 0)
    return DataLoss("a request of ", bytes.size(), " bytes for a fragment is malformed");
  return request;
}

std::string EncodeFragmentReply(const FragmentReply& reply) {
  std::string out;
  PutVarint(&out, static_cast<uint64_t>(reply.kind));
  PutVarint(&out, reply.run);
  PutVersion(&out, reply.version);
  PutTime(&out, reply.time);
  PutVarint(&out, reply.rows);
  PutLengthPrefixed(&out, reply.page);
  if (reply.kind == FragmentReply::Kind::kFailed) PutError(&out, reply.error);
  if (reply.skipped_geometry) PutVarint(&out, 1);
  return out;
}

StatusOr<FragmentReply> DecodeFragmentReply(std::string_view bytes) {
  FieldReader in(bytes);
  FragmentReply reply{.kind = in.Choice(FragmentReply::Kind::kFailed),
                      .run = in.Number(),
                      .version = GetVersion(&in),
                      .time = GetTime(&in),
                      .rows = in.Number(),
                      .page = std::string(in.Bytes())};
  if (reply.kind == FragmentReply::Kind::kFailed) reply.error = GetError(&in);
  if (!in.ended()) in.Require(reply.skipped_geometry = in.Flag());
  if (!in.ended())
    return DataLoss("a reply of ", bytes.size(), " bytes from a fragment is malformed");
  return reply;
}

}  // namespace quadraft::sparql

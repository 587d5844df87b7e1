#include "core/alerts/silence.h"

#include <utility>

#include "core/promql/parser.h"
#include "core/proto/alerts.pb.h"

namespace quadraft::alerts {

StatusOr<Silence> Silence::Make(std::string match, int64_t ends_ms, std::string by,
                                std::string comment) {
  if (match.size() + comment.size() > kSilenceBytesMax)
    return InvalidArgument("match and comment of a silence have at most ", kSilenceBytesMax,
                           " bytes");
  auto matchers = promql::ParseMatchers(match);
  if (!matchers.ok())
    return Annotate(matchers.status(), R"(match is written like {instance="node-2"})");
  if (matchers->empty())
    return InvalidArgument(R"(match names no label; {alertname=~".+"} silences everything)");
  return Silence{std::move(match), *std::move(matchers), ends_ms, std::move(by),
                 std::move(comment)};
}

std::string Silence::Encode() const {
  proto::Silence out;
  out.set_matchers(match);
  out.set_ends_ms(ends_ms);
  out.set_by(by);
  out.set_comment(comment);
  return out.SerializeAsString();
}

StatusOr<Silence> Silence::Decode(const std::string& bytes) {
  proto::Silence in;
  if (!in.ParseFromString(bytes)) return DataLoss("a silence cannot be decoded");
  return Make(in.matchers(), in.ends_ms(), in.by(), in.comment());
}

std::string_view SilenceOf(const Silences& silences, const promql::Labels& labels, int64_t now_ms) {
  for (const auto& [id, silence] : silences) {
    if (now_ms < silence.ends_ms && promql::Matches(silence.matchers, labels)) return id;
  }
  return {};
}

}  // namespace quadraft::alerts

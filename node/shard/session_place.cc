#include "node/shard/session_place.h"

#include <algorithm>
#include <initializer_list>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "core/base/sim_points.h"
#include "node/shard/sessions.h"

namespace quadraft::node {
namespace {

// This is enough for a prologue with several hundred prefixes.
constexpr size_t kScannedBytesMax = 32u << 10;
constexpr std::string_view kSpaces = " \t\r\n", kEndsOfWords = " \t\r\n<>{}()[];,\"'#";
constexpr std::string_view kTypeIri = "http://www.w3.org/1999/02/22-rdf-syntax-ns#type";

// Removes the next IRI in brackets, quoted text, word or punctuation mark from `in`.
std::string_view TakeToken(std::string_view* in) {
  const auto take = [in](size_t bytes) {
    const std::string_view token = in->substr(0, bytes);
    in->remove_prefix(token.size());
    return token;
  };
  take(in->find_first_not_of(kSpaces));
  while (in->starts_with('#')) {
    take(in->find_first_of("\r\n"));
    take(in->find_first_not_of(kSpaces));
  }
  if (in->empty()) return {};
  const char first = in->front();
  if (first != '<' && first != '"' && first != '\'')
    return take(std::max<size_t>(in->find_first_of(kEndsOfWords), 1));
  const size_t last = in->find(first == '<' ? '>' : first, 1);
  return take(last == std::string_view::npos ? last : last + 1);
}

bool IsAnyKeyword(std::string_view token, std::initializer_list<std::string_view> keywords) {
  return std::ranges::any_of(keywords, [token](std::string_view keyword) {
    return absl::EqualsIgnoreCase(Absl(token), Absl(keyword));
  });
}

// Each has the prefix with its colon, and the token of its IRI.
using DeclaredPrefixes = std::vector<std::pair<std::string_view, std::string_view>>;

// Returns an empty string unless the token stands for an absolute IRI.
std::string IriOfToken(std::string_view token, const DeclaredPrefixes& prefixes) {
  std::string_view local;
  if (!token.starts_with('<')) {
    const std::string_view prefix = token.substr(0, token.find(':') + 1);
    const auto declared = std::find_if(prefixes.rbegin(), prefixes.rend(),
                                       [prefix](const auto& one) { return one.first == prefix; });
    if (declared == prefixes.rend()) return {};
    local = token.substr(prefix.size());
    token = declared->second;
  }
  if (!token.starts_with('<') || !token.ends_with('>') || token.find(':') == token.npos) return {};
  return StrCat(token.substr(1, token.size() - 2), local);
}

}  // namespace

void SetPlaceFromText(std::string_view text, proto::SessionRequest* session) {
  if (!txn::IsEnrolled(IdOf(*session).index)) return;
  std::string_view in = text.substr(0, kScannedBytesMax);
  DeclaredPrefixes prefixes;
  for (std::string_view token = TakeToken(&in); !token.empty(); token = TakeToken(&in)) {
    if (IsAnyKeyword(token, {"PREFIX", "@prefix"})) {
      const std::string_view prefix = TakeToken(&in);
      prefixes.emplace_back(prefix, TakeToken(&in));
    } else if (IsAnyKeyword(token, {"BASE", "@base", "GRAPH", "WITH", "VERSION", "@version"})) {
      TakeToken(&in);
    } else if (IsAnyKeyword(token, {"H", "PA", "PD"})) {
      // A header or a prefix of a patch fills the rest of its line.
      in.remove_prefix(std::min(in.find('\n'), in.size()));
    } else if (token.find_first_of("<:?$[(") != token.npos) {
      const std::string_view next = TakeToken(&in);
      // The term was the name of a graph in TriG.
      if (next == "{") continue;
      session->set_place_subject(IriOfToken(token, prefixes));
      if (session->place_subject().empty()) return;
      session->set_place_predicate(next == "a" ? std::string(kTypeIri)
                                               : IriOfToken(next, prefixes));
      return;
    }
  }
}

uint32_t PlaceOf(const proto::SessionRequest& session, const Shards& shards) {
  using proto::SessionRequest;
  if (session.kind() == SessionRequest::RELEASE) return session.first_bucket();
  const bool of_update =
      session.kind() == SessionRequest::UPDATE || session.kind() == SessionRequest::ASK;
  if (!of_update || session.place_subject().empty()) return shards.HomeBucketOf(IdOf(session));
  return shards.partitioner().BucketOf(rdf::Term::Iri(session.place_subject()),
                                       rdf::Term::Iri(session.place_predicate()));
}

bool KeepsOutcome(ShardRef shard, const proto::SessionRequest& update, const Shards& shards) {
  // Two copies of an update may take different routes, if their nodes differ in the directory.
  return shards.enrols_sessions() && shards.OfBucket(PlaceOf(update, shards)).ref() == shard &&
         !SIM_MAYBE("session-update-as-transaction");
}

txn::SessionCommand UpdateCommandFor(const proto::SessionRequest& session, BucketRange buckets,
                                     const Shards& shards) {
  txn::SessionCommand command = Sessions::Decoded(session);
  const bool is_home = buckets.Contains(shards.HomeBucketOf(command.session));
  command.kind = is_home || !txn::IsEnrolled(command.session.index)
                     ? txn::SessionCommand::Kind::kUpdate
                     : txn::SessionCommand::Kind::kGuestUpdate;
  return command;
}

}  // namespace quadraft::node

#include "tools/cli/data/load_prefixes.h"

#include <utility>

#include "core/rdf/known_prefixes.h"
#include "net/http/percent.h"
#include "sparql/protocol/errors.h"
#include "tools/cli/data/load_reader.h"

namespace quadraft::cli {
namespace {

constexpr Duration kPrefixTimeout = seconds(15);
// A new cluster refuses prefixes until it has agreed on its formats, as does one during an upgrade.
constexpr Duration kFirstRecordWait = seconds(3), kFirstRecordPause = milliseconds(20);

}  // namespace

void LoadPrefixes::Note(const std::string& prefix, const std::string& space) {
  if (prefixes_.size() >= kLoadedPrefixesMax && !prefixes_.contains(prefix)) return;
  if (prefixes_.try_emplace(prefix, space).first->second != space) ambiguous_.insert(prefix);
}

std::vector<std::string> LoadPrefixes::Surprises() const {
  std::vector<std::string> warnings;
  for (const auto& [prefix, space] : prefixes_) {
    const std::string_view usual = rdf::ImpliedNamespace(prefix);
    if (ambiguous_.contains(prefix))
      warnings.push_back(StrCat("load: the files disagree on the prefix ",
                                http::PercentEncode(prefix), ":, so the first one counts"));
    if (!usual.empty() && usual != space)
      warnings.push_back(StrCat("load: the files redefine the prefix ", prefix,
                                ":, which otherwise means <", usual, "> in queries"));
  }
  return warnings;
}

Task<std::vector<std::string>> LoadPrefixes::Store(Env& env, std::vector<std::string> endpoints,
                                                   bool quiet) const {
  std::vector<std::string> warnings;
  if (prefixes_.empty()) co_return warnings;
  if (!quiet) warnings = Surprises();
  ClusterClient client(env, std::move(endpoints));
  const MonotonicTime give_up = env.clock().Now() + kFirstRecordWait;
  Status added = co_await AddPrefixes(client, prefixes_, kPrefixTimeout);
  while (sparql::HttpStatusFor(added) == 412 && env.clock().Now() < give_up) {
    co_await Sleep(env.executor(), kFirstRecordPause);
    added = co_await AddPrefixes(client, prefixes_, kPrefixTimeout);
  }
  if (added.ok() || (absl::IsAlreadyExists(added) && quiet)) co_return warnings;
  const std::string why = Message(added);
  warnings.push_back(StrCat("load: some prefixes were not stored (--no-prefixes skips them): ",
                            why.substr(0, why.find('\n'))));
  co_return warnings;
}

}  // namespace quadraft::cli

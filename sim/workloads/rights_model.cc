#include "sim/workloads/rights_model.h"

#include <algorithm>
#include <utility>

namespace quadraft::sim {
namespace {

uint8_t ActionsOf(std::string_view role) {
  if (role == "reader") return auth::kRead;
  if (role == "writer") return auth::kRead | auth::kInsert | auth::kDelete;
  return role == "admin" ? auth::kAllActions : 0;
}

bool Speaks(const auth::Grant& grant, auth::Action action, std::string_view graph) {
  if ((grant.actions & action) == 0) return false;
  switch (grant.scope) {
    case auth::Grant::Scope::kDataset:
      return true;
    case auth::Grant::Scope::kDefaultGraph:
      return graph.empty();
    case auth::Grant::Scope::kGraph:
      return graph == grant.iri;
    case auth::Grant::Scope::kPrefix:
      return !graph.empty() && graph.starts_with(grant.iri);
    case auth::Grant::Scope::kStoredIn:  // Only nodes make such a grant.
      break;
  }
  return false;
}

}  // namespace

bool HeldRights::May(auth::Action action, std::string_view graph) const {
  if (role == "gone") return false;
  bool allowed = (ActionsOf(role) & action) != 0;
  for (const auth::Grant& grant : grants) {
    if (!Speaks(grant, action, graph)) continue;
    if (!grant.purpose.empty() && grant.purpose != purpose) continue;
    if (grant.deny) return false;
    allowed = true;
  }
  return allowed;
}

void RightsOverTime::Begin(HeldRights after, Duration now) {
  eras_.push_back({std::move(after), now, Duration::max()});
}

void RightsOverTime::End(bool done, Duration now) {
  if (done) {
    eras_[eras_.size() - 2].until = now;
  } else {
    eras_.pop_back();
  }
}

void RightsOverTime::KeepLast(size_t count, Duration now) {
  for (size_t i = 0; i + count < eras_.size(); ++i) eras_[i].until = std::min(eras_[i].until, now);
}

bool RightsOverTime::Maybe(auth::Action action, std::string_view graph, Duration begin,
                           Duration end) const {
  return std::any_of(eras_.begin(), eras_.end(), [&](const Era& era) {
    return era.Touches(begin, end) && era.held.May(action, graph);
  });
}

bool RightsOverTime::Always(auth::Action action, std::string_view graph, Duration begin,
                            Duration end) const {
  return std::all_of(eras_.begin(), eras_.end(), [&](const Era& era) {
    return !era.Touches(begin, end) || era.held.May(action, graph);
  });
}

Duration RightsOverTime::LastMaybe(auth::Action action, std::string_view graph, Duration begin,
                                   Duration end) const {
  Duration last = begin;
  for (const Era& era : eras_) {
    if (era.Touches(begin, end) && era.held.May(action, graph))
      last = std::max(last, std::min(era.until, end));
  }
  return last;
}

}  // namespace quadraft::sim

#include "sim/everything/metadata_log.h"

#include <algorithm>

#include "core/auth/account.h"

namespace quadraft::sim::everything {
namespace {

// The workload's axioms have the same consequences under both regimes.
bool NamesInference(std::string_view record) {
  return record.ends_with("rdfs") || record.ends_with("owl2-rl");
}

bool TakePrefix(std::string_view prefix, std::string* name) {
  if (!name->starts_with(prefix)) return false;
  name->erase(0, prefix.size());
  return true;
}

Status ChangeAccount(txn::RecordChange change, Metadata* state) {
  const bool is_user = TakePrefix("user/", &change.name);
  if (!is_user && !TakePrefix("token/", &change.name)) return OkStatus();
  if (change.value) {
    QR_ASSIGN_OR_RETURN(const auth::Account account, auth::Account::Decode(*change.value));
    if (is_user) state->users[change.name] = account.grants;
    if (!is_user) state->tokens[change.name] = account.user;
  } else if (is_user) {
    state->users.erase(change.name);
    std::erase_if(state->tokens, [&](const auto& token) { return token.second == change.name; });
  } else {
    state->tokens.erase(change.name);
  }
  return OkStatus();
}

}  // namespace

bool Metadata::HasDatasetWithId(std::string_view id) const {
  return std::ranges::any_of(datasets, [id](const auto& one) { return one.second.id == id; });
}

std::string MetadataLog::NameOf(std::string_view id) const {
  for (const Metadata& state : states_) {
    for (const auto& [name, dataset] : state.datasets) {
      if (dataset.id == id) return name;
    }
  }
  return "";
}

Status MetadataLog::Take(const raft::Entry& entry) {
  const std::string payload = PayloadOf(entry).value_or("");
  if (!txn::IsRecordChanges(payload)) return OkStatus();
  QR_ASSIGN_OR_RETURN(const auto changes, txn::DecodeRecordChanges(payload));
  if (!records_.Apply(changes).ok()) return OkStatus();
  QR_RETURN_IF_ERROR(kinds_.CheckDeclared(records_));
  Metadata state{.users = now().users, .tokens = now().tokens};
  for (const txn::RecordChange& change : changes) QR_RETURN_IF_ERROR(ChangeAccount(change, &state));
  const std::string* const setting = records_.Find("setting/entailment");
  const bool cluster_infers = setting != nullptr && NamesInference(*setting);
  state.datasets["ds"].infers = cluster_infers;
  for (const auto& [record, value] : records_.records()) {
    for (const char* folder : {"saga/trigger/", "ledger/", "feed/"})
      state.follows_changes |= record.starts_with(folder);
    if (std::string name = record; TakePrefix("prefix/", &name)) state.prefixes["/" + name] = value;
    if (std::string key = record; TakePrefix("dataset/prefix/", &key)) state.prefixes[key] = value;
    // These sort by timestamp.
    if (std::string rest = record; TakePrefix("record-version/", &rest))
      state.above = Timestamp(std::stoull(rest));
    if (std::string name = record; TakePrefix("dataset/named/", &name)) {
      state.datasets[name] = {
          .id = value.substr(0, value.find(' ')),
          .infers = value.ends_with(' ') ? cluster_infers : NamesInference(value)};
    }
  }
  if (state != now()) states_.push_back(std::move(state));
  return OkStatus();
}

}  // namespace quadraft::sim::everything

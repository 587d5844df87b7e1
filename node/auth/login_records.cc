#include "node/auth/login_records.h"

#include <algorithm>
#include <utility>

#include "core/auth/secrets.h"
#include "core/proto/compliance.pb.h"

namespace quadraft::node {
namespace {

constexpr size_t kCredentialsMarkDigits = 16;

std::string LoginRecordName(std::string_view id) { return StrCat(auth::kLoginRecords, id); }

std::string EncodeLogin(const LoginRecord& login) {
  proto::BrowserLogin stored;
  stored.set_user(login.user);
  stored.set_proof(login.proof);
  stored.set_from(login.from);
  stored.set_agent(login.agent.substr(0, LoginRecords::kAgentBytesMax));
  stored.set_begun_s(login.begun);
  stored.set_ends_s(login.ends);
  stored.set_mark(login.mark);
  return stored.SerializeAsString();
}

LoginRecord DecodeLogin(std::string_view id, const std::string& bytes) {
  proto::BrowserLogin stored;
  if (!stored.ParseFromString(bytes)) stored.Clear();
  return {.id = std::string(id),
          .user = stored.user(),
          .proof = stored.proof(),
          .from = stored.from(),
          .agent = stored.agent(),
          .begun = stored.begun_s(),
          .ends = stored.ends_s(),
          .mark = stored.mark()};
}

}  // namespace

std::string CredentialsMarkOf(Access& access, std::string_view user) {
  const auth::Account* const account = access.Find(StrCat(auth::kUserRecords, user));
  if (account == nullptr) return {};
  return auth::Sha256Hex(StrCat(account->password, "\n", account->code_secret))
      .substr(0, kCredentialsMarkDigits);
}

std::vector<LoginRecord> LoginRecords::All() const {
  std::vector<LoginRecord> all;
  const txn::RecordTable::Records& records = accounts_.all().records();
  for (auto record = records.lower_bound(auth::kLoginRecords);
       record != records.end() && record->first.starts_with(auth::kLoginRecords); ++record) {
    const std::string_view name = record->first;
    all.push_back(DecodeLogin(name.substr(auth::kLoginRecords.size()), record->second));
  }
  std::ranges::stable_sort(all, {}, &LoginRecord::begun);
  return all;
}

bool LoginRecords::IsValid(const LoginRecord& login) const {
  if (env_.clock().WallNow().unix_us / 1'000'000 >= static_cast<int64_t>(login.ends)) return false;
  return login.proof != "password" || login.mark == CredentialsMarkOf(access_, login.user);
}

std::vector<LoginRecord> LoginRecords::List() const {
  std::vector<LoginRecord> logins = All();
  std::erase_if(logins, [this](const LoginRecord& login) { return !IsValid(login); });
  return logins;
}

std::optional<LoginRecord> LoginRecords::Find(std::string_view id) const {
  const std::string* const bytes = accounts_.all().Find(LoginRecordName(id));
  if (bytes == nullptr) return std::nullopt;
  return DecodeLogin(id, *bytes);
}

Task<Status> LoginRecords::Add(LoginRecord login, std::string replaces, MonotonicTime deadline) {
  const std::vector<LoginRecord> all = All();
  std::vector<txn::RecordChange> changes;
  size_t own = 1, expired = 0;
  // Only the clock decides on the logins of others, because this node's accounts may be behind.
  for (auto other = all.rbegin(); other != all.rend(); ++other) {
    const bool is_own = other->user == login.user;
    const bool removes = other->ends <= login.begun
                             ? ++expired <= kRemovalsMax
                             : other->id == replaces || (is_own && ++own > kPerUserMax);
    if (removes) changes.push_back({LoginRecordName(other->id), std::nullopt});
  }
  if (all.size() - changes.size() >= kTotalMax) {
    co_return ResourceExhausted("the cluster has ", kTotalMax,
                                " browser logins already; `quadraft user logins` lists them");
  }
  changes.push_back({LoginRecordName(login.id), EncodeLogin(login)});
  co_return co_await accounts_.metadata().Change(std::move(changes), deadline);
}

Task<Status> LoginRecords::Remove(std::string id, MonotonicTime deadline) {
  std::vector<txn::RecordChange> changes;
  changes.push_back({LoginRecordName(id), std::nullopt});
  co_return co_await accounts_.metadata().Change(std::move(changes), deadline);
}

}  // namespace quadraft::node

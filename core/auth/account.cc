#include "core/auth/account.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

namespace quadraft::auth {
namespace {

using nlohmann::json;

std::vector<std::string> TakeTexts(json* object, const char* name) {
  std::vector<std::string> texts;
  const auto found = object->find(name);
  if (found == object->end()) return texts;
  for (const json& text : *found) {
    if (text.is_string()) texts.push_back(text.get<std::string>());
  }
  object->erase(found);
  return texts;
}

std::string TakeText(json* object, const char* name) {
  const auto found = object->find(name);
  if (found == object->end() || !found->is_string()) return {};
  std::string text = found->get<std::string>();
  object->erase(found);
  return text;
}

Status CheckNameLength(std::string_view name) {
  if (name.empty()) return InvalidArgument("the name is missing");
  if (name.size() <= kNameBytesMax) return OkStatus();
  return InvalidArgument("a name has at most ", kNameBytesMax, " bytes, and this one has ",
                         name.size());
}

}  // namespace

std::string Account::Encode() const {
  json object = others.empty() ? json::object() : json::parse(others, nullptr, false);
  object["role"] = role;
  const auto add = [&object](const char* name, const auto& value) {
    if (!value.empty()) object[name] = value;
  };
  std::vector<std::string> texts, limited;
  for (Grant grant : grants) {
    if (grant.IsLimited()) limited.push_back(grant.Text());
    if (grant.deny) grant.until = 0;
    if (!grant.IsLimited()) texts.push_back(grant.Text());
  }
  add("grants", texts);
  add(kLimitedGrants, limited);
  add("groups", groups);
  add("password", password);
  add("code_secret", code_secret);
  if (code_step != 0) object["code_step"] = code_step;
  add("hash", hash);
  add("user", user);
  if (ends != 0) object["ends"] = ends;
  return object.dump(-1, ' ', false, json::error_handler_t::replace);
}

StatusOr<Account> Account::Decode(std::string_view text) {
  json object = json::parse(text, nullptr, /*allow_exceptions=*/false);
  if (!object.is_object()) return DataLoss("an account is not a JSON object");
  Account account;
  account.role = TakeText(&object, "role");
  for (const std::string& grant : TakeTexts(&object, "grants")) {
    QR_ASSIGN_OR_RETURN(account.grants.emplace_back(), Grant::Parse(grant));
  }
  for (const std::string& limited : TakeTexts(&object, kLimitedGrants)) {
    QR_ASSIGN_OR_RETURN(Grant grant, Grant::Parse(limited));
    std::erase_if(account.grants, [&grant](const Grant& plain) {
      return plain.deny && plain.SameButForEnd(grant);
    });
    account.grants.push_back(std::move(grant));
  }
  account.groups = TakeTexts(&object, "groups");
  account.password = TakeText(&object, "password");
  account.code_secret = TakeText(&object, "code_secret");
  if (const auto step = object.find("code_step");
      step != object.end() && step->is_number_integer()) {
    account.code_step = step->get<int64_t>();
    object.erase(step);
  }
  account.hash = TakeText(&object, "hash");
  account.user = TakeText(&object, "user");
  if (const auto ends = object.find("ends"); ends != object.end() && ends->is_number_unsigned()) {
    account.ends = ends->get<uint64_t>();
    object.erase(ends);
  }
  if (!object.empty()) account.others = object.dump();
  return account;
}

Status CheckName(std::string_view name) {
  QR_RETURN_IF_ERROR(CheckNameLength(name));
  // ':' ends the name in Basic credentials (RFC 7617), '/' a part of an address.
  const auto bad = std::find_if(name.begin(), name.end(), [](char c) {
    return static_cast<unsigned char>(c) <= ' ' || c == 0x7f || c == ':' || c == '/' || c == ',';
  });
  if (bad == name.end()) return OkStatus();
  return InvalidArgument("a name has no spaces, control characters, ':', ',' or '/'");
}

Status CheckGroupName(std::string_view name) {
  QR_RETURN_IF_ERROR(CheckNameLength(name));
  const bool has_control = std::any_of(name.begin(), name.end(), [](char c) {
    return static_cast<unsigned char>(c) < ' ' || c == 0x7f;
  });
  if (!has_control && name.front() != ' ' && name.back() != ' ') return OkStatus();
  return InvalidArgument("a group's name has no control characters, and no space at either end");
}

}  // namespace quadraft::auth

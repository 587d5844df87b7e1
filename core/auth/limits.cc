#include "core/auth/limits.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "core/base/strings.h"

namespace quadraft::auth {
namespace {

constexpr LimitField kFields[] = {
    {"queries", &Limits::queries, 1'000'000, "queries at once, on each node"},
    {"rows", &Limits::rows, uint64_t{1} << 53, "rows of one answer"},
    {"memory_mb", &Limits::memory_mb, uint64_t{1} << 30, "MB of memory that one query takes"},
    {"seconds", &Limits::seconds, 1'000'000'000, "seconds that one query takes"},
};

std::string NamesInWords() {
  std::string names;
  for (const LimitField& field : kFields) StrAppend(&names, names.empty() ? "" : ", ", field.name);
  return names;
}

}  // namespace

std::span<const LimitField> LimitFields() { return kFields; }

void Limits::Widen(const Limits& other) {
  for (const LimitField& field : kFields) {
    uint64_t& own = this->*field.value;
    const uint64_t its = other.*field.value;
    own = own == 0 || its == 0 ? 0 : std::max(own, its);
  }
}

void Limits::Narrow(const Limits& other) {
  for (const LimitField& field : kFields) {
    uint64_t& own = this->*field.value;
    const uint64_t its = other.*field.value;
    if (own == 0 || (its != 0 && its < own)) own = its;
  }
}

std::string Limits::Encode() const {
  nlohmann::ordered_json object = nlohmann::ordered_json::object();
  for (const LimitField& field : kFields) {
    if (this->*field.value != 0) object[std::string(field.name)] = this->*field.value;
  }
  return object.dump();
}

StatusOr<Limits> Limits::Decode(std::string_view text) {
  const auto object = nlohmann::json::parse(text, nullptr, /*allow_exceptions=*/false);
  if (!object.is_object()) return InvalidArgument("limits are a JSON object with ", NamesInWords());
  Limits limits;
  for (const auto& member : object.items()) {
    const std::string& name = member.key();
    const nlohmann::json& value = member.value();
    const auto* const field = std::find_if(std::begin(kFields), std::end(kFields),
                                           [&](const LimitField& one) { return one.name == name; });
    if (field == std::end(kFields))
      return InvalidArgument("'", name, "' is not a limit; the limits are ", NamesInWords());
    if (!value.is_number_unsigned() || value.get<uint64_t>() > field->max)
      return InvalidArgument(name, " is a whole number up to ", field->max, "; 0 is no limit");
    limits.*field->value = value.get<uint64_t>();
  }
  return limits;
}

}  // namespace quadraft::auth

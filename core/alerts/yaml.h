// A YAML document as a plain tree, with errors that name the line. The only user of yaml-cpp.
//
//   QR_ASSIGN_OR_RETURN(const Yaml file, Yaml::Parse(text));
//   QR_RETURN_IF_ERROR(file.CheckKeys({"groups"}));
//   QR_ASSIGN_OR_RETURN(const auto groups, file["groups"].List());
#ifndef QUADRAFT_CORE_ALERTS_YAML_H_
#define QUADRAFT_CORE_ALERTS_YAML_H_

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"

namespace quadraft::alerts {

inline constexpr size_t kYamlBytesMax = 4u << 20;

struct Yaml {
  enum class Kind : uint8_t { kAbsent, kText, kList, kMap };

  Kind kind = Kind::kAbsent;
  int line = 1;
  std::string key;  // Under which it stands in its map.
  std::string text;
  std::vector<Yaml> children;

  static StatusOr<Yaml> Parse(std::string_view text);

  bool absent() const { return kind == Kind::kAbsent; }
  // The result is absent when this is no map with that key.
  const Yaml& operator[](std::string_view name) const;

  // Each is InvalidArgument for another kind. What is absent counts as empty.
  StatusOr<std::string> Text() const;
  StatusOr<std::span<const Yaml>> List() const;
  StatusOr<std::span<const Yaml>> Map() const;
  StatusOr<int64_t> DurationMs(int64_t otherwise = 0) const;
  // The text under that key, which must not be empty.
  StatusOr<std::string> Required(std::string_view name) const;
  Status CheckKeys(const std::vector<std::string_view>& known) const;

  // InvalidArgument: "line 7: expr: why".
  Status Error(std::string_view why) const;
  template <typename T>
  StatusOr<T> Placed(StatusOr<T> result) const {
    if (!result.ok()) return Error(Message(result.status()));
    return result;
  }
};

}  // namespace quadraft::alerts

#endif  // QUADRAFT_CORE_ALERTS_YAML_H_

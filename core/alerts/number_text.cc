#include "core/alerts/number_text.h"

#include <charconv>
#include <cmath>
#include <initializer_list>

#include "absl/strings/str_format.h"

namespace quadraft::alerts {
namespace {

std::string FourDigits(double value) {
  return std::isfinite(value) ? absl::StrFormat("%.4g", value) : NumberText(value);
}

std::string Large(double value, double base, std::initializer_list<const char*> prefixes) {
  const char* taken = "";
  for (const char* const prefix : prefixes) {
    if (!std::isfinite(value) || std::fabs(value) < base) break;
    taken = prefix;
    value /= base;
  }
  return FourDigits(value) + taken;
}

std::string Small(double value) {
  const char* taken = "";
  for (const char* const prefix : {"m", "u", "n", "p", "f", "a", "z", "y"}) {
    if (value == 0 || std::fabs(value) >= 1) break;
    taken = prefix;
    value *= 1000;
  }
  return FourDigits(value) + taken;
}

}  // namespace

std::string NumberText(double value) {
  if (std::isnan(value)) return "NaN";
  if (std::isinf(value)) return value > 0 ? "+Inf" : "-Inf";
  const bool plain = value == 0 || (std::fabs(value) >= 1e-4 && std::fabs(value) < 1e6);
  char text[32];
  const auto format = plain ? std::chars_format::fixed : std::chars_format::scientific;
  return {text, std::to_chars(text, text + sizeof(text), value, format).ptr};
}

std::string Humanize(double value) {
  return std::fabs(value) < 1 ? Small(value)
                              : Large(value, 1000, {"k", "M", "G", "T", "P", "E", "Z", "Y"});
}

std::string Humanize1024(double value) {
  return Large(value, 1024, {"ki", "Mi", "Gi", "Ti", "Pi", "Ei", "Zi", "Yi"});
}

std::string HumanizeDuration(double seconds) {
  if (!std::isfinite(seconds)) return NumberText(seconds);
  const double whole = std::floor(std::fabs(seconds));
  if (whole < 60) return Small(seconds) + "s";
  std::string text = seconds < 0 ? "-" : "";
  if (whole >= 86'400) absl::StrAppendFormat(&text, "%.0fd ", std::floor(whole / 86'400));
  if (whole >= 3600)
    absl::StrAppendFormat(&text, "%.0fh ", std::floor(std::fmod(whole, 86'400) / 3600));
  return text + absl::StrFormat("%.0fm %.0fs", std::floor(std::fmod(whole, 3600) / 60),
                                std::fmod(whole, 60));
}

std::string HumanizePercentage(double ratio) { return FourDigits(ratio * 100) + "%"; }

}  // namespace quadraft::alerts

#include "tools/cli/keys/providers.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "core/keys/memory_key_provider.h"
#include "tools/cli/keys/command_provider.h"
#include "tools/cli/keys/secret_file.h"
#include "tools/cli/keys/transit_provider.h"

namespace quadraft::cli {
namespace {

bool IsKeyText(std::string_view text) {
  return text.size() == 2 * crypto::kKeyBytes && std::ranges::all_of(text, absl::ascii_isxdigit);
}

StatusOr<std::unique_ptr<keys::KeyProvider>> MakeFileProvider(const std::string& path,
                                                              const std::string& protected_folder) {
  if (IsKeyText(path)) return InvalidArgument("file: takes a path, and never the key itself");
  QR_ASSIGN_OR_RETURN(std::string digits, ReadSecretFile(path, protected_folder));
  const bool is_key = IsKeyText(digits);
  const crypto::Key master =
      is_key ? crypto::Key::FromSecret(absl::HexStringToBytes(digits)) : crypto::Key();
  crypto::Wipe(&digits);
  if (!is_key) {
    return InvalidArgument(path, " does not hold a key of 64 hexadecimal digits; ",
                           "`quadraft keys generate` prints a new one");
  }
  return std::unique_ptr<keys::KeyProvider>(
      std::make_unique<keys::MemoryKeyProvider>(StrCat("file:", path), master));
}

}  // namespace

StatusOr<std::unique_ptr<keys::KeyProvider>> MakeKeyProvider(std::string_view text,
                                                             const std::string& protected_folder) {
  const size_t colon = std::min(text.find(':'), text.size());
  const std::string_view kind = text.substr(0, colon);
  const std::string rest(text.substr(std::min(colon + 1, text.size())));
  if (!rest.empty()) {
    if (kind == "file") return MakeFileProvider(rest, protected_folder);
    if (kind == "command") return MakeCommandProvider(rest);
    if (kind == "pkcs11") return MakePkcs11Provider(rest, protected_folder);
    if (kind == "transit") return MakeTransitProvider(rest, protected_folder);
  }
  return InvalidArgument(
      "expected file:PATH, command:PROGRAM, pkcs11:URI or transit:URL, and never the key itself "
      "(docs/key-providers.md)");
}

std::string MasterKeyText(const crypto::Key& key) { return HexEncode(key.bytes()) + "\n"; }

}  // namespace quadraft::cli

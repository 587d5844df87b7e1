#include "tools/cli/keys/command_provider.h"

#include <sysexits.h>

#include <cstdlib>
#include <filesystem>
#include <memory>
#include <mutex>
#include <system_error>
#include <utility>

#include "absl/strings/ascii.h"
#include "net/env/subprocess.h"
#include "tools/cli/keys/attributes.h"
#include "tools/cli/keys/external_provider.h"
#include "tools/cli/keys/secret_file.h"

namespace quadraft::cli {
namespace {

// The shell ends with these codes if a line is malformed, or names no program that it can run.
constexpr int kShellSyntaxError = 2, kShellCannotRun = 126, kShellFindsNothing = 127;
constexpr std::string_view kPkcs11Program = "quadraft-pkcs11";
constexpr std::string_view kWrongPinAdvice =
    "; put the right PIN into the file that pin-source names";

// Appends the operation to the command's line, and `input` to the command's own. It sets
// `exit_code` if that is not null and the command has ended by itself.
StatusOr<std::string> RunKeyCommand(net::Command command, KeyOperation operation,
                                    const std::string& input, int* exit_code = nullptr) {
  command.command += operation == KeyOperation::kWrap ? " wrap" : " unwrap";
  StrAppend(&command.input, input, "\n");
  command.timeout = kProviderTimeout;
  command.output_bytes_max = keys::kWrappedBytesMax;
  StatusOr<net::CommandResult> result = net::RunCommand(command);
  crypto::Wipe(&command.input);
  if (absl::IsResourceExhausted(result.status())) return InvalidArgument(Message(result.status()));
  if (!result.ok()) return Unavailable(Message(result.status()));
  const int code = result->exit_code;
  if (exit_code != nullptr) *exit_code = code;
  if (code == 0) return std::move(result->output);
  const std::string errors = SafeErrorText(result->errors);
  const std::string why = StrCat("it ended with code ", code, errors.empty() ? "" : ": ", errors);
  if (code == EX_NOPERM) return keys::WrongKey(why);
  const bool is_malformed = code == kShellSyntaxError && errors.find("Syntax error") != errors.npos;
  if (code == EX_CONFIG || code == kShellCannotRun || code == kShellFindsNothing || is_malformed)
    return InvalidArgument(why);
  return Unavailable(why);
}

std::string Pkcs11ProgramPath() {
  const char* const named = std::getenv("QUADRAFT_PKCS11_PROGRAM");
  if (named != nullptr && *named != '\0') return named;
  std::error_code error;
  const std::filesystem::path self = std::filesystem::read_symlink("/proc/self/exe", error);
  const std::filesystem::path beside = self.parent_path() / kPkcs11Program;
  return !self.empty() && std::filesystem::exists(beside, error) ? beside.string()
                                                                 : std::string(kPkcs11Program);
}

StatusOr<std::string> ReadPin(const std::string& path, const std::string& protected_folder) {
  QR_ASSIGN_OR_RETURN(std::string pin, ReadSecretFile(path, protected_folder));
  if (pin.find('\n') != std::string::npos) return InvalidArgument(path, " has more than one line");
  return pin;
}

// Runs quadraft-pkcs11. A token locks itself after a few wrong PINs, so once it has refused one, it
// is asked again only when the file has another.
class Pkcs11Calls {
 public:
  Pkcs11Calls(net::Command command, std::string pin, std::string pin_file,
              std::string protected_folder)
      : command_(std::move(command)),
        pin_file_(std::move(pin_file)),
        protected_folder_(std::move(protected_folder)),
        pin_(std::move(pin)) {}

  StatusOr<std::string> Run(KeyOperation operation, const std::string& input) {
    const std::lock_guard lock(mutex_);
    TakeChangedPin();
    if (!refusal_.ok()) return refusal_;
    // The program reads the PIN from the first line of its input.
    net::Command command = command_;
    command.input = pin_ + '\n';
    int exit_code = 0;
    StatusOr<std::string> answer = RunKeyCommand(std::move(command), operation, input, &exit_code);
    if (exit_code != EX_NOUSER) return answer;
    refusal_ = InvalidArgument(answer.status().message(), kWrongPinAdvice);
    return refusal_;
  }

 private:
  // A pipe can be read only once.
  void TakeChangedPin() {
    std::error_code error;
    if (!std::filesystem::is_regular_file(pin_file_, error)) return;
    StatusOr<std::string> pin = ReadPin(pin_file_, protected_folder_);
    if (!pin.ok() || *pin == pin_) return;
    pin_ = *std::move(pin);
    refusal_ = OkStatus();
  }

  const net::Command command_;
  const std::string pin_file_, protected_folder_;
  std::mutex mutex_;
  std::string pin_;
  Status refusal_;
};

}  // namespace

StatusOr<std::unique_ptr<keys::KeyProvider>> MakeCommandProvider(const std::string& line) {
  const std::string_view words = Std(absl::StripAsciiWhitespace(line));
  if (words.empty()) return InvalidArgument("command: names no program");
  net::Command command;
  command.command = words;
  // The name is stored and logged, so it omits the arguments and the values of variables.
  return MakeExternalProvider("command", words.substr(0, words.find_first_of(" \t\n=")),
                              [command](KeyOperation operation, const std::string& input) {
                                return RunKeyCommand(command, operation, input);
                              });
}

StatusOr<std::unique_ptr<keys::KeyProvider>> MakePkcs11Provider(
    const std::string& attributes, const std::string& protected_folder) {
  if (attributes.find("pin-value=") != std::string::npos) {
    return InvalidArgument(
        "pkcs11: other users can see a PIN in pin-value; name a file with pin-source=file:PATH");
  }
  auto parsed = ParseProviderAttributes(
      attributes, {"token", "serial", "object", "type", "module-path", "pin-source"});
  if (!parsed.ok()) return Annotate(parsed.status(), "pkcs11");
  ProviderAttributes& uri = *parsed;
  if (uri["token"].empty() || uri["object"].empty() || uri["module-path"].empty() ||
      (uri.contains("type") && uri["type"] != "secret-key")) {
    return InvalidArgument(
        "expected pkcs11:token=LABEL;object=LABEL?module-path=PATH&pin-source=file:PATH, which "
        "names a secret key");
  }
  std::string pin_file = uri["pin-source"];
  if (pin_file.starts_with("file:")) pin_file.erase(0, std::string_view("file:").size());
  std::string pin;
  if (!pin_file.empty()) {
    QR_ASSIGN_OR_RETURN(pin, ReadPin(pin_file, protected_folder));
  }
  net::Command command;
  command.command = R"(exec "$QR_PROGRAM" "$QR_MODULE" "$QR_TOKEN" "$QR_SERIAL" "$QR_OBJECT")";
  command.variables = {"QR_PROGRAM=" + Pkcs11ProgramPath(), "QR_MODULE=" + uri["module-path"],
                       "QR_TOKEN=" + uri["token"], "QR_SERIAL=" + uri["serial"],
                       "QR_OBJECT=" + uri["object"]};
  const auto calls = std::make_shared<Pkcs11Calls>(std::move(command), std::move(pin),
                                                   std::move(pin_file), protected_folder);
  return MakeExternalProvider("pkcs11", StrCat("token=", uri["token"], ";object=", uri["object"]),
                              [calls](KeyOperation operation, const std::string& input) {
                                return calls->Run(operation, input);
                              });
}

// The layers between a provider and its user replace an error's code, but keep its text.
bool IsWrongPin(const Status& status) {
  return Message(status).find(kWrongPinAdvice) != std::string::npos;
}

}  // namespace quadraft::cli
